import { Agent, get, request } from 'node:http'
import type { BenchContext } from '../bench.ts'

export interface Answer {
  readonly status: number
  readonly text: string
}

/** Asks one server over connections that stay open, as a program that writes a lot would. */
export interface HttpClient {
  send(
    method: string,
    path: string,
    body?: unknown,
    headers?: Readonly<Record<string, string>>,
  ): Promise<Answer>
  close(): void
}

/** `connections` at most are open at once; requests past them wait for one. */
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
        const asked = request(options, answer => {
          let received = ''
          answer
            .setEncoding('utf8')
            .on('data', (part: string) => (received += part))
            .once('end', () => resolve({ status: answer.statusCode ?? 0, text: received }))
            .once('error', reject)
        })
        asked.once('error', reject)
        asked.end(text)
      }),
    close: () => agent.destroy(),
  }
}

/** The body of an answer that must have the status; anything else is an error that shows what came. */
export function expectStatus({ status, text }: Answer, expected: number): unknown {
  if (status !== expected) throw new Error(`expected ${expected}, got ${status}: ${text.slice(0, 500)}`)
  return text === '' ? undefined : JSON.parse(text)
}

/** Follows the public events of a central; `onEvent` is called once for each with its type and data. */
export function followEvents(
  context: BenchContext,
  url: string,
  apiKey: string,
  onEvent: (type: string, data: Readonly<Record<string, unknown>>) => void,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const headers = { 'x-api-key': apiKey, accept: 'text/event-stream' }
    const asked = get(`${url}/api/v1/events`, { headers }, answer => {
      if (answer.statusCode !== 200)
        return reject(new Error(`the event stream returned ${answer.statusCode}`))
      let rest = ''
      answer.setEncoding('utf8').on('data', (text: string) => {
        const frames = (rest + text).split('\n\n')
        rest = frames.pop() ?? ''
        for (const frame of frames) {
          const data = /^data: (.*)$/m.exec(frame)?.[1]
          if (data === undefined) continue
          const event = JSON.parse(data) as { type: string; data: Readonly<Record<string, unknown>> }
          onEvent(event.type, event.data)
        }
      })
      resolve()
    })
    asked.once('error', reject)
    context.teardown(() => void asked.destroy())
  })
}
