// Whether the node has joined, as its agent logs it: that needs no key of central, and it has the reasons.
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { sleep } from '../sleep.ts'
import { ask } from './machine.ts'
import { SERVICE } from './service-steps.ts'

const LOOK_EVERY_MS = 250
const LOG_LINES_MAX = 5_000
const LAST_WORDS_MAX = 4

export type Joining =
  | { readonly state: 'joined'; readonly central: string; readonly node: string | undefined }
  /** Central refused the token, or the agent has ended. */
  | { readonly state: 'failed'; readonly why: string }
  | { readonly state: 'unknown'; readonly why: string }

/** Follows the present run of the service until it has joined or failed, for at most `limitMs`. */
export async function watchJoining(limitMs: number): Promise<Joining> {
  const untilMs = nodeClock.monotonicMs() + limitMs
  const run = property('InvocationID')
  const log = (): string =>
    ask(
      'journalctl',
      '--quiet',
      '--output=cat',
      `--lines=${LOG_LINES_MAX}`,
      `_SYSTEMD_INVOCATION_ID=${run}`,
    ) ?? ''
  for (;;) {
    const hasEnded = property('ActiveState') !== 'active' || property('InvocationID') !== run
    // Also after the end: the journal takes a moment to have the last lines.
    await sleep(LOOK_EVERY_MS)
    const joining = joiningOf(log(), hasEnded)
    if (joining.state !== 'unknown' || nodeClock.monotonicMs() >= untilMs) return joining
  }
}

function property(name: string): string | undefined {
  return ask('systemctl', 'show', '--value', `--property=${name}`, SERVICE)
}

/** What the log of one run of the agent says: lines of JSON, and plain ones for an error that ended it. */
export function joiningOf(log: string, hasEnded: boolean): Joining {
  const lines = log.split('\n').filter(line => line !== '')
  const records = lines.map(recordOf)
  const refusal = records.findLast(
    // A service that still runs an agent before 0.3.0 logs the second message.
    ({ msg, about }) =>
      (msg === 'central rejected this agent' || msg === 'central refused') && about !== undefined,
  )
  const isRedeemed = records.some(({ tokenId }) => tokenId !== undefined && tokenId === refusal?.about)
  if (refusal !== undefined && !isRedeemed)
    return { state: 'failed', why: `central rejected the token: ${refusal.reason}` }
  if (hasEnded) {
    const words = lines.filter(line => !line.startsWith('{')).slice(-LAST_WORDS_MAX)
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
    // The journal cuts very long lines.
    return {}
  }
}
