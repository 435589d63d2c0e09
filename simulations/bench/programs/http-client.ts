import { Agent, type IncomingHttpHeaders, request } from 'node:http'

export interface HttpResponse {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly text: string
}

/** Sends requests to one server over keep-alive connections, as a write-heavy client would. */
export interface HttpClient {
  send(
    method: string,
    path: string,
    body?: unknown,
    headers?: Readonly<Record<string, string>>,
  ): Promise<HttpResponse>
  close(): void
}

/** Opens at most `connections` connections. Further requests wait for a free one. */
export function createHttpClient(url: string, apiKey: string, connections: number): HttpClient {
  const { hostname, port } = new URL(url)
  const agent = new Agent({ keepAlive: true, maxSockets: connections })
  return {
    send: (method, path, body, headers = {}) =>
      new Promise((resolve, reject) => {
        const text = body === undefined ? undefined : JSON.stringify(body)
        const content =
          text === undefined
            ? {}
            : { 'content-type': 'application/json', 'content-length': Buffer.byteLength(text) }
        const options = {
          hostname,
          port,
          method,
          path,
          agent,
          headers: { 'x-api-key': apiKey, ...content, ...headers },
        }
        const outgoing = request(options, response => {
          let received = ''
          response
            .setEncoding('utf8')
            .on('data', (part: string) => (received += part))
            .once('end', () =>
              resolve({ status: response.statusCode ?? 0, headers: response.headers, text: received }),
            )
            .once('error', reject)
        })
        outgoing.once('error', reject)
        outgoing.end(text)
      }),
    close: () => agent.destroy(),
  }
}

/**
 * Returns the parsed body if the response has the expected status. Otherwise throws an error that quotes the response.
 */
export function expectStatus({ status, text }: HttpResponse, expected: number): unknown {
  if (status !== expected) throw new Error(`expected ${expected}, got ${status}: ${text.slice(0, 500)}`)
  return text === '' ? undefined : JSON.parse(text)
}
