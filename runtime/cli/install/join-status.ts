// Detects from the agent's log whether the node has joined. This needs no API key, and the log has the failure
// reasons.
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { sleep } from '../sleep.ts'
import { tryOutput } from './machine.ts'
import { SERVICE } from './service-steps.ts'

const POLL_MS = 250
const LOG_LINES_MAX = 5_000
const EXIT_LINES_MAX = 4

export type JoinStatus =
  | { readonly state: 'joined'; readonly central: string; readonly node: string | undefined }
  /** Central rejected the token, or the agent exited. */
  | { readonly state: 'failed'; readonly why: string }
  | { readonly state: 'unknown'; readonly why: string }

/** Follows the service's current invocation until it has joined or failed, for at most `limitMs`. */
export async function waitForJoin(limitMs: number): Promise<JoinStatus> {
  const untilMs = nodeClock.monotonicMs() + limitMs
  const run = property('InvocationID')
  const log = (): string =>
    tryOutput(
      'journalctl',
      '--quiet',
      '--output=cat',
      `--lines=${LOG_LINES_MAX}`,
      `_SYSTEMD_INVOCATION_ID=${run}`,
    ) ?? ''
  for (;;) {
    const hasEnded = property('ActiveState') !== 'active' || property('InvocationID') !== run
    // Sleep even after an exit, because journald needs a moment to store the last lines.
    await sleep(POLL_MS)
    const joining = joinStatusOf(log(), hasEnded)
    if (joining.state !== 'unknown' || nodeClock.monotonicMs() >= untilMs) return joining
  }
}

function property(name: string): string | undefined {
  return tryOutput('systemctl', 'show', '--value', `--property=${name}`, SERVICE)
}

/** Derives the join status from the log of one agent run. The log has JSON lines, and plain lines for a fatal error. */
export function joinStatusOf(log: string, hasEnded: boolean): JoinStatus {
  const lines = log.split('\n').filter(line => line !== '')
  const records = lines.map(recordOf)
  const refusal = records.findLast(
    ({ msg, about }) => msg === 'central rejected this agent' && about !== undefined,
  )
  const isRedeemed = records.some(({ tokenId }) => tokenId !== undefined && tokenId === refusal?.about)
  if (refusal !== undefined && !isRedeemed)
    return { state: 'failed', why: `central rejected the token: ${refusal.reason}` }
  if (hasEnded) {
    const words = lines.filter(line => !line.startsWith('{')).slice(-EXIT_LINES_MAX)
    return { state: 'failed', why: `the agent exited: ${words.join('\n') || 'its log has no reason'}` }
  }
  const last = records.findLast(
    ({ msg, reason, since }) =>
      msg === 'central welcomed this node' || (reason !== undefined && since !== undefined),
  )
  if (last?.central !== undefined)
    return { state: 'joined', central: last.central, node: records.findLast(one => one.node)?.node }
  return { state: 'unknown', why: last?.reason ?? 'its log shows no connection to central' }
}

type LogRecord = Partial<
  Record<'msg' | 'about' | 'reason' | 'tokenId' | 'node' | 'central' | 'since', string>
>

function recordOf(line: string): LogRecord {
  try {
    return line.startsWith('{') ? (JSON.parse(line) as LogRecord) : {}
  } catch {
    // journald truncates very long lines.
    return {}
  }
}
