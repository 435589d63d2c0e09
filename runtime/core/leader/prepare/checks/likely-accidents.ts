// The valid changes that are probably accidents. Central refuses each of them without `force`.

import { groupAddress, subscriptionAddress } from '../../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import { formatNames } from '../../../../lib/text/format-names.ts'
import { shellWord } from '../../../../lib/text/shell-word.ts'
import { LOST_NODES_ADVICE } from '../../../contract/rest-terms.ts'
import { readerOf } from '../../../governance/reader.ts'
import type { Reader } from '../../../governance/vocabulary.ts'
import { contextAt } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { changedKeys } from '../../../manifest/edit-entries.ts'
import type { ManifestDocument } from '../../../manifest/manifest-document.ts'
import type { Compiled, GroupExplanation } from '../../../planner/planning.ts'
import { sameValue } from '../../../planner/resolve-bundle.ts'
import { MANIFEST_ACTIONS } from '../../commands/declare-body.ts'
import type { JobRequest } from '../../preparation.ts'
import { movesOf } from '../../selection.ts'
import { planWidthOf } from '../../state-queries.ts'
import { declaredGroups } from '../versions/documents-to-changes.ts'
import type { PathRequest } from '../versions/edited-set.ts'
import { misspelledKeys, misspelledPath, nearMatch } from './misspellings.ts'

const NAMED_MAX = 5

interface Write {
  readonly request: JobRequest
  readonly declared: readonly ManifestDocument[]
  readonly pathRequests: readonly PathRequest[]
}

/** Throws `KONOR_ENGINE_NEEDS_FORCE`. Undos, retries and central's own jobs are exempt. */
export function refuseAccidents(
  view: StateView,
  { request, declared, pathRequests }: Write,
  changedPaths: ReadonlySet<string>,
  compiled: Compiled,
): void {
  const { action, options, caller, review } = request
  if (options.force === true || !(MANIFEST_ACTIONS.has(action) || action === 'config.change')) return
  const reader = readerOf(view, caller.principal)
  // A submitted request has passed this check, and its reviewers saw the nodes that leave.
  if (review === undefined) refuseLostNodes(view, declared, reader)
  if (options.urgent !== true) return
  const paths = [...new Set([...changedPaths, ...pathRequests.map(({ path }) => path)])]
  if (compiled.groupPlans.length === 0) refuseUnusedPaths(view, paths, reader)
  refuseMisspelledKeys(compiled, reader)
  if (compiled.explanations.some(one => effectsOf(one).length > 0)) return
  refuseHiddenKeys(compiled, reader)
  refuseMisspelledRemoval(compiled, pathRequests, reader)
}

/** A node that leaves a group loses its values at once, and no policy judges that. */
function refuseLostNodes(view: StateView, declared: readonly ManifestDocument[], reader: Reader): void {
  const losses = movesOf(view, declaredGroups(declared)).flatMap(({ group, leaving }) => {
    const nodes = leaving.filter(node => runsProcess(view, group, node))
    // The fold denies the change of a group that the caller may not read.
    if (nodes.length === 0 || !reader.mayReadText(groupAddress(group))) return []
    return `the new selector of group ${group} removes ${formatNames(nodes, NAMED_MAX)}, where its processes still run`
  })
  if (losses.length === 0) return
  throw new KonorError('KONOR_ENGINE_NEEDS_FORCE', losses.slice(0, NAMED_MAX).join('; '), {
    help: `Nothing was changed. ${LOST_NODES_ADVICE} If this is intended, run \`konor apply -f FILE --force\` with this Group, and \`--request\` if it needs approval.`,
  })
}

/** A silent node may still run its processes. */
function runsProcess(view: StateView, group: string, node: string): boolean {
  const {
    programs,
    processes = 0,
    offline,
    isSilent,
  } = contextAt(view, subscriptionAddress(group, node)) ?? {}
  return (processes > 0 || programs === 'running') && (offline !== true || isSilent === true)
}

function refuseUnusedPaths(view: StateView, paths: readonly string[], reader: Reader): void {
  const [first] = paths
  if (first === undefined || paths.some(path => planWidthOf(view, path).count > 0)) return
  const meant = misspelledPath(view, first, reader)
  const fix =
    meant === undefined
      ? 'Find the path with `konor get groups`'
      : `Repeat the change with the path ${meant}, as in ${setCommand(meant, 'KEY')}`
  throw new KonorError(
    'KONOR_ENGINE_NEEDS_FORCE',
    `this urgent change reaches no group, because none uses ${formatNames(paths, NAMED_MAX)}${meant === undefined ? '' : `: did you mean ${meant}?`}`,
    { help: `Nothing was changed. ${fix}. If the path is right, add --force.` },
  )
}

function refuseMisspelledKeys({ explanations }: Compiled, reader: Reader): void {
  const typos = misspelledKeys(explanations, reader)
  const [first] = typos
  const isOnlyEffect = explanations
    .flatMap(effectsOf)
    .every(({ op, key }) => op === 'added' && typos.some(one => one.key === key))
  if (first === undefined || !isOnlyEffect) return
  const { key, meant, path } = first
  throw new KonorError(
    'KONOR_ENGINE_NEEDS_FORCE',
    `this urgent change only adds the new key ${key}: did you mean ${meant}?`,
    {
      help: `Nothing was changed. Repeat the change with the key ${meant}, as in ${setCommand(path, meant)}. If the new key is right, add --force.`,
    },
  )
}

function effectsOf({ diff, variants }: GroupExplanation): GroupExplanation['diff'] {
  return [...diff, ...variants.flatMap(({ changes }) => changes)]
}

/** For a change without an effect in any group. A later layer that has the same value needs no correction. */
function refuseHiddenKeys({ explanations }: Compiled, reader: Reader): void {
  for (const { before, after, layering } of explanations) {
    const common = after.filter(({ path }) => layering?.overrides?.some(({ set }) => set === path) !== true)
    for (const { path, entries } of common) {
      const earlier = before.find(one => one.path === path)?.entries ?? entries
      for (const key of earlier === entries ? [] : changedKeys(earlier, entries)) {
        const top = common.findLast(one => Object.hasOwn(one.entries, key))
        if (top === undefined || !Object.hasOwn(entries, key) || !reader.may('viewer', top.path)) continue
        if (sameValue(top.entries[key] ?? null, entries[key] ?? null)) continue
        throw new KonorError(
          'KONOR_ENGINE_NEEDS_FORCE',
          `this urgent change reaches no group, because ${top.path} overrides ${key}`,
          {
            help: `Nothing was changed. Set the key there, as in ${setCommand(top.path, key)}. If the path is right, add --force.`,
          },
        )
      }
    }
  }
}

function refuseMisspelledRemoval(
  { explanations }: Compiled,
  requests: readonly PathRequest[],
  reader: Reader,
): void {
  for (const { path, edit } of requests) {
    const layer = explanations[0]?.before.find(one => one.path === path)
    const keys = layer && reader.may('viewer', path) ? Object.keys(layer.entries) : []
    const key = edit?.remove.find(one => !keys.includes(one))
    const meant = key && nearMatch(key, keys)
    if (!meant) continue
    throw new KonorError('KONOR_ENGINE_NEEDS_FORCE', `${path} has no key ${key}: did you mean ${meant}?`, {
      help: `Nothing was changed. Run \`konor config rm ${path} ${shellWord(meant)} --urgent --message TEXT\`. If the key is right, add --force.`,
    })
  }
}

function setCommand(path: string, key: string): string {
  return `\`konor config set ${path} ${shellWord(key)}=VALUE --urgent --message TEXT\``
}
