/** The URL and credentials for a check's request. Only `host` is safe to show. */
export interface WebAddress {
  /** Without credentials. */
  readonly endpoint: URL
  readonly authorization: string | undefined
  readonly host: string
}

/** Parses `http[s]://[USER:PASSWORD@]HOST[:PORT][/PATH]`. Returns `undefined` for any other text. */
export function webAddressOf(text: string): WebAddress | undefined {
  const url = URL.canParse(text) ? new URL(text) : undefined
  if (url === undefined || !['http:', 'https:'].includes(url.protocol)) return undefined
  const endpoint = new URL(url)
  endpoint.username = ''
  endpoint.password = ''
  endpoint.hash = ''
  return { endpoint, authorization: authorizationOf(url), host: url.host }
}

function authorizationOf({ username, password }: URL): string | undefined {
  if (username === '' && password === '') return undefined
  const credentials = [username, password].map(decoded).join(':')
  return `Basic ${Buffer.from(credentials).toString('base64')}`
}

/** Treats a `%` that does not start an escape as a literal. */
function decoded(part: string): string {
  try {
    return decodeURIComponent(part)
  } catch {
    return part
  }
}
