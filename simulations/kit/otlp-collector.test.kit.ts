import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import type { TeardownContext } from './teardown-context.test.kit.ts'

export interface CollectedSpan {
  readonly traceId: string
  readonly spanId: string
  readonly parentSpanId?: string
  readonly name: string
}

export interface TestCollector {
  url: string
  /** The response status. Undefined means that it never responds. Spans are stored only with 200. */
  status: number | undefined
  body?: object
  headers?: Record<string, string>
  readonly spans: CollectedSpan[]
}

interface Exported {
  readonly resourceSpans: readonly { readonly scopeSpans: readonly { readonly spans: CollectedSpan[] }[] }[]
}

/** Starts an OTLP/HTTP JSON collector on loopback for one test. */
export async function startCollector(t: TeardownContext): Promise<TestCollector> {
  const collector: TestCollector = { url: '', status: 200, spans: [] }
  const server = createServer((request, response) => {
    const take = (body: unknown): void => {
      const scopes = (body as Exported).resourceSpans.flatMap(({ scopeSpans }) => scopeSpans)
      if (collector.status === 200) collector.spans.push(...scopes.flatMap(({ spans }) => spans))
      if (collector.status !== undefined)
        response.writeHead(collector.status, collector.headers).end(JSON.stringify(collector.body ?? {}))
    }
    json(request).then(take, () => response.destroy())
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  collector.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  t.teardown(() => {
    server.closeAllConnections()
    server.close()
  })
  return collector
}
