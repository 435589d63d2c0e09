import type { GroupRevision } from '../../../../actors/group/context.ts'
import { groupAddress, rolloutAddress } from '../../../../actors/vocabulary/addresses.ts'
import type { CborValue } from '../../../../actors/vocabulary/canonical/cbor-value.ts'
import type { Digest } from '../../../../actors/vocabulary/canonical/digest.ts'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { Revision } from '../../../../actors/vocabulary/revision.ts'
import type { Preparation } from '../../../core/leader/leader.ts'
import { contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import { canonicalForm, mapInBlob } from '../../../core/manifest/canonical-entries.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'

/**
 * What an undo goes back to when the revision before has the same values under another seal: a new key for values is no
 * change that somebody wants undone. Undefined: what the group itself names.
 */
export function undoTarget(preparation: Preparation, group: string): Revision | undefined {
  const record = preparation.view.get(groupAddress(group))
  if (record === undefined || isDone(record)) return undefined
  const { committed, candidate, previous, revisions } = contextOf(record)
  if (committed === null || previous === null || candidate !== null) return undefined
  const isSame = (one: GroupRevision): boolean => hasSameValues(preparation, committed, one)
  if (!isSame(previous)) return undefined
  const other = revisions.find(
    one => one.revision < previous.revision && one.outcome === 'committed' && !isSame(one),
  )
  if (other !== undefined) return other.revision
  const message = `nothing to roll back to: group ${group} has no earlier revision with different values`
  throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', message, { details: { group } })
}

function hasSameValues(preparation: Preparation, one: GroupRevision, other: GroupRevision): boolean {
  // The pins of an adopted bundle say nothing of its values.
  if (one.adopted !== undefined || other.adopted !== undefined) return one.digest === other.digest
  const isSameList = one.sets.join('\n') === other.sets.join('\n')
  return (
    isSameList &&
    Object.entries(one.pins).every(([path, { digest }]) => {
      const before = other.pins[path]?.digest
      if (before === undefined || before === digest) return before === digest
      return openedDigest(preparation, path, digest) === openedDigest(preparation, path, before)
    })
  )
}

function openedDigest({ blob, seals }: Preparation, path: string, digest: Digest): Digest {
  return canonicalForm(seals.openKnown(path, mapInBlob(blob(digest)))).digest
}

/**
 * Refuses a way back to values that nobody could open any more: nodes that join would get nothing. What runs already is
 * no worse for being there, so a lost key file holds up no undo.
 */
export function refuseForgotten(
  { view, blob, seals }: Preparation,
  group: string,
  to: Revision | null,
): void {
  const record = view.get(groupAddress(group))
  if (record === undefined || isDone(record)) return
  const { committed, candidate, previous, revisions } = contextOf(record)
  const target = to === null ? previous : revisions.find(({ revision }) => revision === to)
  if (target === undefined || target === null || (to === null && candidate !== null)) return
  for (const [path, { digest }] of Object.entries(target.pins)) {
    const running = committed?.pins[path]?.digest
    if (running === digest) continue
    const now = running === undefined ? {} : mapInBlob(blob(running))
    const others = Object.entries(mapInBlob(blob(digest))).filter(
      ([key, value]) => !isSameSeal(value, now[key]),
    )
    seals.openAll(path, Object.fromEntries(others))
  }
}

function isSameSeal(one: CborValue, other: CborValue | undefined): boolean {
  return isSealed(one) && isSealed(other) && one.$sealed === other.$sealed
}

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
  const message = `group ${group} has no revision before the current rollout, and nodes may already run it: run 'konor rollout abort ${group}', then apply the configuration that you want`
  throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', message, { details: { group } })
}
