/** The stream and subject names of one log. */
export interface LogNames {
  readonly log: string
  readonly logSubject: string
  /** The subject on which the server republishes each committed message. */
  readonly storedSubject: string
  readonly values: string
  readonly valuesPrefix: string
  readonly broadcastSubject: string
}

export function logNames(name: string): LogNames {
  return {
    log: `KONOR-${name}-journal`,
    logSubject: `konor.${name}.journal`,
    storedSubject: `konor.${name}.stored`,
    values: `KONOR-${name}-values`,
    valuesPrefix: `konor.${name}.value`,
    broadcastSubject: `konor.${name}.word`,
  }
}
