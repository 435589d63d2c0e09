/** Formats wall-clock milliseconds as ISO 8601 UTC, the format of all times in output. */
export function isoTime(wallMs: number): string {
  return new Date(wallMs).toISOString()
}
