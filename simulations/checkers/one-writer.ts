import { type Evidence, type Violation, asViolations } from './evidence.ts'
import type { WireEntry } from './wire-history.ts'

/**
 * Checks guarantee 8 (fencing). Each epoch is claimed once, is written by one run of one central, and never returns.
 * An agent that has accepted an epoch rejects older ones on every link, even after a restart.
 */
export function oneWriter(evidence: Evidence): Violation[] {
  return asViolations(8, [...epochs(evidence), ...agentFencing(evidence)])
}

interface EpochPosition {
  readonly timeline: number
  readonly epoch: number
}

function epochs({ records }: Evidence): string[] {
  const claimed = new Set<string>()
  const writers = new Map<string, object | undefined>()
  let last: EpochPosition = { timeline: 0, epoch: 0 }
  return records.flatMap(({ record, outputs, writer }) => {
    const name = formatEpoch(record)
    const before = last
    last = record
    for (const { type, data } of outputs) {
      if (type !== 'leader.claimed') continue
      const claim = formatEpoch(data as unknown as EpochPosition)
      if (claimed.has(claim)) return [`${claim} was claimed twice, again in record ${record.seq}`]
      claimed.add(claim)
    }
    if (!writers.has(name)) writers.set(name, writer)
    if (!claimed.has(name)) return [`record ${record.seq} belongs to ${name}, which no leader claimed`]
    if (isBelow(record, before)) return [`record ${record.seq} of ${name} comes after ${formatEpoch(before)}`]
    return writers.get(name) === writer ? [] : [`${name} has a second writer in record ${record.seq}`]
  })
}

function agentFencing({ wire, rebuilt, spans }: Evidence): string[] {
  const highest = new Map<string, EpochPosition>()
  const welcomes = new Map<number, EpochPosition>()
  return wire.flatMap(({ isSent, from, link, t, body, atMs }) => {
    if (!isSent && t === 'welcome') welcomes.set(link, orderOf(body))
    if (!isSent || (t !== 'report' && t !== 'hello')) return []
    const order = t === 'hello' ? orderOf(body) : welcomes.get(link)
    if (order === undefined) return []
    // A machine with an empty disk is a new agent. An agent with corrupted state falls back to an older copy and
    // reports that.
    const rebuilds = rebuilt.filter(one => one.node === from && one.atMs <= atMs).length
    const isCorrupted = spans.some(
      ({ fault, fromMs }) =>
        'machine' in fault && fault.machine === from && BIT_ROT_FAULTS.has(fault.kind) && fromMs <= atMs,
    )
    const before = highest.get(`${from} ${rebuilds}`)
    if (before !== undefined && isBelow(order, before) && !isCorrupted)
      return [
        `the agent of ${from} accepted a command from ${formatEpoch(order)} at ${atMs} ms, after ${formatEpoch(before)}`,
      ]
    highest.set(`${from} ${rebuilds}`, order)
    return []
  })
}

const BIT_ROT_FAULTS: ReadonlySet<string> = new Set(['bit-rot'])

function orderOf(body: WireEntry['body']): EpochPosition {
  return { timeline: Number(body['timeline']), epoch: Number(body['epoch']) }
}

function isBelow(one: EpochPosition, other: EpochPosition): boolean {
  return one.timeline < other.timeline || (one.timeline === other.timeline && one.epoch < other.epoch)
}

function formatEpoch({ timeline, epoch }: EpochPosition): string {
  return `epoch ${timeline}-${epoch}`
}
