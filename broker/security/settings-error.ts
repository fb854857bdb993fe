/** The security settings, or a file that they name, cannot be used. The message is for the person who runs the broker. */
export class SecuritySettingsError extends Error {
  override readonly name = 'SecuritySettingsError'
}
