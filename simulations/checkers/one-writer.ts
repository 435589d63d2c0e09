import type { Evidence, Violation } from './evidence.ts'
import type { WireEntry } from './wire-history.ts'

/**
 * Promise 8: each epoch was claimed once, is written by one life of one central, and never comes back; and an
 * agent that has obeyed an epoch obeys none before it, on whatever link, also after a restart.
 */
export function oneWriter(evidence: Evidence): Violation[] {
  return [...epochs(evidence), ...obeyed(evidence)].map(what => ({ promise: 8, what }))
}

interface Order {
  readonly timeline: number
  readonly epoch: number
}

function epochs({ records }: Evidence): string[] {
  const claimed = new Set<string>()
  const writers = new Map<string, object | undefined>()
  let last: Order = { timeline: 0, epoch: 0 }
  return records.flatMap(({ record, outputs, writer }) => {
    const name = told(record)
    const before = last
    last = record
    for (const { type, data } of outputs) {
      if (type !== 'leader.claimed') continue
      const claim = told(data as unknown as Order)
      if (claimed.has(claim)) return [`${claim} was claimed twice, again in record ${record.seq}`]
      claimed.add(claim)
    }
    if (!writers.has(name)) writers.set(name, writer)
    if (!claimed.has(name)) return [`record ${record.seq} belongs to ${name}, which no leader claimed`]
    if (isBelow(record, before)) return [`record ${record.seq} of ${name} comes after ${told(before)}`]
    return writers.get(name) === writer ? [] : [`${name} has a second writer in record ${record.seq}`]
  })
}

function obeyed({ wire, rebuilt, spans }: Evidence): string[] {
  const highest = new Map<string, Order>()
  const welcomes = new Map<number, Order>()
  return wire.flatMap(({ isSent, from, link, t, body, atMs }) => {
    if (!isSent && t === 'welcome') welcomes.set(link, orderOf(body))
    if (!isSent || (t !== 'report' && t !== 'hello')) return []
    const order = t === 'hello' ? orderOf(body) : welcomes.get(link)
    if (order === undefined) return []
    // A machine with an empty disk is another agent; one whose state has rotted falls back to a copy, and says so.
    const lives = rebuilt.filter(one => one.node === from && one.atMs <= atMs).length
    const isRotten = spans.some(
      ({ fault, fromMs }) =>
        'machine' in fault && fault.machine === from && ROT.has(fault.kind) && fromMs <= atMs,
    )
    const before = highest.get(`${from} ${lives}`)
    if (before === undefined || !isBelow(order, before) || isRotten) highest.set(`${from} ${lives}`, order)
    return before === undefined || !isBelow(order, before) || isRotten
      ? []
      : [`the agent of ${from} accepted a command from ${told(order)} at ${atMs} ms, after ${told(before)}`]
  })
}

const ROT: ReadonlySet<string> = new Set(['bit-rot'])

function orderOf(body: WireEntry['body']): Order {
  return { timeline: Number(body['timeline']), epoch: Number(body['epoch']) }
}

function isBelow(one: Order, other: Order): boolean {
  return one.timeline < other.timeline || (one.timeline === other.timeline && one.epoch < other.epoch)
}

function told({ timeline, epoch }: Order): string {
  return `epoch ${timeline}-${epoch}`
}
