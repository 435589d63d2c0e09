import type { Diagnostic, PlanNote } from '../../../actors/domain/engine-plan.ts'
import type { ShownChange } from '../kubernetes/cluster-engine.ts'
import { type Cluster, parseObjects, commandFailure } from '../kubernetes/cluster.ts'
import { changedFields, conflictsOf, type Owner, owns, refuseForeign } from '../kubernetes/compare.ts'
import { addressOf, failure, groupOf, type KubeObject } from '../kubernetes/objects.ts'
import { conflictsText } from '../kubernetes/api-errors.ts'
import { planNote } from '../kubernetes/plan-steps.ts'
import { ApplyProgress } from '../kubernetes/apply-progress.ts'
import {
  type Application,
  failedComparison,
  pinToCommit,
  unfinishedSync,
  whyUnsynced,
} from './application.ts'
import { Argo } from './argo.ts'
import { foreignFieldsOf } from './foreign-fields.ts'
import type { ArgoWork, HealthBasis } from './saved-delivery.ts'

/** A placeholder in dry runs for the commit that does not exist yet. */
const PLACEHOLDER_COMMIT = '0'.repeat(40)
/** How long a plan waits for Argo CD's comparison, unless the offer's timeout is shorter. */
const REFRESH_MS_MAX = 120_000

export interface ArgoPlanning {
  readonly cluster: Cluster
  readonly owner: Owner
  readonly application: KubeObject
  readonly live: Application | undefined
  /** Undefined if the apply will create a commit. */
  readonly commit: string | undefined
  readonly isRepair: boolean
  readonly health: HealthBasis
  readonly timeoutMs: number
  readonly stop: AbortSignal
}

export interface ArgoPlan extends ArgoWork {
  readonly changes: readonly ShownChange[]
  readonly conflicts: readonly Diagnostic[]
  /** Transient conditions that resolve on their own and are not drift. */
  readonly waits: readonly string[]
  readonly notes?: readonly PlanNote[]
  /** The Application, if the plan has read it again. */
  readonly current?: Application
}

export async function planApplication(planning: ArgoPlanning): Promise<ArgoPlan> {
  const { cluster, owner, application, live, commit, isRepair } = planning
  const address = addressOf(application, '')
  if ((await cluster.kindOf(application.kind, groupOf(application))) === undefined)
    throw failure({
      summary: "Argo CD is not installed in the runner's cluster: kind Application of argoproj.io not found",
    })
  refuseForeign(owner, live ? [live] : [])
  const wanted = [pinToCommit(application, commit ?? PLACEHOLDER_COMMIT)]
  const first = await cluster.dryRun(wanted, owner.manager)
  const edits = conflictsOf(owner, first)
  const ran = edits.length > 0 ? await cluster.dryRun(wanted, owner.manager, true) : first
  if (ran.code !== 0) throw commandFailure('kubectl apply', ran, address)
  const plan = { application, isSyncNeeded: true, isForced: false, changes: [], conflicts: [], waits: [] }
  if (live === undefined) {
    const { project, destination } = application.spec ?? {}
    const shown = changedFields({}, { project, destination }, true, '.spec')
    return { ...plan, changes: [{ address, action: 'add', fields: shown }] }
  }
  const [applied] = parseObjects(ran)
  const foreignFields = foreignFieldsOf(applied, wanted[0])
  const fields = changedFields(live.spec, applied?.spec, true, '.spec').filter(
    field => !field.includes(PLACEHOLDER_COMMIT),
  )
  if (edits.length + foreignFields.length > 0) {
    const added = `another field manager set ${foreignFields.map(path => `.${path.join('.')}`).join(', ')}`
    const why = [
      ...(edits.length > 0 ? [conflictsText(edits)] : []),
      ...(foreignFields.length > 0 ? [added] : []),
    ].join('; ')
    return isRepair
      ? {
          ...plan,
          isForced: true,
          foreignFields,
          changes: [{ address, action: 'replace', why: `${why}; only these fields are reverted`, fields }],
        }
      : {
          ...plan,
          changes: [{ address, action: 'change', why, fields }],
          conflicts: [{ address, summary: `conflict: ${why}`, isConflict: true }],
        }
  }
  if (fields.length > 0) return { ...plan, changes: [{ address, action: 'change', fields }] }
  if (commit === undefined) return plan
  const current = unfinishedSync(live, commit) ? live : await refreshApplication(planning, plan)
  const { why, isTransient } = whyUnsynced(current, commit) ?? {}
  if (why !== undefined && (isRepair || isTransient !== true))
    return { ...plan, current, changes: [{ address, action: 'change', why }] }
  return {
    ...plan,
    current,
    isSyncNeeded: false,
    waits: why === undefined ? [] : [`wait for ${address}: ${why}`],
  }
}

/** A stored status can have any age. Without a new comparison, drift is unknown and the plan fails. */
async function refreshApplication(planning: ArgoPlanning, work: ArgoWork): Promise<Application> {
  const { cluster, owner, health, timeoutMs, stop } = planning
  const argo = new Argo(cluster, owner, { ...work, health })
  const live = await argo.awaitRefresh(
    new ApplyProgress(Math.min(timeoutMs, REFRESH_MS_MAX), stop, () => undefined),
  )
  if (live === undefined) throw failure({ address: argo.address, summary: 'it was deleted during the plan' })
  const failed = failedComparison(live)
  if (failed !== undefined) throw failure({ address: argo.address, summary: failed.why })
  return live
}

export function planRemoval({ owner, application, live }: ArgoPlanning): ArgoPlan {
  const why = 'Argo CD also deletes its objects'
  const changes: ShownChange[] =
    live !== undefined && owns(owner, live) ? [{ address: addressOf(live, ''), action: 'destroy', why }] : []
  const warning =
    'left the offer earlier. Argo CD now deletes it, unless it has Delete=false or the resource policy keep.'
  const notes = (live?.status?.resources ?? [])
    .filter(one => changes.length > 0 && one.requiresPruning === true && one.status === 'OutOfSync')
    .map(({ kind, name }) => planNote('warning', `${kind}/${name}`, warning))
  return { application, isSyncNeeded: false, isForced: false, changes, notes, conflicts: [], waits: [] }
}
