import { channel } from 'node:diagnostics_channel'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2'
import { PROBE_USER_AGENT } from './ignored-requests.ts'
import type { RequestCounter, RequestSource } from './request-counter.ts'

/** Counts the requests of every HTTP server in this thread. Node.js 20 publishes no HTTP/2 streams. */
export function countHttpRequests(counter: RequestCounter, ignoredPaths: RegExp): RequestSource {
  const isIgnored = (path = '', userAgent = ''): boolean =>
    ignoredPaths.test(path) || PROBE_USER_AGENT.test(userAgent)
  const onRequest = (message: unknown): void => {
    const { request, response } = message as { request: IncomingMessage; response: ServerResponse }
    if (isIgnored(request.url, request.headers['user-agent'])) return
    const revision = counter.revision()
    // Unlike `finish`, `close` also follows a reset and an abandoned request.
    response.on('close', () => counter.add(1, Number(hasFailed(response)), revision))
  }
  const onStream = (message: unknown): void => {
    const { stream, headers } = message as { stream: ServerHttp2Stream; headers: IncomingHttpHeaders }
    // A pushed stream has an even ID, and is no request.
    if ((stream.id ?? 0) % 2 === 0 || isIgnored(headers[':path'], headers['user-agent'])) return
    const revision = counter.revision()
    stream.on('close', () => {
      const isFailed = !stream.headersSent || Number(stream.sentHeaders?.[':status']) >= 500
      counter.add(1, Number(isFailed), revision)
    })
  }
  const [requests, streams] = [channel('http.server.request.start'), channel('http2.server.stream.start')]
  requests.subscribe(onRequest)
  streams.subscribe(onStream)
  return {
    stop: () => {
      requests.unsubscribe(onRequest)
      streams.unsubscribe(onStream)
    },
  }
}

function hasFailed(response: ServerResponse): boolean {
  if (!response.headersSent || response.statusCode >= 500) return true
  if (response.writableEnded) return false
  // A client may leave a stream. After an exception, it is the server that breaks the connection.
  const { socket, errored } = response
  return Boolean(errored) || (socket?.readableEnded === false && !socket.errored)
}
