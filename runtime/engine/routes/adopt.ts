import type { ClusterContext } from '../../../actors/cluster/chart.ts'
import { REVISIONS_KEPT_MAX } from '../../../actors/group/revisions.ts'
import type { JobInput } from '../../../actors/job/context.ts'
import { CLUSTER, groupAddress } from '../../../actors/vocabulary/addresses.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { tell } from '../../../actors/vocabulary/instruction.ts'
import type { Generation, Revision } from '../../../actors/vocabulary/revision.ts'
import { contextOf } from '../../kernel/actor-record.ts'
import type { Route } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { groupNamed } from '../group-named.ts'
import { acceptJob } from './declare.ts'

/** A generation that a central of this cluster has signed as committed. */
export interface Signed extends Generation {
  readonly timeline: number
}

export interface AdoptBody {
  readonly group: string
  /** The node that had it. */
  readonly node: string
  readonly signed: Signed
  /** The highest revision that the node has heard of. */
  readonly highest: Revision
  /** Rolls out what the restored data had committed. */
  readonly job: JobInput
}

/**
 * After a take-over, what the nodes run becomes the group's committed revision, and a job rolls out what the restored
 * data says. So the way back is a change like any other: the group's policy decides, and can undo it.
 */
export const adoptRoute: Route = (view, input) => {
  const { group, node, signed, highest, job } = input.body as unknown as AdoptBody
  const committed = groupNamed(view, group)?.committed
  if (!committed || !isToAdopt(view, group, signed)) return { reply: false, instructions: [] }
  const { timeline, revision, digest, sizeBytes } = signed
  const adopted = { timeline, revision, instead: committed.adopted?.instead ?? committed.digest }
  const to = { revision, digest, sizeBytes, sets: committed.sets, pins: committed.pins, adopted }
  const address = groupAddress(group)
  return {
    audit: { action: 'group.adopt', resource: address, detail: { job: job.id, node, revision, digest } },
    reply: true,
    instructions: [
      tell(address, { type: 'NUMBERED', highest }),
      tell(address, { type: 'ROLLBACK', job: '', to: to as unknown as CborValue, outcome: 'rolled-back' }),
      ...acceptJob(view, job),
    ],
  }
}

/**
 * Whether the group has yet to adopt this generation. Once it has decided anything since the take-over, that counts.
 */
export function isToAdopt(view: StateView, group: string, signed: Signed): boolean {
  const cluster = view.get(CLUSTER)
  const takenOverSeq = cluster && contextOf<ClusterContext>(cluster).takenOverSeq
  const decidedSeq = groupNamed(view, group)?.committed?.decidedSeq ?? 0
  return takenOverSeq !== undefined && decidedSeq < takenOverSeq && isBeyond(view, group, signed)
}

/** Whether a generation was committed after this journal ends, and has another content than the group has here. */
export function isBeyond(view: StateView, group: string, signed: Signed): boolean {
  const { committed, revisions = [] } = groupNamed(view, group) ?? {}
  if (!committed || committed.digest === signed.digest) return false
  if (committed.adopted !== undefined) return isLater(signed, committed.adopted)
  const isForgotten =
    revisions.length >= REVISIONS_KEPT_MAX && signed.revision < (revisions.at(-1)?.revision ?? 0)
  const isListed = revisions.some(
    ({ revision, digest, outcome }) =>
      revision === signed.revision && digest === signed.digest && outcome !== 'pending',
  )
  return !isForgotten && !isListed
}

export function isLater(one: Pick<Signed, 'timeline' | 'revision'>, other: typeof one): boolean {
  return (one.timeline - other.timeline || one.revision - other.revision) > 0
}
