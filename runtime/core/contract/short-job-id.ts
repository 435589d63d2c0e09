/** Matches the last 6 to 25 characters of a job's ID, also with the ellipsis that the inspector shows. */
const SHORT_JOB_ID = /^(?:…|\.{3})?([0-9a-z]{6,25})$/

/** Returns the characters of a short job ID. Undefined for a full ID, and for any other text. */
export function jobIdSuffix(id: string): string | undefined {
  return SHORT_JOB_ID.exec(id)?.[1]
}
