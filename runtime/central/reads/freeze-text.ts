import { contextAt } from '../../kernel/actor-record.ts'
import type { GroupContext } from '../../../actors/group/context.ts'
import type { JobContext } from '../../../actors/job/context.ts'
import { CLUSTER, groupAddress, jobAddress } from '../../../actors/vocabulary/addresses.ts'
import { freezeOf } from '../../engine/lookups.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { isoTime } from '../../ports/iso-time.ts'

/** Since when a freeze holds things up, and what ends it, as a sentence; undefined when there is none. */
function freezeText(view: StateView): string | undefined {
  const freeze = freezeOf(view)
  if (freeze === null) return undefined
  const since = isoTime(freeze.atMs).slice(0, 16).replace('T', ' ')
  return `frozen since ${since} UTC, by ${freeze.by}: goes on after konor thaw`
}

/** What a freeze holds up in a group: its candidate, or a job at the gate. What goes back is not held up. */
export function frozenGroup(view: StateView, { name, candidate }: GroupContext): string | undefined {
  const text = freezeText(view)
  if (text === undefined || candidate !== null) return text
  const waiting = contextAt(view, CLUSTER)?.waiting ?? []
  const job = waiting.find(id => contextAt(view, jobAddress(id))?.groups.includes(name))
  return job === undefined ? undefined : `job ${job} waits, ${text}`
}

/** Why a job stands still in a freeze: it waits at the gate, or some group has its candidate. */
export function frozenJob(view: StateView, { id, outcomes }: JobContext): string | undefined {
  const text = freezeText(view)
  if (text === undefined) return undefined
  const isAtGate = contextAt(view, CLUSTER)?.waiting.includes(id) === true
  const isHeld = outcomes.some(
    ({ group, outcome }) =>
      outcome === 'pending' && contextAt(view, groupAddress(group))?.candidate?.job === id,
  )
  return isAtGate || isHeld ? text : undefined
}
