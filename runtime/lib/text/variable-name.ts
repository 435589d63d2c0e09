/** Converts a key to a variable name: upper case, with `_` for `-` and `.`, and `_` before a leading digit. */
export function variableName(key: string): string {
  const name = key.toUpperCase().replaceAll(/[^A-Z0-9_]/g, '_')
  return /^[0-9]/.test(name) ? `_${name}` : name
}
