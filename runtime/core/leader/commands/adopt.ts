import type { ReportedRevision } from '../../../../actors/group/context.ts'
import type { JobInput } from '../../../../actors/job/context.ts'
import { CLUSTER, groupAddress } from '../../../../actors/domain/addresses.ts'
import { send } from '../../../../actors/domain/instruction.ts'
import type { Generation, Revision } from '../../../../actors/domain/revision.ts'
import { contextAt, contextOf } from '../../kernel/actor-record.ts'
import type { CommandHandler } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { groupNamed } from '../state-queries.ts'
import { lacksRevision } from '../own-history.ts'
import { acceptJob } from './declare.ts'
import { bundleFor, bundleDigests } from '../../../../actors/domain/layering.ts'

/** A generation that a central of this cluster signed as committed. */
export interface SignedGeneration extends Generation {
  readonly timeline: number
}

export interface AdoptBody {
  readonly group: string
  /** The node that presented the signed revision. */
  readonly node: string
  readonly signed: SignedGeneration
  /** The highest revision that the node has seen. */
  readonly highest: Revision
  /**
   * Rolls out the content that the restored data had committed. Omitted, like the bundle, if there is nothing to
   * adopt.
   */
  readonly job?: JobInput
}

/**
 * After a takeover, commits the revision that the nodes run and starts a job that rolls out the restored content. The
 * restore is therefore an ordinary change, which the group's policy can roll back.
 */
export const adoptCommand: CommandHandler<AdoptBody> = (view, input) => {
  const { group, node, signed, highest, job } = input.body
  const committed = groupNamed(view, group)?.committed
  if (!committed || !isUnseenGeneration(view, group, signed)) return { reply: false, instructions: [] }
  const { timeline, revision, digest, sizeBytes } = signed
  const address = groupAddress(group)
  const shown = { timeline, revision }
  const isLost = isFromLostHistory(view, group, signed)
  // Central may have thawed without this node, because the backup knew it as offline.
  const freeze =
    isLost && contextAt(view, CLUSTER)?.keepsRunningValues === true
      ? [send(CLUSTER, { type: 'FREEZE', by: input.by, isAutomatic: true, node })]
      : []
  // Record the generation even if it matches the restored content. A node that connects later may hold a revision that
  // it rolled back.
  if (job === undefined || !isLost)
    return { reply: false, instructions: [...freeze, send(address, { type: 'SHOWN', shown, highest: 0 })] }
  const adopted = { ...shown, instead: committed.adopted?.instead ?? bundleFor(committed).digest }
  const { sets, pins, layering } = committed
  const to = { revision, digest, sizeBytes, sets, pins, ...(layering && { layering }), adopted }
  return {
    audit: { action: 'group.adopt', resource: address, detail: { job: job.id, node, revision, digest } },
    reply: true,
    instructions: [
      ...freeze,
      send(address, { type: 'SHOWN', shown, highest }),
      send(address, { type: 'ROLLBACK', job: '', to, outcome: 'rolled-back' }),
      ...acceptJob(view, job),
    ],
  }
}

/**
 * Returns true if a takeover has not recorded this generation yet. Returns false once the group has committed a change
 * that started after the takeover.
 */
export function isUnseenGeneration(view: StateView, group: string, signed: SignedGeneration): boolean {
  const cluster = view.get(CLUSTER)
  const takenOverSeq = cluster && contextOf(cluster).takenOverSeq
  const { committed, shown } = groupNamed(view, group) ?? {}
  return !!committed && (committed.decidedSeq ?? 0) < (takenOverSeq ?? 0) && isLater(signed, shown)
}

/**
 * Returns true if the generation was committed in a history that this journal lacks, and its content differs from the
 * committed content.
 */
export function isFromLostHistory(view: StateView, group: string, signed: SignedGeneration): boolean {
  const { committed, shown } = groupNamed(view, group) ?? {}
  return (
    !!committed &&
    !bundleDigests(committed).includes(signed.digest) &&
    isLater(signed, shown) &&
    lacksRevision(view, group, signed)
  )
}

export function isLater(one: ReportedRevision, other: ReportedRevision | undefined): boolean {
  return other === undefined || (one.timeline - other.timeline || one.revision - other.revision) > 0
}
