import type { RecordDetailView } from '../../../core/contract/record-views.ts'

type Message = RecordDetailView['messages'][number]

/** One actor, or all actors of a kind if there are many. */
export interface Participant {
  /** The actor's address, or `KIND/*`. */
  readonly id: string
  readonly kind: string
  readonly addresses: readonly string[]
}

/** One message between two parties, or all identical messages if there are many. */
export interface MessageStep {
  readonly from: Participant
  readonly to: Participant
  readonly event: string
  readonly count: number
}

/** Above this count, actors of one kind merge into one party, and identical messages into one step. */
export const UNFOLDED_MAX = 3

/**
 * Condenses a record's messages for drawing. Each message belongs to exactly one step, and steps are ordered by their
 * first message. The actor `own` is never merged.
 */
export function foldMessages(messages: readonly Message[], own?: string) {
  const addresses = [...new Set(messages.flatMap(({ from, to }) => [from, to]))]
  const participants = new Map<string, Participant>()
  const participantOf = (address: string): Participant => {
    const kind = kindOf(address)
    const alike = addresses.filter(one => one !== own && kindOf(one) === kind)
    const isFolded = address !== own && alike.length > UNFOLDED_MAX
    const id = isFolded ? `${kind}/*` : address
    const participant = participants.get(id) ?? { id, kind, addresses: isFolded ? alike : [address] }
    participants.set(id, participant)
    return participant
  }
  const steps = new Map<string, MessageStep>()
  const all = messages.map(({ event, ...ends }) => {
    const [from, to] = [participantOf(ends.from), participantOf(ends.to)]
    return { from, to, event, alike: `${from.id} ${to.id} ${event}` }
  })
  for (const [index, { from, to, event, alike }] of all.entries()) {
    const key = all.filter(one => one.alike === alike).length > UNFOLDED_MAX ? alike : String(index)
    steps.set(key, { from, to, event, count: (steps.get(key)?.count ?? 0) + 1 })
  }
  return { participants: [...participants.values()], steps: [...steps.values()] }
}

function kindOf(address: string): string {
  return address.split('/')[0] ?? address
}
