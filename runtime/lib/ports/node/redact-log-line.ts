/** Fields whose values are redacted, at any depth. */
const SECRET_NAMES = [
  'secret',
  'secretKey',
  'privateKey',
  'token',
  'password',
  'passphrase',
  'apiKey',
  'authorization',
  'cookie',
  'credentials',
  'values',
  'api-key',
  'x-api-key',
  'webhook-secret',
]

/** JSON escapes every quote inside a string, so this pattern matches only keys. */
const SECRET_KEY = new RegExp(`[{,]"(?:${SECRET_NAMES.join('|')})":`, 'g')

/**
 * Replaces the value of every secret field in a line of compact JSON, in one pass. The line is already serialized, so
 * the redaction also covers errors, the fields of parent loggers and the results of `toJSON`.
 */
export function redactLogLine(line: string): string {
  let redacted = ''
  let from = 0
  SECRET_KEY.lastIndex = 0
  while (SECRET_KEY.test(line)) {
    redacted += `${line.slice(from, SECRET_KEY.lastIndex)}"[redacted]"`
    from = endOfValue(line, SECRET_KEY.lastIndex)
    SECRET_KEY.lastIndex = from
  }
  return redacted + line.slice(from)
}

/** Returns the index of the comma or brace that follows the field value at `start`. */
function endOfValue(json: string, start: number): number {
  let depth = 0
  let isInString = false
  for (let at = start; at < json.length; at++) {
    const character = json[at]
    if (character === '\\') at++
    else if (character === '"') isInString = !isInString
    else if (isInString) continue
    else if (depth === 0 && (character === ',' || character === '}')) return at
    else if (character === '{' || character === '[') depth++
    else if (character === '}' || character === ']') depth--
  }
  return json.length
}
