import type { Edit } from './report-edit.ts'

/** Asks central to seal the new ones among these keys. An edit without them stays valid for an older central. */
export function sealByGuess(secrets: readonly string[]): Pick<Edit, 'sealNew'> {
  return secrets.length === 0 ? {} : { sealNew: secrets }
}
