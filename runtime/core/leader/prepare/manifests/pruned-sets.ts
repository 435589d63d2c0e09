import { groupAddress, deploymentStateAddress } from '../../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import type { PruneOptions } from '../../../contract/writes.ts'
import { isMassDeletion } from '../../../governance/mass-deletion.ts'
import { readerOf } from '../../../governance/reader.ts'
import { contextOf, isDone } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { resourcesNeededBy } from '../../../manifest/document-references.ts'
import { DOCUMENTS_MAX } from '../../../manifest/manifest-bounds.ts'
import type { ManifestDocument } from '../../../manifest/manifest-document.ts'
import type { SetChange } from '../../commands/declare-body.ts'
import { namesWithNoun, groupsListing, USERS_NAMED_MAX } from '../../commands/in-use.ts'
import type { JobRequest, Preparation } from '../../preparation.ts'
import { configSetAddress } from '../../../../../actors/domain/address.ts'
import { NO_ENTRIES, NO_ENTRIES_DIGEST } from '../../../planner/observed.ts'
import { keysText } from '../../committed-values.ts'
import { declaredSet } from '../versions/documents-to-changes.ts'
import { keysEditedSince, type PathEntries, recordedEntries } from './manifest-records.ts'
import { keeperOfLayer } from './layer-state.ts'
import { originOf } from './urgent-applies.ts'
import { findMap } from '../../../../lib/collections/find-map.ts'
import { groupsLayering } from '../../state-queries.ts'

const SKIPPED_NAMED_MAX = 50

export interface Pruning {
  readonly pruned: readonly SetChange[]
  /** Names the ConfigSets that stay for a mitigation. */
  readonly warnings: readonly string[]
}

const NO_PRUNING: Pruning = { pruned: [], warnings: [] }

/**
 * Returns the deletions of an apply with `prune`: the ConfigSets at or below the prefix that the documents do not
 * declare. A ConfigSet stays if it holds a deployment's outputs or if the caller may not see it. The fold authorizes
 * each deletion. Errors have their advice in the message, because the API does not send `help`.
 */
export function prunedSets(
  preparation: Preparation,
  { caller, options: { prune, keepEdits = false } }: JobRequest,
  documents: readonly ManifestDocument[],
): Pruning {
  if (prune === undefined) return NO_PRUNING
  const { view } = preparation
  const isBelow = (path: string): boolean => isInScope(prune, path)
  const declared = new Set(documents.flatMap(one => (one.kind === 'ConfigSet' ? one.path : [])))
  if (![...declared].some(isBelow))
    throw new KonorError(
      'KONOR_ENGINE_INVALID',
      `the manifests declare no ConfigSet below ${prune.prefix}. Check the directory and the prefix. To delete the last ConfigSet, use \`konor delete configset PATH\``,
    )
  const below = view
    .list('configset')
    .map(record => contextOf(record))
    .filter(({ path, head }) => !head.deleted && isBelow(path))
  if (below.every(({ path }) => declared.has(path))) return NO_PRUNING
  const reader = readerOf(view, caller.principal)
  const present = below.filter(({ path }) => reader.may('viewer', path) && !isOfDeployment(view, path))
  const undeclared = present.filter(({ path }) => !declared.has(path))
  const reasons = new Map(
    undeclared.map(({ path }) => [path, keepEdits ? whyNeeded(preparation, path) : undefined]),
  )
  const gone = undeclared.filter(({ path }) => reasons.get(path) === undefined)
  const paths = gone.map(({ path }) => path)
  refuseTooMany(prune, paths, present.length)
  refuseSetsInUse(view, paths, documents, group => reader.mayList(groupAddress(group)))
  if (keepEdits) refuseEditedPrune(preparation, paths)
  return {
    pruned: gone.map(({ path, head }) => ({ path, base: head.version, declare: null })),
    warnings: [...reasons]
      .filter(([, why]) => why !== undefined)
      .slice(0, SKIPPED_NAMED_MAX)
      .map(
        ([path, why]) =>
          `prune skips ConfigSet ${path}, because ${why}. Add its manifest, or end that mitigation`,
      ),
  }
}

/** The files never had what a mitigation added, so they cannot ask for its deletion. */
function whyNeeded(preparation: Preparation, path: string): string | undefined {
  const { view } = preparation
  const { createdBy } = originOf(view, path)
  // An undo leaves a new ConfigSet empty.
  if (createdBy !== undefined && Object.keys(declaredSet(preparation, path).entries).length > 0)
    return `urgent job ${createdBy} created it`
  // The undo of a deletion is an edit, which fails the prune.
  if (blockingEdits(preparation, path).length > 0) return undefined
  const job = findMap(groupsLayering(view, path), group => keeperOfLayer(view, group, path))
  return job && `a group has it as a layer since job ${job}`
}

export function isInScope({ prefix }: PruneOptions, path: string): boolean {
  return `${path}/`.startsWith(prefix.endsWith('/') ? prefix : `${prefix}/`)
}

/**
 * Returns the empty manifests that `prune` implies. An undo of a deletion is then an edit. A ConfigSet that was already
 * deleted gets one too, so that its file counts as new if it returns.
 */
