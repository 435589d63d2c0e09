// Builds the input from which the fold starts a job.

import type { JobInput, JobKind } from '../../../../../actors/job/context.ts'
import { traceIdOf } from '../../../../../actors/domain/trace-id.ts'
import type { CompiledJob } from './compile-job.ts'
import { lockOf } from '../../../../../actors/job/locks.ts'
import { type DeclareBody, packPlan } from '../../commands/declare-body.ts'
import type { Prepared, JobRequest } from '../../preparation.ts'
import { declareInput } from '../../input-of.ts'

/** Returns the input of a job that needs no plan. */
export function plainJob(
  request: JobRequest,
  kind: JobKind,
  groups: readonly string[],
  locks: readonly string[],
): JobInput {
  return { ...jobOf(request, kind, undefined, { touched: [], relayered: [] }), groups, locks }
}

export function jobOf(
  { id, caller, options }: JobRequest,
  kind: JobKind,
  compiled: CompiledJob | undefined,
  fields: Pick<JobInput, 'touched' | 'relayered'> & Partial<JobInput>,
): JobInput {
  const plan = compiled?.compiled.plan
  const groups = [...(plan?.groups ?? []).map(({ group }) => group), ...(plan?.unchanged ?? [])].sort()
  // An immediate job would interrupt the holder of an unchanged group for nothing.
  const unlocked = new Set([
    ...(compiled?.plan.order ?? []).map(({ group }) => group),
    ...(fields.immediate === undefined ? [] : (plan?.unchanged ?? [])),
  ])
  return {
    id,
    kind,
    by: caller.principal,
    trace: traceIdOf(caller.traceparent) ?? null,
    ...(caller.message === undefined ? {} : { message: caller.message }),
    ...fields,
    groups,
    // The caller may have named the plan without `ignoreRequests`, which has another digest.
    planDigest:
      fields.immediate === undefined && options.planDigest ? (plan?.digest ?? options.planDigest) : null,
    onFailure: fields.onFailure ?? options.onFailure ?? 'keep',
    locks: groups.filter(group => !unlocked.has(group)).map(lockOf),
    plan: compiled === undefined ? null : packPlan(compiled.plan),
    restore: null,
  }
}

/** Builds a change that the fold denies and audits. It reads no state, so it cannot leak any. */
export function prepareDenied(
  request: JobRequest,
  denied: Partial<Pick<DeclareBody, 'sets' | 'references'>>,
): Prepared {
  return { input: declareInput(request, { job: plainJob(request, 'apply', [], []), ...denied }) }
}
