/**
 * For sweeps over many seeds or crash points. `npm test` takes a fixed sample of their cases, and `npm run e2e -- exhaustive` runs
 * all of them, in every test file that imports this module.
 */

/** The step of a sweep's loop. A prime, so that the sample keeps variants that alternate by a case's number. */
export const SWEEP_STEP: number = process.env['OTTLA_EXHAUSTIVE'] === undefined ? 7 : 1
