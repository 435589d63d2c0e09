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
import type { ManifestDocument } from '../../../manifest/manifest-document.ts'
import type { Compiled } from '../../../planner/planning.ts'
import { MANIFEST_ACTIONS } from '../../commands/declare-body.ts'
import type { JobRequest } from '../../preparation.ts'
import { movesOf } from '../../selection.ts'
import { planWidthOf } from '../../state-queries.ts'
import { declaredGroups } from '../versions/documents-to-changes.ts'
import { misspelledKeys, misspelledPath } from './misspellings.ts'

const NAMED_MAX = 5

interface Write {
  readonly request: JobRequest
  readonly declared: readonly ManifestDocument[]
  readonly pathRequests: readonly { readonly path: string }[]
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
      : `Repeat the change with the path ${meant}, as in \`konor config set ${meant} KEY=VALUE --urgent --message TEXT\``
  throw new KonorError(
    'KONOR_ENGINE_NEEDS_FORCE',
    `this urgent change reaches no group, because none uses ${formatNames(paths, NAMED_MAX)}${meant === undefined ? '' : `: did you mean ${meant}?`}`,
    { help: `Nothing was changed. ${fix}. If the path is right, add --force.` },
  )
}

function refuseMisspelledKeys({ explanations }: Compiled, reader: Reader): void {
  const typos = misspelledKeys(explanations, reader)
  const [first] = typos
  const isOnlyEffect = explanations.every(({ diff, variants }) =>
    [diff, ...variants.map(({ changes }) => changes)].every(changes =>
      changes.every(({ op, key }) => op === 'added' && typos.some(one => one.key === key)),
    ),
  )
  if (first === undefined || !isOnlyEffect) return
  const { key, meant, path } = first
  throw new KonorError(
    'KONOR_ENGINE_NEEDS_FORCE',
    `this urgent change only adds the new key ${key}: did you mean ${meant}?`,
    {
      help: `Nothing was changed. Repeat the change with the key ${meant}, as in \`konor config set ${path} ${shellWord(meant)}=VALUE --urgent --message TEXT\`. If the new key is right, add --force.`,
    },
  )
}
