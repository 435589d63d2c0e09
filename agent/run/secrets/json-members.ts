const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]|[^\s"{}[\],:]+/g

/**
 * Returns each member of a JSON object as compact JSON text. Numbers keep their digits, which `JSON.parse` would
 * round. `text` must be valid JSON. Any value other than an object has no members.
 */
export function jsonMembers(text = ''): Map<string, string> {
  const members = new Map<string, string>()
  if (!text.trimStart().startsWith('{')) return members
  let depth = 0
  let tokens: string[] = []
  for (const [token] of text.matchAll(TOKEN)) {
    if (token === '}' || token === ']') depth--
    if (depth === 0 || (depth === 1 && token === ',')) {
      const [name, , ...value] = tokens
      if (name !== undefined) members.set(JSON.parse(name) as string, value.join(''))
      tokens = []
    } else tokens.push(token.startsWith('"') ? JSON.stringify(JSON.parse(token)) : token)
    if (token === '{' || token === '[') depth++
  }
  return members
}
