import type { ClusterContext } from '../../actors/cluster/chart.ts'
import { CLUSTER } from '../../actors/vocabulary/addresses.ts'
import { compareOrder } from '../../actors/vocabulary/command-order.ts'
import { type Claim, type HistoryMark, holdsMark, type WhyLooking } from '../../actors/vocabulary/history.ts'
import type { Standing } from './leader.ts'
import { contextOf } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { AgentHello } from '../links/protocol.ts'

/** Each reason for looking, as the beginning of a sentence. */
const WHY: Readonly<Record<WhyLooking, string>> = {
  restored: 'its data was restored from a backup',
  copied: 'its journal is a copy',
  outrun: 'most nodes follow another central, whose history this journal lacks',
}

export function claimsOf(view: StateView): readonly Claim[] {
  return clusterOf(view)?.claims ?? []
}

/** Why this central takes no node and no write, for people; undefined when it takes them. */
export function whyLooking(view: StateView): string | undefined {
  const why = clusterOf(view)?.looking
  return why && `this central only looks: ${WHY[why]}`
}

/** Where this history stands, as a field of what agents are told. */
export function historyField({ view, position }: Standing): { readonly history?: HistoryMark } {
  const claim = claimsOf(view).at(-1)
  return claim === undefined ? {} : { history: { timeline: position.timeline, claim, seq: position.seq } }
}

/** Whether this journal holds all that an agent has heard. Of an older agent only its epoch is known. */
export function holdsAllOf({ view, position }: Standing, hello: AgentHello): boolean {
  if (compareOrder(hello, position) > 0) return false
  return !hello.history || holdsMark(claimsOf(view), position.seq, hello.history)
}

function clusterOf(view: StateView): ClusterContext | undefined {
  const record = view.get(CLUSTER)
  return record && contextOf<ClusterContext>(record)
}
