import type { GroupRevision } from '../../../../actors/group/context.ts'
import { groupAddress, rolloutAddress } from '../../../../actors/vocabulary/addresses.ts'
import type { CborValue } from '../../../../actors/vocabulary/canonical/cbor-value.ts'
import type { Digest } from '../../../../actors/vocabulary/canonical/digest.ts'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { Revision } from '../../../../actors/vocabulary/revision.ts'
import { contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import { canonicalForm, mapInBlob } from '../../../core/manifest/canonical-entries.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { Preparation } from '../../../core/leader/preparation.ts'
import { isSameLayering } from '../../../../actors/vocabulary/layering.ts'

/**
 * Returns the undo target if the previous revision differs only by re-encryption, which users do not want to undo.
 * Returns undefined to use the group's default target.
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
  // An adopted bundle's pins do not reflect its values.
  if (one.adopted !== undefined || other.adopted !== undefined) return one.digest === other.digest
  return (
    isSameLayering(one, other) &&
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
 * Rejects a rollback to values that can no longer be decrypted, because joining nodes would get no configuration.
 * Values that already run are exempt, so a lost key file does not block an undo.
 */
export function refuseUndecryptable(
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
 * Rejects an undo of a group's first revision once nodes may run it. There is nothing to replace it with, so nodes
 * would keep running it although the undo succeeded.
 */
export function refuseFirstRevisionUndo(view: StateView, group: string): void {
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
