import { connect } from 'node:net'
import type { Clock } from '../../../runtime/lib/ports/clock.ts'
import { PROBE_TIMEOUT_MS } from '../health-monitor.ts'
import { pause } from '../pause.ts'
import type { ProgramAddress } from './program-socket.ts'

const STATUS_PREFIX = 'HTTP/1.'

export interface ProbeResult {
  readonly address: ProgramAddress
  /** `silent` is a timeout, and also the result if nothing was asked. */
  readonly answer: 'http' | 'other' | 'closed' | 'silent'
}

/**
 * Resolves with undefined if nothing accepts connections on the port. An open port does not show that a program is
 * ready: gunicorn listens before it loads its application. `asks` therefore sends a request, which any status answers.
 */
export async function probeProgram(
  port: number,
  asks: boolean,
  clock: Clock,
): Promise<ProbeResult | undefined> {
  const probeAt = (host: ProgramAddress['host'], asking: boolean) => probe({ host, port }, asking, clock)
  const result = await probeAt('127.0.0.1', asks)
  if (result !== undefined || (await probeAt('::1', false)) === undefined) return result
  // A server for both versions may have just opened. Remote clients need IPv4 on a host without an IPv6 address.
  return (await probeAt('127.0.0.1', asks)) ?? probeAt('::1', asks)
}

async function probe(address: ProgramAddress, asks: boolean, clock: Clock): Promise<ProbeResult | undefined> {
  const socket = connect(address).setEncoding('latin1')
  let result: ProbeResult | undefined
  const ended = new Promise<void>(resolve => {
    let text = ''
    socket.once('connect', () => {
      result = { address, answer: 'silent' }
      if (!asks) return resolve()
      socket.write(`OPTIONS / HTTP/1.1\r\nHost: localhost\r\nUser-Agent: konor\r\nConnection: close\r\n\r\n`)
    })
    socket.on('data', (more: string) => {
      text = (text + more).slice(0, STATUS_PREFIX.length)
      if (text.length < STATUS_PREFIX.length && STATUS_PREFIX.startsWith(text)) return
      result = { address, answer: text === STATUS_PREFIX ? 'http' : 'other' }
      resolve()
    })
    socket.once('close', () => {
      if (result?.answer === 'silent') result = { address, answer: 'closed' }
      resolve()
    })
    socket.on('error', () => undefined)
  })
  await pause(clock, PROBE_TIMEOUT_MS, ended)
  const found = result
  // A reset in the middle of its answer would make the program log an error.
  if (found?.answer === 'http') socket.unref().setTimeout(PROBE_TIMEOUT_MS, () => socket.destroy())
  else socket.destroy()
  return found
}
