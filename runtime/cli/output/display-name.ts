const DISPLAY_NAMES: ReadonlyMap<string, string> = new Map([
  ['looking', 'recovery'],
  ['refused', 'rejected'],
  ['at-gate', 'awaiting-approval'],
  ['going-back', 'rolling-back'],
  ['returning', 'rolling-back'],
  ['went-back', 'rolled-back'],
  ['undone', 'rolled-back'],
  ['unlooked', 'drift-check-failing'],
])

/** The standard term for an API enum value. JSON output keeps the original value. */
export function displayName(value: string): string {
  return DISPLAY_NAMES.get(value) ?? value
}
