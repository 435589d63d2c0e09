import { addressNamed } from '../../../actors/vocabulary/address.ts'
import type { Preparation, Prepared } from '../../engine/leader.ts'
import type { JobView } from '../../control/views.ts'
import { idempotencyOf, inputOf } from '../../engine/input-of.ts'
import {
  plainJob,
  type JobRequest,
  prepareApply,
  prepareDeleteDocument,
  prepareDeleteSet,
  prepareEntries,
} from '../../engine/prepare-apply.ts'
import { ROLLBACK_ACTION } from '../../engine/routes/declare-body.ts'
import { likelyMistakes } from '../../governance/likely-mistakes.ts'
import { parseManifests, type ReadManifests } from '../../manifest/parse-manifests.ts'
import { refuseUndeclaredChecks } from '../../checks/named-checks.ts'
import { verifyDocuments } from '../../prover/verify-documents.ts'
import { plainSecretsLeft } from './plain-secrets.ts'
import type { ControlWrites } from '../../control/writes.ts'
import { type CheckSources, dryRunWrites } from './dry-run.ts'
import { breathe, policiesAmong, policyWarnings, refuseRefuted } from './refuse-refuted.ts'
import { refuseUnfit } from './refuse-unfit.ts'
import { refuseUsed } from './refuse-used.ts'
import { rulesChanged, valuesThatBreak } from './values-that-break.ts'
import { versionBefore } from './version-before.ts'
import { jobRequest, submitJob, type WritesContext } from './writes-context.ts'

type DeclarationWrites = Pick<
  ControlWrites,
  'apply' | 'checkPolicies' | 'dryRun' | 'preview' | 'changeEntries' | 'remove'
>

/** What declares: manifests, single keys, deletions; and the previews of them. */
export function declarationWrites(context: WritesContext): DeclarationWrites {
  const { leader, kinds } = context
  const documentsOf: ReadManifests =
    context.readManifests ?? (async sources => parseManifests(sources, kinds))
  const checked: CheckSources = async (sources, { scopes }) => {
    const documents = await documentsOf(sources)
    // The fold refuses a caller that may write nothing: no policy is played through for them before.
    if (!scopes.includes('admin')) return documents
    refuseUndeclaredChecks(leader.view, documents)
    return refuseRefuted(documents)
  }
  return {
    ...dryRunWrites(context, checked),
    async apply(sources, options, caller) {
      const documents = await checked(sources, caller)
      const asked = jobRequest(context, caller, 'apply', options)
      const rules = rulesChanged(leader.view, documents)
      const job = await submitJob(context, asked, preparation => prepareApply(preparation, asked, documents))
      const broken = await valuesThatBreak(context, caller.principal, documents, rules)
      const mistakes = [...likelyMistakes(leader.view, documents), ...policyWarnings(leader.view, documents)]
      const sets = documents.filter(document => document.kind === 'ConfigSet')
      return warned(job, [...mistakes, ...broken, ...(await plainSecretsLeft(leader, sets))])
    },
    checkPolicies: async sources => verifyDocuments(policiesAmong(await documentsOf(sources)), breathe),
    async changeEntries(change, caller) {
      refuseUnfit(change.set)
      const { supersede = false, isRollback } = change
      const action = isRollback === true ? ROLLBACK_ACTION : 'config.change'
      const asked = jobRequest(context, caller, action, { supersede })
      const job = await submitJob(context, asked, preparation => {
        const isUndo = isRollback === true && change.from === undefined
        const from = isUndo ? { from: versionBefore(preparation.view, change.path) } : {}
        return prepareEntries(preparation, asked, { ...change, ...from })
      })
      return warned(job, await plainSecretsLeft(leader, [{ path: change.path, entries: change.set }]))
    },
    async remove(kind, name, ifMatchVersion, caller, { force = false } = {}) {
      const asked = jobRequest(context, caller, `${kind}.delete`)
      const prepare = deletionOf(asked, kind, name, ifMatchVersion, force)
      return submitJob(context, asked, preparation => {
        refuseUsed(preparation.view, addressNamed(kind, name), kinds)
        return prepare(preparation)
      })
    },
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
