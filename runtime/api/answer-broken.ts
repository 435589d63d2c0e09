import { STATUS_CODES } from 'node:http'
import type { Socket } from 'node:net'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { traceIdOf } from '../../actors/vocabulary/trace-id.ts'
import type { Random } from '../ports/random.ts'
import { PROBLEM_MEDIA_TYPE, problemOf } from '../control/problem.ts'
import { continueTrace } from '../control/rest-terms.ts'

/** Answers what is no request that could be routed, with a problem like every refusal, and closes the connection. */
export function answerBroken(
  cause: Error & { readonly code?: string },
  socket: Pick<Socket, 'writable' | 'end' | 'destroy'>,
  random: Random,
): void {
  // The client is gone: an answer would reach nobody.
  if (cause.code === 'ECONNRESET' || !socket.writable) return void socket.destroy()
  const error = errorOf(cause)
  const body = JSON.stringify(problemOf(error, '', traceIdOf(continueTrace(undefined, random)) ?? ''))
  const { status } = error.spec
  const head = [
    `HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}`,
    `Content-Type: ${PROBLEM_MEDIA_TYPE}`,
    `Content-Length: ${Buffer.byteLength(body)}`,
    'Connection: close',
  ]
  // A client that never closes its side would keep the connection, and a central that stops would wait for it.
  socket.end(`${head.join('\r\n')}\r\n\r\n${body}`, () => socket.destroy())
}

function errorOf(cause: Error & { readonly code?: string }): KonorError {
  switch (cause.code) {
    case 'HPE_HEADER_OVERFLOW':
      return new KonorError('KONOR_API_HEADERS_TOO_LARGE', 'address and headers have more than 16 KiB', {
        cause,
      })
    case 'ERR_HTTP_REQUEST_TIMEOUT':
      return new KonorError('KONOR_API_REQUEST_TIMEOUT', 'the request did not arrive in time', { cause })
    default:
      return new KonorError('KONOR_API_INVALID_REQUEST', `this is no HTTP request: ${cause.message}`, {
        cause,
      })
  }
}
