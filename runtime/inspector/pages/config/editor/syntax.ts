export type Syntax = 'YAML' | 'JSON'

/** Returns the syntax that a key's file extension implies. */
export function syntaxOf(key: string): Syntax | undefined {
  if (/\.ya?ml$/i.test(key)) return 'YAML'
  return /\.json$/i.test(key) ? 'JSON' : undefined
}
