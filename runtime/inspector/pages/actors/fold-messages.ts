import type { RecordDetailView } from '../../../core/contract/record-views.ts'

type Message = RecordDetailView['messages'][number]

/** One actor, or all of a kind where they are many. */
export interface Party {
  /** The address of the actor, or `KIND/*`. */
  readonly id: string
  readonly kind: string
  readonly addresses: readonly string[]
}

/** A message between two parties, or all that are alike where they are many. */
export interface Telling {
  readonly from: Party
  readonly to: Party
  readonly event: string
  readonly count: number
}

/** More actors of one kind than these become one party, and more messages that are alike one telling. */
export const APART_MAX = 3

/**
 * The messages of a record, few enough to be drawn. Each is in exactly one telling, which stands where the first of its
 * messages stood. The actor `own` is never folded.
 */
export function foldMessages(messages: readonly Message[], own?: string) {
  const addresses = [...new Set(messages.flatMap(({ from, to }) => [from, to]))]
  const parties = new Map<string, Party>()
  const partyOf = (address: string): Party => {
    const kind = kindOf(address)
    const alike = addresses.filter(one => one !== own && kindOf(one) === kind)
    const isFolded = address !== own && alike.length > APART_MAX
    const id = isFolded ? `${kind}/*` : address
    const party = parties.get(id) ?? { id, kind, addresses: isFolded ? alike : [address] }
    parties.set(id, party)
    return party
  }
  const tellings = new Map<string, Telling>()
  const all = messages.map(({ event, ...ends }) => {
    const [from, to] = [partyOf(ends.from), partyOf(ends.to)]
    return { from, to, event, alike: `${from.id} ${to.id} ${event}` }
  })
  for (const [index, { from, to, event, alike }] of all.entries()) {
    const key = all.filter(one => one.alike === alike).length > APART_MAX ? alike : String(index)
    tellings.set(key, { from, to, event, count: (tellings.get(key)?.count ?? 0) + 1 })
  }
  return { parties: [...parties.values()], tellings: [...tellings.values()] }
}

function kindOf(address: string): string {
  return address.split('/')[0] ?? address
}
