/** Whether so many resources disappeared from their files at once that a user must confirm the deletion. */
export function isMassDeletion(goneCount: number, presentCount: number): boolean {
  return goneCount * 2 > presentCount
}
