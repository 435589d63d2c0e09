import type { JobContext } from '../../actors/job/context.ts'
import { jobAddress } from '../../actors/vocabulary/addresses.ts'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { isKonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { contextOf } from '../kernel/actor-record.ts'
import type { ManifestDocument } from '../manifest/manifest-document.ts'
import { compileJob, type CompiledJob, sharedOutcomes, type Wish } from './compile-job.ts'
import { changeOf, declaredSet } from './documents-to-changes.ts'
import type { Preparation } from './leader.ts'
import { packPlan } from './routes/packed-plan.ts'
import { standingEntries } from './standing-set.ts'
import type { StepExecutor } from './step-runner.ts'

/**
 * Compiles a job that had to wait for its locks, from the state as it is when the result is folded: the heads
 * may have moved on meanwhile, and then it takes them along.
 */
export const compileStep: StepExecutor = {
  class: 'pure',
  perform: effect =>
    Promise.resolve(preparation => {
      const { job: id } = effect.data as { readonly job: string }
      const record = preparation.view.get(jobAddress(id))
      if (record === undefined)
        return {
          event: { type: 'COMPILE_FAILED', code: 'KONOR_ENGINE_NOT_FOUND', message: 'the job is gone' },
        }
      const job = contextOf(record)
      const again = setsMadeAnew(preparation, job)
      const wish = {
        documents: again.map(({ document }) => document),
        touched: job.touched,
        removed: [],
        relayered: job.relayered,
        planned: job.documents,
        only: job.groups,
      }
      const [group] = job.groups
      const { plan, blobs } =
        job.kind === 'retry' && group !== undefined
          ? retried(preparation, wish, group)
          : compileJob(preparation, wish)
      const shared = sharedOutcomes(preparation.view, plan, job)
      return {
        event: {
          type: 'COMPILED',
          plan: packPlan(plan) as unknown as CborValue,
          shared: shared as unknown as CborValue,
          ...(again.length === 0 ? {} : { redeclared: again.map(({ redeclared }) => redeclared) as never }),
        },
        blobs: [...blobs, ...again.flatMap(one => one.blobs)],
      }
    }),
  failed: (_, cause) => ({
    type: 'COMPILE_FAILED',
    code: isKonorError(cause) ? cause.code : 'KONOR_KERNEL_INPUT_FAULTED',
    message: cause instanceof Error ? cause.message : String(cause),
  }),
}

/** What a retry waited for may have brought all that was held: then nothing is left to do. */
function retried(preparation: Preparation, wish: Wish, group: string): CompiledJob {
  try {
    return compileJob(preparation, { ...wish, retry: group })
  } catch (thrown) {
    if (!isKonorError(thrown, 'KONOR_PLAN_NOTHING_HELD')) throw thrown
    return compileJob(preparation, { documents: [], touched: [], removed: [], relayered: [] })
  }
}

/**
 * Edits that waited behind a change which was taken back since: they were declared on top of it, and are made anew from
 * what the groups run now.
 */
function setsMadeAnew(preparation: Preparation, { edits = [], groups }: JobContext) {
  return edits.flatMap(({ path }) => {
    const entries = standingEntries(preparation, path, groups)
    const head = declaredSet(preparation, path)
    if (entries === undefined) return []
    const changed = changeOf(path, head, entries, head.labels)
    if (changed === undefined || changed.change.declare === null) return []
    const origin = { file: 'request', line: 1 }
    const document: ManifestDocument = { kind: 'ConfigSet', path, labels: head.labels, entries, origin }
    return [{ document, redeclared: { path, declare: changed.change.declare }, blobs: changed.blobs }]
  })
}
