import type { Entries } from '../manifest/manifest-document.ts'
import type { GroupContext, GroupRevision } from '../../../actors/group/context.ts'
import type { Pin } from '../../../actors/domain/revision.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { Reader } from '../governance/vocabulary.ts'
import { contextAt, isInState } from '../kernel/actor-record.ts'
import { configSetAddress } from '../../../actors/domain/address.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { groupsLayering } from './state-queries.ts'
import { groupAddress, rolloutAddress } from '../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { Seals } from '../../lib/sealing/seals.ts'
import { samePlaintext } from '../governance/seal-entries.ts'
import type { Preparation } from './preparation.ts'
import { NO_ENTRIES_DIGEST, NO_ENTRIES } from '../planner/observed.ts'
import { mapInBlob } from '../manifest/canonical-entries.ts'
import type { ProcessTally } from '../../../actors/domain/cohort.ts'
import { budgetOf } from '../../../actors/domain/counts.ts'
import type { RolloutContext } from '../../../actors/rollout/context.ts'
import { judgeProcesses, withProcessesTallied } from '../../../actors/rollout/trouble.ts'
import { affectedBy, countedNodes } from './waves/affected-nodes.ts'

/** A group, and its newest revision whose rollout has finished. */
export interface SourceGroup {
  readonly group: GroupContext
  readonly revision: GroupRevision
  /** The version of the source path in that revision. */
  readonly pin: Pin
}

/**
 * Returns the groups that have finished a rollout of a path, newest version first. Throws `KONOR_ENGINE_NOT_PROMOTABLE`
 * if there is none, or if more nodes rejected what one of them committed than its policy tolerates.
 */
export function sourceGroups(view: StateView, path: string, reader: Reader): readonly SourceGroup[] {
  if (contextAt(view, configSetAddress(path)) === undefined)
    throw new KonorError('KONOR_ENGINE_NOT_FOUND', `ConfigSet ${path} not found`, { details: { path } })
  const users = groupsLayering(view, path)
  if (users.length === 0) throw cannotPromote(path, 'no group uses it, so its values have not run anywhere')
  const found = users.flatMap(group => {
    const revision = finishedRevision(view, group)
    const pin = revision?.pins[path]
    if (revision === null || pin === undefined) return []
    const obstacle = whyNotPromotable(view, group, revision)
    if (obstacle !== undefined) throw cannotPromote(path, `${groupLabel(reader, group.name)} ${obstacle}`)
    return [{ group, revision, pin }]
  })
  if (found.length === 0) throw cannotPromote(path, 'no group has finished a rollout of it')
  return found.sort((a, b) => b.pin.version - a.pin.version)
}

/** A policy can still roll a revision back between its commit and the end of its rollout. */
export function finishedRevision(view: StateView, group: GroupContext): GroupRevision | null {
  const record = view.get(groupAddress(group.name))
  const isUnfinished = record !== undefined && isInState(record, 'rolling') && group.candidate === null
  return isUnfinished ? group.previous : group.committed
}

function whyNotPromotable(
  view: StateView,
  group: GroupContext,
  { revision, adopted }: GroupRevision,
): string | undefined {
  if (adopted !== undefined) return 'runs a configuration that central adopted from its nodes'
  const outcome = group.revisions.find(one => one.revision === revision)?.outcome ?? 'committed'
  if (outcome !== 'committed') return 'has no revision that rolled out successfully'
  const record = view.get(groupAddress(group.name))
  // A degraded group leaves that state as soon as its next rollout starts.
  const rollout = contextAt(view, rolloutAddress(group.name, revision))
  const rejected = rollout?.counts.rejected ?? 0
  if (rollout !== undefined && rejected > 0 && areRejectionsTolerated(view, rollout)) return undefined
  const isDegraded =
    record !== undefined && (isInState(record, 'degraded') || (!isInState(record, 'steady') && rejected > 0))
  return isDegraded ? 'is degraded, because a node rejected its committed revision' : undefined
}

/** Applies both limits of a wave: the failure budget, and half of the nodes of each process. */
function areRejectionsTolerated(view: StateView, rollout: RolloutContext): boolean {
  const budget = rollout.policy?.options.failureBudget ?? 0
  if (rollout.counts.rejected > budgetOf(rollout.counts, budget)) return false
  const nodes = countedNodes(view, rollout.group)
  const affected = affectedBy(view, rollout.group, rollout.revision, nodes)
  const tally = nodes.reduce<ProcessTally>(
    (sum, { node, told }) => withProcessesTallied(rollout, sum, node, told, 1),
    { processes: [], ...(affected && { affected }) },
  )
  return judgeProcesses(tally, budget) !== 'fatal'
}

export function groupLabel(reader: Reader, name: string): string {
  return reader.mayList(groupAddress(name)) ? `group ${name}` : 'a group that you cannot view'
}

export function cannotPromote(path: string, why: string): KonorError {
  return new KonorError('KONOR_ENGINE_NOT_PROMOTABLE', `cannot promote from ${path}: ${why}`, {
    details: { path },
  })
}

export function valueIn(entries: Entries, key: string): CborValue | undefined {
  return Object.hasOwn(entries, key) ? entries[key] : undefined
}

/** Returns a function that compares two values of a path by plaintext. Undefined means a missing key. */
export function sameAt(seals: Seals, path: string) {
  const isSame = samePlaintext(seals, path)
  return (key: string, one: CborValue | undefined, other: CborValue | undefined): boolean =>
    one === undefined || other === undefined ? one === other : isSame(key, one, other)
}

export function pinnedEntries({ blob }: Pick<Preparation, 'blob'>, { digest }: Pin): Entries {
  return digest === NO_ENTRIES_DIGEST ? NO_ENTRIES : mapInBlob(blob(digest))
}

/** Returns `plus` if a pin's entries are not those of its version. It is empty if no later version contributed. */
export function plusField(view: StateView, path: string, pin: Pin): Pick<Pin, 'plus'> {
  if (pin.plus !== undefined) return { plus: pin.plus }
  const own = contextAt(view, configSetAddress(path))?.versions.find(({ version }) => version === pin.version)
  return own === undefined || pin.digest === (own.deleted ? NO_ENTRIES_DIGEST : own.digest)
    ? {}
    : { plus: [] }
}

/** Maximum keys named in one message. */
const KEYS_NAMED_MAX = 5

export function keysText(keys: readonly string[]): string {
  const more = keys.length - KEYS_NAMED_MAX
  return `${keys.slice(0, KEYS_NAMED_MAX).join(', ')}${more > 0 ? ` and ${more} more` : ''}`
}
