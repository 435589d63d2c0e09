// Finds the processes that hang before their first acknowledgement. They have served no request, and no round may be
// open, so nothing else notices them.

import { START_MAX_MS } from '../../actors/domain/process-health.ts'
import { change, type Draft, type GroupState } from './group-state.ts'
import type { ConnectedInstance, ProcessTable } from './process-table.ts'

export function watchFirstAcks(draft: Draft): void {
  const { state, now } = draft
  let connected: Map<string, ConnectedInstance> | undefined
  for (const [key, one] of state.programs.connected) {
    if (one.revision !== null && one.firstAckDueMs === undefined) continue
    const firstAckDueMs = owesFirstAck(state, key, one)
      ? (one.firstAckDueMs ?? now.monotonicMs + START_MAX_MS)
      : undefined
    const isHungAtStart = (firstAckDueMs ?? Infinity) <= now.monotonicMs
    if (firstAckDueMs === one.firstAckDueMs && isHungAtStart === (one.isHungAtStart ?? false)) continue
    connected ??= new Map(state.programs.connected)
    connected.set(key, { ...one, firstAckDueMs, isHungAtStart })
  }
  if (connected !== undefined) change(draft, { programs: { ...state.programs, connected } })
}

/** A custom client without `requests` may acknowledge only changes. Any other status has its own deadline, or none. */
function owesFirstAck(state: GroupState, key: string, one: ConnectedInstance): boolean {
  const { record, registrations, withheld } = state
  const { process, revision, slow, status } = one
  const isWaiting =
    revision === null && one.state === 'running' && record.active !== null && !withheld.includes(process)
  const isExplained = slow === true || status?.blocked === true || status?.unhealthy !== undefined
  return isWaiting && !isExplained && registrations.get(key)?.requests === true
}

/** A process is not hung while another of its instances has started. */
export function hungAtStart({ connected }: ProcessTable): readonly string[] {
  const instances = [...connected.values()]
  const hung = new Set(instances.flatMap(one => (one.isHungAtStart ? one.process : [])))
  return [...hung].filter(name => instances.every(one => one.process !== name || one.revision === null))
}

export function firstAcksDueAtMs({ connected }: ProcessTable): number {
  let soonest = Infinity
  for (const { firstAckDueMs = Infinity, isHungAtStart } of connected.values())
    if (!isHungAtStart) soonest = Math.min(soonest, firstAckDueMs)
  return soonest
}