export function prunedManifests(
  view: StateView,
  { options: { prune } }: JobRequest,
  documents: readonly ManifestDocument[],
  removed: readonly string[],
): readonly PathEntries[] {
  if (prune === undefined) return []
  const declared = new Set(documents.flatMap(one => (one.kind === 'ConfigSet' ? one.path : [])))
  const deleted = view
    .list('configset')
    .map(record => contextOf(record))
    .filter(({ head, manifest = NO_ENTRIES_DIGEST }) => head.deleted && manifest !== NO_ENTRIES_DIGEST)
    .map(({ path }) => path)
    .filter(path => isInScope(prune, path) && !declared.has(path))
  return [...removed, ...deleted.slice(0, DOCUMENTS_MAX)].map(path => ({ path, entries: NO_ENTRIES }))
}

/** In a ConfigSet without a recorded manifest, every key may be an edit. An urgent apply blocks no deletion. */
function blockingEdits(preparation: Preparation, path: string): readonly string[] {
  const head = declaredSet(preparation, path).entries
  // The undo of a new ConfigSet leaves it empty, and the revert of its commit then loses nothing.
  if (Object.keys(head).length === 0) return []
  const entries = recordedEntries(preparation, path) ?? NO_ENTRIES
  const { urgentKeys = [] } = originOf(preparation.view, path)
  return keysEditedSince(preparation, { path, entries }, head).filter(key => !urgentKeys.includes(key))
}

function refuseEditedPrune(preparation: Preparation, removed: readonly string[]): void {
  const edited = removed.flatMap(path => {
    const keys = blockingEdits(preparation, path)
    return keys.length === 0 ? [] : { path, text: `${path} (${keysText(keys)})` }
  })
  if (edited.length === 0) return
  const commands = edited.map(
    ({ path }) =>
      `konor delete configset ${path}${groupsListing(preparation.view, path).length > 0 ? ' --force' : ''} --wait`,
  )
  const names = keysText(edited.map(({ text }) => text))
  throw new KonorError(
    'KONOR_ENGINE_NOT_POSSIBLE',
    `cannot prune edited ConfigSets: ${names}. Add a manifest for each. To delete them with their edits, ${runFirst(commands)}`,
  )
}

function isOfDeployment(view: StateView, path: string): boolean {
  const record = view.get(deploymentStateAddress(path))
  return record !== undefined && (!isDone(record) || contextOf(record).outputs.keys.length > 0)
}

function refuseTooMany({ prefix, isForced }: PruneOptions, paths: readonly string[], present: number): void {
  const what = `pruning would delete ${paths.length} of the ${present} ConfigSets below ${prefix}`
  if (paths.length > DOCUMENTS_MAX)
    throw new KonorError(
      'KONOR_ENGINE_INVALID',
      `${what}, and one job deletes at most ${DOCUMENTS_MAX}. Prune longer prefixes one at a time`,
    )
  if (isForced || !isMassDeletion(paths.length, present)) return
  throw new KonorError(
    'KONOR_ENGINE_NOT_POSSIBLE',
    `${what}: ${namesWithNoun(paths, 'path')}. Check the directory and the prefix. To delete more than half of the ConfigSets at once, add --force-prune`,
  )
}

/** A group that the job declares counts with its new list, so one commit can remove a ConfigSet and its last use. */
function refuseSetsInUse(
  view: StateView,
  paths: readonly string[],
  documents: readonly ManifestDocument[],
  isVisible: (group: string) => boolean,
): void {
  const declared = new Map(
    documents
      .filter(document => document.kind === 'Group')
      .map(group => [group.name, new Set(resourcesNeededBy(group).map(({ to }) => to))]),
  )
  const undeclaredUsers = (path: string): readonly string[] =>
    groupsListing(view, path).filter(name => !declared.has(name))
  for (const path of paths) {
    const kept = undeclaredUsers(path)
    const added = [...declared].flatMap(([name, needed]) => (needed.has(configSetAddress(path)) ? name : []))
    if (kept.length + added.length === 0) continue
    const names = [...added, ...kept.filter(isVisible)]
    const users = names.length === 0 ? 'a group' : namesWithNoun(names, 'group')
    // Deleting groups does not help while the files themselves list the path.
    const leftover = added.length > 0 ? [] : [...new Set(paths.flatMap(undeclaredUsers))].filter(isVisible)
    throw new KonorError(
      'KONOR_ENGINE_IN_USE',
      `cannot prune ${path}, because it is listed by ${users}. ${inUseHelp(leftover)}`,
      {
        details: { path },
      },
    )
  }
}

function inUseHelp(leftover: readonly string[]): string {
  const help = 'Remove the path from spec.sets, or restore its manifest'
  if (leftover.length === 0) return help
  const commands = leftover.map(name => `konor delete group ${name} --force --wait`)
  return `${help}. To delete the groups too, if no process needs them, ${runFirst(commands)}`
}

/** The next attempt names the commands that exceed the limit. */
function runFirst(commands: readonly string[]): string {
  return `run \`${commands.slice(0, USERS_NAMED_MAX).join(' && ')}\`, and try again`
}
