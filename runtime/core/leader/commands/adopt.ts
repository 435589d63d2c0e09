import type { Shown } from '../../../../actors/group/context.ts'
import type { JobInput } from '../../../../actors/job/context.ts'
import { CLUSTER, groupAddress } from '../../../../actors/vocabulary/addresses.ts'
import type { CborValue } from '../../../../actors/vocabulary/canonical/cbor-value.ts'
import { tell } from '../../../../actors/vocabulary/instruction.ts'
import type { Generation, Revision } from '../../../../actors/vocabulary/revision.ts'
import { contextOf } from '../../kernel/actor-record.ts'
import type { Route } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { groupNamed } from '../lookups.ts'
import { lacksRevision } from '../own-history.ts'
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
  /** Rolls out what the restored data had committed. Left out, like the bundle, where nothing is to be adopted. */
  readonly job?: JobInput
}

/**
 * After a take-over, what the nodes run becomes the group's committed revision, and a job rolls out what the restored
 * data says. So the way back is a change like any other: the group's policy decides, and can undo it.
 */
export const adoptRoute: Route = (view, input) => {
  const { group, node, signed, highest, job } = input.body as unknown as AdoptBody
  const committed = groupNamed(view, group)?.committed
  if (!committed || !isNews(view, group, signed)) return { reply: false, instructions: [] }
  const { timeline, revision, digest, sizeBytes } = signed
  const address = groupAddress(group)
  const shown = { timeline, revision }
  // Also what equals the restored content is noted: a node that comes later may hold a revision that was undone by it.
  if (job === undefined || !isBeyond(view, group, signed))
    return { reply: false, instructions: [tell(address, { type: 'SHOWN', shown, highest: 0 })] }
  const adopted = { ...shown, instead: committed.adopted?.instead ?? committed.digest }
  const to = { revision, digest, sizeBytes, sets: committed.sets, pins: committed.pins, adopted }
  return {
    audit: { action: 'group.adopt', resource: address, detail: { job: job.id, node, revision, digest } },
    reply: true,
    instructions: [
      tell(address, { type: 'SHOWN', shown, highest }),
      tell(address, { type: 'ROLLBACK', job: '', to: to as unknown as CborValue, outcome: 'rolled-back' }),
      ...acceptJob(view, job),
    ],
  }
}

/**
 * Whether a take-over has yet to take note of this generation. Once the group has committed a change that began after
 * the take-over, that change counts.
 */
export function isNews(view: StateView, group: string, signed: Signed): boolean {
  const cluster = view.get(CLUSTER)
  const takenOverSeq = cluster && contextOf(cluster).takenOverSeq
  const { committed, shown } = groupNamed(view, group) ?? {}
  return !!committed && (committed.decidedSeq ?? 0) < (takenOverSeq ?? 0) && isLater(signed, shown)
}

/**
 * Whether a generation was committed in a history that this journal lacks, with another content than is committed
 * here.
 */
export function isBeyond(view: StateView, group: string, signed: Signed): boolean {
  const { committed, shown } = groupNamed(view, group) ?? {}
  return (
    !!committed &&
    committed.digest !== signed.digest &&
    isLater(signed, shown) &&
    lacksRevision(view, group, signed)
  )
}

export function isLater(one: Shown, other: Shown | undefined): boolean {
  return other === undefined || (one.timeline - other.timeline || one.revision - other.revision) > 0
}
