import type { JobInput } from '../../../../actors/job/context.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { SEAL_ACTION } from '../../../core/leader/commands/declare-body.ts'
import { declarationOf } from '../../../core/leader/input-of.ts'
import { versionsAt } from '../../../core/leader/job-scope.ts'
import type { PreparedApply } from '../../../core/leader/prepare/prepare-apply.ts'
import { driftWarnings } from './drift-warnings.ts'
import { editWarnings } from './edit-warnings.ts'
import { implausibleJobWarnings } from './implausible-changes.ts'
import { restartWarnings, rollbackRestartWarnings } from './restart-warnings.ts'
import { type DeferredWarnings, returningValueWarnings, type WrittenSet } from './returning-values.ts'
import { entriesDigest } from './reversals.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import { outputsOnlyIn } from '../../../core/leader/output-jobs.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import type { SealingLeader } from '../../../core/leader/leader.ts'
import { withBlobs } from './preview.ts'
import { deploymentEditWarnings } from './deployment-edits.ts'
import { flagStatus } from '../../../core/contract/flag-status.ts'
import type { Entries } from '../../../core/manifest/manifest-document.ts'

/** Returns the warnings that compare a job with `view`, the state before it. */
export function undoWarnings(view: StateView, principal: string, prepared: PreparedApply): DeferredWarnings {
  const { input, from } = prepared
  if (input.route !== 'declare') return () => Promise.resolve([])
  const { job, action } = declarationOf(input)
  const restarts =
    from && job.immediate === 'undo' ? restartWarnings(view, principal, from.compiled.groupPlans) : []
  const drift = driftWarnings(view, principal, from?.compiled.groupPlans ?? [])
  const inputs = from?.keepEdits === true ? deploymentEditWarnings(view, from.orders ?? []) : []
  // A key rotation changes no value. The retry of one job repeats only the values that its caller chose.
  const returning = returningValueWarnings(
    view,
    principal,
    action === SEAL_ACTION || (action === 'job.retry' && job.kind === 'apply')
      ? []
      : writtenSets(view, job, from),
  )
  const implausible = implausibleJobWarnings(view, principal, prepared)
  return async leader => [
    ...(await implausible(leader)),
    ...restarts,
    ...drift,
    ...inputs,
    ...(await editWarnings(leader, principal, from?.merges)),
    ...(await returning(leader)),
    ...(await laterWarnings(leader, principal, from)),
  ]
}

async function laterWarnings(
  leader: SealingLeader,
  principal: string,
  from: PreparedApply['from'],
): Promise<readonly string[]> {
  try {
    return from?.laterWarnings ? await withBlobs(leader, from.laterWarnings, principal) : []
  } catch (thrown) {
    // The change may already be recorded, so a failed check must not fail the response.
    return [`could not validate the merged values: ${(thrown as Error).message}`]
  }
}

/** Returns the warnings about a group's undo. A null `to` means the default target. */
export function rollbackWarnings(
  view: StateView,
  principal: string,
  group: string,
  to: number | null,
): DeferredWarnings {
  const restarts = rollbackRestartWarnings(view, principal, group, to)
  const { committed, candidate, previous, revisions } = groupNamed(view, group) ?? {}
  const fallback = candidate ? committed : previous
  const target = to === null ? fallback : revisions?.find(({ revision }) => revision === to)
  const sets = Object.entries(target?.pins ?? {})
    .map(([path, { digest }]) => ({ path, entries: digest, running: committed?.pins[path]?.digest }))
    .filter(({ entries, running }) => entries !== running)
  const returning = returningValueWarnings(view, principal, sets)
  const drift = driftWarnings(view, principal, target ? [{ group }] : [])
  const reader = readerOf(view, principal)
  const outputs = (target ? outputsOnlyIn(view, (candidate ?? committed)?.pins, target.pins) : []).map(
    path =>
      `this rollback takes the latest outputs of ${reader.may('viewer', path) ? path : 'a deployment'} from ${group}, but does not change the infrastructure. An earlier password or address may no longer work. To deliver the outputs again, run konor rollout retry ${group}`,
  )
  return async leader => [...new Set(outputs), ...restarts, ...drift, ...(await returning(leader))]
}

function writtenSets(view: StateView, job: JobInput, from: PreparedApply['from']): readonly WrittenSet[] {
  if (job.kind === 'retry')
    return job.touched.flatMap(path => {
      const [head] = versionsAt(view, path)
      return head ? { path, entries: entriesDigest(head), group: job.groups[0] } : []
    })
  const edited = new Map(job.edits?.map(({ path, set, remove }) => [path, [...set, ...remove]]))
  // A kill switch is meant to be used again after its undo.
  const isKillSwitch = (value: unknown): boolean =>
    job.immediate === 'urgent' && flagStatus(value).status === 'off'
  const keysOf = (path: string, entries: Entries): ReadonlySet<string> | undefined => {
    const keys = edited.get(path)
    return keys && new Set(keys.filter(key => !isKillSwitch(entries[key])))
  }
  return (from?.declared ?? [])
    .filter(document => document.kind === 'ConfigSet')
    .map(({ path, entries }) => ({
      path,
      entries,
      keys: keysOf(path, entries),
      merge: from?.merges?.get(path),
    }))
}
