/** The brokers that are missing from the responses of the current refresh: the reason by broker id. @type {Map<number, string>} */
export const missingBrokers = new Map()
