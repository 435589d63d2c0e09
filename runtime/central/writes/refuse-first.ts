import { groupAddress, rolloutAddress } from '../../../actors/vocabulary/addresses.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { contextOf, isDone } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'

/**
 * Refuses to undo the first revision of a group once nodes may run it: there is nothing to put in its place, so they
 * would keep it while the undo says that it is done.
 */
export function refuseFirst(view: StateView, group: string): void {
  const record = view.get(groupAddress(group))
  if (record === undefined || isDone(record)) return
  const { committed, candidate } = contextOf(record)
  if (committed !== null || candidate === null) return
  const rollout = view.get(rolloutAddress(group, candidate.revision))
  if (rollout === undefined) return
  const { activate, ran } = contextOf(rollout)
  if (!activate && ran !== true) return
  const message = `group ${group} has nothing before what rolls out, and nodes may run it already: end the rollout with 'konor rollout abort ${group}', then apply what they are to run`
  throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', message, { details: { group } })
}
