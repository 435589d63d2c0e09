import { addressNamed } from '../../../../actors/vocabulary/address.ts'
import { refuseUndeclaredChecks } from '../../../monitoring/checks/named-checks.ts'
import type { JobView } from '../../../core/contract/views.ts'
import type { ControlWrites } from '../../../core/contract/writes.ts'
import { declaredGroups } from '../../../core/leader/documents-to-changes.ts'
import { idempotencyOf, inputOf } from '../../../core/leader/input-of.ts'
import type { Preparation, Prepared } from '../../../core/leader/leader.ts'
import {
  type JobRequest,
  plainJob,
  type PreparedApply,
  prepareApply,
  prepareDeleteDocument,
  prepareDeleteSet,
  prepareEntries,
} from '../../../core/leader/prepare-apply.ts'
import { ROLLBACK_ACTION } from '../../../core/leader/commands/declare-body.ts'
import { idleSelectors, lossesOf, movesOf } from '../../../core/leader/selection.ts'
import { likelyMistakes } from '../../../core/governance/likely-mistakes.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import { parseManifests, type ReadManifests } from '../../../core/manifest/parse-manifests.ts'
import { checkDocuments } from '../../../core/model-checker/prove-documents.ts'
import { layerWarnings } from './layer-warnings.ts'
import { refuseUnfit, refuseUsed } from './refusals.ts'
import { breathe, policiesAmong, policyWarnings, refuseRefuted } from './refuse-refuted.ts'
import { versionBefore } from './version-before.ts'
import { plainSecretsLeft, rulesChanged, valuesThatBreak, moduleWarnings } from './warnings.ts'
import { jobRequest, submitJob, type WritesContext } from './writes-context.ts'
import { type CheckSources, previewWrites } from './preview-writes.ts'
import { withAttachedFiles } from './read-ahead.ts'

type DeclarationWrites = Pick<
  ControlWrites,
  'apply' | 'checkPolicies' | 'dryRun' | 'preview' | 'changeEntries' | 'remove'
>

/** What declares: manifests, single keys, deletions; and the previews of them. */
export function declarationWrites(context: WritesContext): DeclarationWrites {
  const { leader } = context
  const documentsOf: ReadManifests =
    context.readManifests ?? (async sources => parseManifests(sources, leader.registry.kinds))
  const checked: CheckSources = async (sources, { scopes }) => {
    const documents = withAttachedFiles(leader.registry, await documentsOf(sources), sources)
    // The fold refuses a caller that may write nothing: no policy is played through for them before.
    if (!scopes.includes('admin')) return documents
    refuseUndeclaredChecks(leader.view, documents)
    return refuseRefuted(documents)
  }
  return {
    ...previewWrites(context, checked),
    async apply(sources, options, caller) {
      const documents = await checked(sources, caller)
      const asked = jobRequest(context, caller, 'apply', options)
      const rules = rulesChanged(leader.view, documents)
      let losses: readonly string[] = []
      let prepared: PreparedApply | undefined
      const job = await submitJob(context, asked, preparation => {
        losses = lossesOf(movesOf(preparation.view, declaredGroups(documents)))
        prepared = prepareApply(preparation, asked, documents)
        return prepared
      })
      const broken = await valuesThatBreak(context, caller.principal, documents, rules)
      const mistakes = [...likelyMistakes(leader.view, documents), ...policyWarnings(leader.view, documents)]
      const sets = documents.filter(document => document.kind === 'ConfigSet')
      return warned(job, [
        ...mistakes,
        ...losses,
        ...layerWarnings(prepared?.from, readerOf(leader.view, caller.principal)),
        ...idleSelectors(leader.view, documents),
        ...moduleWarnings(leader, caller.principal, documents),
        ...broken,
        ...(await plainSecretsLeft(leader, sets)),
      ])
    },
    checkPolicies: async sources => checkDocuments(policiesAmong(await documentsOf(sources)), breathe),
    async changeEntries(change, caller) {
      refuseUnfit(change.set)
      const { supersede = false, isRollback } = change
      const action = isRollback === true ? ROLLBACK_ACTION : 'config.change'
      const asked = jobRequest(context, caller, action, { supersede })
      let prepared: PreparedApply | undefined
      const job = await submitJob(context, asked, preparation => {
        const isUndo = isRollback === true && change.from === undefined
        const from = isUndo ? { from: versionBefore(preparation.view, change.path) } : {}
        prepared = prepareEntries(preparation, asked, { ...change, ...from })
        return prepared
      })
      return warned(job, [
        ...layerWarnings(prepared?.from, readerOf(leader.view, caller.principal)),
        ...(await plainSecretsLeft(leader, [{ path: change.path, entries: change.set }])),
      ])
    },
    async remove(kind, name, ifMatchVersion, caller, { force = false } = {}) {
      const asked = jobRequest(context, caller, `${kind}.delete`)
      return submitJob(context, asked, prepareRemoval(context, asked, kind, name, ifMatchVersion, force))
    },
  }
}

/** The deletion of anything that is declared; it is refused while a document refers to it. */
export function prepareRemoval(
  { leader: { registry } }: WritesContext,
  asked: JobRequest,
  kind: string,
  name: string,
  ifVersion?: number,
  force = false,
): (preparation: Preparation) => Prepared {
  const own = registry.applyHooks.find(({ deletions = {} }) => Object.hasOwn(deletions, kind))?.deletions?.[
    kind
  ]
  const prepare = deletionOf(asked, kind, name, ifVersion, force)
  return preparation => {
    refuseUsed(preparation.view, addressNamed(kind, name), registry.kinds, asked.caller.principal)
    return own === undefined ? prepare(preparation) : own(preparation, asked, name, ifVersion)
  }
}

function warned(job: JobView, warnings: readonly string[]): JobView {
  return warnings.length === 0 ? job : { ...job, warnings }
}

/** ConfigSets and plain documents become a version that says so; a group waits for its lock, under no rollout. */
function deletionOf(
  asked: JobRequest,
  kind: string,
  name: string,
  ifVersion: number | undefined,
  force: boolean,
): (preparation: Preparation) => Prepared {
  if (kind === 'configset') return preparation => prepareDeleteSet(preparation, asked, name, ifVersion, force)
  if (kind !== 'group' && kind !== 'policy')
    return preparation => prepareDeleteDocument(preparation, asked, { kind, name }, ifVersion, force)
  const job =
    kind === 'group'
      ? plainJob(asked, 'delete-group', [name], [`group/${name}`])
      : plainJob(asked, 'apply', [], [])
  const guard = kind === 'group' && !force ? { onlyUnused: true } : {}
  const body = { job, [kind]: name, idempotency: idempotencyOf(asked.caller), ...guard }
  return () => ({ input: inputOf(asked.caller, `delete-${kind}`, body) })
}
