import { channel } from 'node:diagnostics_channel'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2'
import { type RouteName, successesOf } from '../../actors/domain/request-counts.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { PROBE_USER_AGENT } from './ignored-requests.ts'
import type { RequestCounter, RequestSource } from './request-counter.ts'
import { countOf, grpcOutcome, httpOutcome, type RequestOutcome } from './request-outcome.ts'
import { grpcRoute, matchedRoute, mountedRoute, pathRoute } from './route-names.ts'

/** The HTTP/2 error code with which a client leaves a stream. */
const CANCEL = 8

/** Counts the requests of every HTTP server in this thread. */
export function countHttpRequests(
  counter: RequestCounter,
  ignoredPaths: RegExp,
  clock: Clock,
): RequestSource {
  const isIgnored = (path: string | undefined, headers: IncomingHttpHeaders): boolean =>
    ignoredPaths.test(path ?? '') ||
    PROBE_USER_AGENT.test(headers['user-agent'] ?? '') ||
    // gRPC-Web has its status in the body.
    (headers['content-type'] ?? '').startsWith('application/grpc-web')
  const templates = new WeakMap<object, string>()
  const routeOf = (request: object, method: string | undefined, url: string): RouteName => {
    const [fastify, express] = [templates.get(request), Object(request).route?.path]
    if (fastify !== undefined) return matchedRoute(method, url, fastify)
    return typeof express === 'string' ? mountedRoute(method, url, express) : pathRoute(method, url)
  }
  const onRequest = (message: unknown): void => {
    const { request, response } = message as { request: IncomingMessage; response: ServerResponse }
    if (isIgnored(request.url, request.headers)) return
    // A router may rewrite the URL.
    const [revision, { method, url = '' }] = [counter.revision(), request]
    const startMs = clock.monotonicMs()
    // Unlike `finish`, `close` also follows a reset and an abandoned request.
    response.on('close', () => {
      const count = countOf(isBroken(response) ? 'failed' : httpOutcome(response.statusCode))
      counter.add(count, revision)
      counter.addDuration(clock.monotonicMs() - startMs, successesOf(count), revision)
      counter.addRoute(routeOf(request, method, url), count, revision)
    })
  }
  const onFastifyHandler = (message: unknown): void => {
    const { request, route } = Object(message)
    if (typeof route?.url === 'string' && request?.raw)
      templates.set(request.raw.stream ?? request.raw, route.url)
  }
  const onStream = (message: unknown): void => {
    const { stream, headers } = message as { stream: ServerHttp2Stream; headers: IncomingHttpHeaders }
    // A pushed stream has an even ID, and is no request.
    if ((stream.id ?? 0) % 2 === 0 || isIgnored(headers[':path'], headers)) return
    const [revision, startMs] = [counter.revision(), clock.monotonicMs()]
    stream.on('close', () => {
      const [isGrpc, path = ''] = [headers['content-type']?.startsWith('application/grpc'), headers[':path']]
      const count = countOf(isGrpc ? callOutcome(stream) : streamOutcome(stream))
      const origin = isGrpc ? 'grpc' : 'http'
      counter.add(count, revision, origin)
      counter.addDuration(clock.monotonicMs() - startMs, successesOf(count), revision, origin)
      counter.addRoute(isGrpc ? grpcRoute(path) : routeOf(stream, headers[':method'], path), count, revision)
    })
  }
  const listeners = [
    [channel('http.server.request.start'), onRequest],
    [channel('http2.server.stream.start'), onStream],
    [channel('tracing:fastify.request.handler:start'), onFastifyHandler],
  ] as const
  for (const [source, listener] of listeners) source.subscribe(listener)
  return {
    stop: () => {
      for (const [source, listener] of listeners) source.unsubscribe(listener)
    },
  }
}

function streamOutcome(stream: ServerHttp2Stream): RequestOutcome {
  return stream.headersSent ? httpOutcome(Number(stream.sentHeaders?.[':status'] ?? 200)) : 'failed'
}

function callOutcome(stream: ServerHttp2Stream): RequestOutcome {
  const code = stream.sentTrailers?.['grpc-status'] ?? stream.sentHeaders?.['grpc-status']
  if (code !== undefined) return grpcOutcome(Number(code))
  const outcome = streamOutcome(stream)
  if (outcome !== 'succeeded') return outcome
  return stream.rstCode === CANCEL ? 'refused' : 'failed'
}

function isBroken(response: ServerResponse): boolean {
  if (!response.headersSent) return true
  if (response.writableEnded) return false
  // A client may leave a stream. After an exception, it is the server that breaks the connection.
  const { socket, errored } = response
  return Boolean(errored) || (socket?.readableEnded === false && !socket.errored)
}
