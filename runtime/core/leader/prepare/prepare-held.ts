import { carriesJobsAhead } from './delivery/batches.ts'
import type { JobInput } from '../../../../actors/job/context.ts'
import type { GroupContext } from '../../../../actors/group/context.ts'
import { isKonorError, KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { heldChange, heldPaths } from './versions/baseline.ts'
import { type CompiledJob, compileJob, type CompileRequest } from './plan/compile-job.ts'
import { pinnedEntries } from '../committed-values.ts'
import { jobsChanging, mayStillDeliver, pathScopesOf } from '../job-scope.ts'
import type { Delivery } from './delivery/partial-pins.ts'
import { declaredSet } from './versions/documents-to-changes.ts'
import { documentAt } from './versions/edited-set.ts'
import { blockerAt } from './checks/blockers.ts'
import { idempotencyOf, inputOf } from '../input-of.ts'
import { groupNamed, groupsLayering } from '../state-queries.ts'
import { jobOf } from './plan/job-input.ts'
import { prepareApply } from './prepare-apply.ts'
import type { DeclareBody } from '../commands/declare-body.ts'
import type { Preparation, Prepared, JobRequest } from '../preparation.ts'
import { hasCommittedFlag } from '../../../../actors/group/request-flags.ts'
import { waitOf } from '../commands/waits.ts'

/* The two ways to resolve a held path: roll the head out again, or declare the running version as the head. */

/**
 * Advances a group's held pins to their heads and clears agents' quarantines. If the held content is already rolling
 * out, it only clears quarantines. A second rollout would wait for the first and then repeat it after a rollback.
 */
export function prepareRetry(
  preparation: Preparation,
  request: JobRequest,
  group: string,
  flags: Pick<JobInput, 'skipsWait' | 'ignoresRequests'> = {},
): Prepared {
  const found = existingGroup(preparation.view, group)
  const held = heldPaths(preparation.view, found).map(({ path }) => path)
  const isUnderWay = found.holder !== null && held.length === 0
  // During a rollout, retry only the held paths. The candidate may still be rejected and must not be retried.
  const touched = found.holder === null ? found.sets : held
  const changes = new Map(held.map(path => [path, heldChange(preparation, found, path)]))
  const delivery: Delivery = {
    job: { id: request.id, createdSeq: Infinity, ...flags },
    changeOf: path => changes.get(path),
    // The requests of other jobs must still be judged.
    ...(!flags.ignoresRequests && { carries: carriesJobsAhead(preparation.view, changes) }),
  }
  const compiled = isUnderWay
    ? undefined
    : compiledRetry(preparation, {
        retry: group,
        skipsWait: flags.skipsWait,
        delivery,
        caller: request.caller,
      })
  if (compiled === undefined && flags.ignoresRequests) refuseOpenJob(preparation, request, found)
  const scope = { paths: pathScopesOf(changes), layers: [] }
  const job: JobInput = {
    ...jobOf(request, 'retry', compiled, { touched, relayered: [], scope, ...flags }),
    groups: [group],
  }
  const body: DeclareBody = {
    job,
    sets: [],
    groups: [],
    policies: [],
    retry: [group],
    idempotency: idempotencyOf(request.caller),
    action: request.action,
  }
  return { input: inputOf(request.caller, 'declare', body), blobs: compiled?.blobs ?? [] }
}

/** An open job keeps its policy, so the retry would succeed without any effect. */
function refuseOpenJob(preparation: Preparation, { caller }: JobRequest, group: GroupContext): void {
  const { name, candidate } = group
  const open = candidate ?? waitOf(preparation.view, name)
  if (open === undefined || open.ignoresRequests || hasCommittedFlag(group)) return
  // The fold denies and audits a caller without the right.
  if (blockerAt(preparation, caller.principal, `group/${name}`) !== undefined) return
  throw new KonorError(
    'KONOR_ENGINE_NOT_POSSIBLE',
    `cannot ignore the requests of job ${open.job} while it is in progress: run konor rollout abort ${name}, and then retry`,
    { details: { group: name } },
  )
}

function compiledRetry(preparation: Preparation, request: Partial<CompileRequest>): CompiledJob | undefined {
  try {
    return compileJob(preparation, { documents: [], touched: [], removed: [], relayered: [], ...request })
  } catch (thrown) {
    // No path is held, so the retry only clears quarantines.
    if (isKonorError(thrown, 'KONOR_PLAN_NOTHING_HELD')) return undefined
    throw thrown
  }
}

/**
 * Declares the versions that a group runs as the new heads of its held paths. No group's values change. With `seen`,
 * the group must still be at that revision.
 */
export function prepareKeep(
  preparation: Preparation,
  request: JobRequest,
  name: string,
  seen?: number,
): Prepared {
  const { view } = preparation
  const group = existingGroup(view, name)
  // Authorize first, because the errors below describe the group's paths. The fold checks permissions per path.
  const denied = blockerAt(preparation, request.caller.principal, `group/${name}`)
  if (denied !== undefined) throw new KonorError('KONOR_ENGINE_DENIED', denied, { details: { group: name } })
  const found = group.candidate?.revision ?? group.committed?.revision ?? 0
  if (seen !== undefined && seen !== found)
    throw new KonorError(
      'KONOR_ENGINE_VERSION_MOVED',
      `group ${name} is now at revision ${found}, not ${seen}`,
      {
        details: { group: name, expected: seen, found },
      },
    )
  const kept = versionsToKeep(view, group)
  const documents = kept.flatMap(({ path }) => {
    const pin = group.committed?.pins[path]
    return pin ? documentAt(path, declaredSet(preparation, path).labels, pinnedEntries(preparation, pin)) : []
  })
  const pathRequests = kept.map(broughtBack => ({ path: broughtBack.path, broughtBack }))
  return prepareApply(
    preparation,
    { ...request, skipsPolicyIfSame: true, skipsWait: true },
    documents,
    pathRequests,
  )
}

function versionsToKeep(view: StateView, group: GroupContext) {
  const refuse = (why: string): KonorError =>
    new KonorError('KONOR_ENGINE_NOT_POSSIBLE', `cannot keep the running version of ${group.name}: ${why}`, {
      details: { group: group.name },
    })
  if (group.holder !== null) throw refuse(`job ${group.holder} is still rolling out`)
  const held = heldPaths(view, group)
  const kept = held.flatMap(({ path, pinned }) => (pinned === null ? [] : [{ path, version: pinned }]))
  const [first] = held
  if (first === undefined) throw refuse('no path is held')
  if (kept.length === 0)
    throw refuse(`the group runs without ${first.path}. Remove that path from its spec.sets`)
  for (const { path, version } of kept) {
    const digest = group.committed?.pins[path]?.digest
    for (const other of groupsLayering(view, path)) {
      const job = jobsChanging(view, path).find(
        one => one.groups.includes(other.name) && mayStillDeliver(view, one, other.name),
      )?.id
      if (job !== undefined) throw refuse(`job ${job} is still delivering ${path} to ${other.name}`)
      if (other.committed?.pins[path]?.digest !== digest)
        throw refuse(
          `group ${other.name} runs other values of ${path}. To roll version ${version} out to all groups: konor config undo ${path} --to ${version}`,
        )
    }
  }
  return kept
}

function existingGroup(view: StateView, group: string): GroupContext {
  const found = groupNamed(view, group)
  if (found !== undefined) return found
  throw new KonorError('KONOR_ENGINE_NOT_FOUND', `group ${group} not found`, { details: { group } })
}
