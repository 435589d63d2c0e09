import { channel } from 'node:diagnostics_channel'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2'
import { PROBE_USER_AGENT } from './ignored-requests.ts'
import type { RequestCounter, RequestSource } from './request-counter.ts'
import { countOf, grpcOutcome, httpOutcome, type RequestOutcome } from './request-outcome.ts'

/** The HTTP/2 error code with which a client leaves a stream. */
const CANCEL = 8

/** Counts the requests of every HTTP server in this thread. Node.js 20 publishes no HTTP/2 streams. */
export function countHttpRequests(counter: RequestCounter, ignoredPaths: RegExp): RequestSource {
  const isIgnored = (path: string | undefined, headers: IncomingHttpHeaders): boolean =>
    ignoredPaths.test(path ?? '') ||
    PROBE_USER_AGENT.test(headers['user-agent'] ?? '') ||
    // gRPC-Web has its status in the body.
    (headers['content-type'] ?? '').startsWith('application/grpc-web')
  const onRequest = (message: unknown): void => {
    const { request, response } = message as { request: IncomingMessage; response: ServerResponse }
    if (isIgnored(request.url, request.headers)) return
    const revision = counter.revision()
    // Unlike `finish`, `close` also follows a reset and an abandoned request.
    response.on('close', () =>
      counter.add(countOf(isBroken(response) ? 'failed' : httpOutcome(response.statusCode)), revision),
    )
  }
  const onStream = (message: unknown): void => {
    const { stream, headers } = message as { stream: ServerHttp2Stream; headers: IncomingHttpHeaders }
    // A pushed stream has an even ID, and is no request.
    if ((stream.id ?? 0) % 2 === 0 || isIgnored(headers[':path'], headers)) return
    const revision = counter.revision()
    stream.on('close', () => {
      if (headers['content-type']?.startsWith('application/grpc'))
        counter.add(countOf(callOutcome(stream)), revision, 'grpc')
      else counter.add(countOf(streamOutcome(stream)), revision)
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
