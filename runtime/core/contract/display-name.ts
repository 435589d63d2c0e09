/** The glossary's terms for API values that keep an older name. JSON, URLs and requests use the API value. */
const DISPLAY_NAMES: ReadonlyMap<string, string> = new Map([
  ['at-gate', 'awaiting-approval'],
  ['going-back', 'rolling-back'],
  ['gone', 'not running'],
  ['has it', 'delivered'],
  ['left-out', 'skipped'],
  ['looking', 'recovery'],
  ['not offered yet', 'pending'],
  ['offered', 'staging'],
  ['refused', 'rejected'],
  ['returning', 'rolling-back'],
  ['stored', 'staged'],
  ['undone', 'rolled-back'],
  ['unlooked-deployments', 'drift-check-failing'],
  ['waits for a person', 'needs action'],
  ['went-back', 'rolled-back'],
])

export function displayName(value: string): string {
  return DISPLAY_NAMES.get(value) ?? value
}
