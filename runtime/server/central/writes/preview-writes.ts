import { isKonorError, KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import type { ApplyOptions, ControlWrites, ManifestPreview } from '../../../core/contract/writes.ts'
import type { DiffView, DryRunView } from '../../../core/contract/views.ts'
import type { SealingLeader } from '../../../core/leader/leader.ts'
import { type PreparedApply, prepareApply } from '../../../core/leader/prepare/prepare-apply.ts'
import { viewDenied, readerOf } from '../../../core/governance/reader.ts'
import type { ManifestDocument, ManifestSource } from '../../../core/manifest/manifest-document.ts'
import { findMap } from '../../../lib/collections/find-map.ts'
import { layerWarnings } from './layer-warnings.ts'
import { jobDiffOf, previewOf, withBlobs } from './preview.ts'
import { refuseUnreadable } from './refusals.ts'
import { policyWarnings } from './refuse-refuted.ts'
import { rulesChanged, existingValueWarnings, withPlainSecrets, moduleWarnings } from './warnings.ts'
import { dryRunJob, jobRequest, type WritesContext } from './writes-context.ts'
import type { JobRequest, Preparation } from '../../../core/leader/preparation.ts'
import { declarationOf, inputOf } from '../../../core/leader/input-of.ts'
import { directDeclaration } from '../../../core/leader/prepare/review/route-apply.ts'
import { continuingJobWarnings, requestObstacle } from './pipeline-content.ts'
import { continuedRedelivery, type PipelineApply } from './earlier-requests.ts'
import { proposalFor } from './pipeline-requests.ts'
import { undoWarnings } from './undo-warnings.ts'
import { previewWaves } from '../../../core/leader/prepare/delivery/preview-waves.ts'
import { withProtection } from '../protection/preview-protection.ts'
import { replacedJobWarnings, stoppedJobs, stoppedJobWarnings, supersededJobs } from './stopped-jobs.ts'

/** Parses manifests and runs the checks that an apply by this caller runs before preparation. */
export type CheckSources = (
  sources: readonly ManifestSource[],
  caller: Pick<Caller, 'scopes'>,
) => Promise<readonly ManifestDocument[]>

type Previewed = PreparedApply & {
  readonly preview: DryRunView | undefined
  readonly apply: PipelineApply
  readonly needsRequest: boolean
  readonly obstacle?: KonorError | undefined
}

interface Preparing {
  readonly submission: JobRequest
  readonly prepare: (preparation: Preparation) => Previewed
}

const NEEDS_REQUEST =
  'this change needs a change request. To submit one, run konor apply --request with the same flags'

/** A preview prepares an apply as its caller, and records no change. */
export function previewWrites(
  context: WritesContext,
  check: CheckSources,
): Pick<ControlWrites, 'dryRun' | 'preview'> {
  const { leader } = context
  const preparing = (
    sources: readonly ManifestSource[],
    documents: readonly ManifestDocument[],
    caller: Caller,
    options: ApplyOptions,
  ): Preparing => {
    const submission = jobRequest(context, previewingCaller(caller), 'apply', options)
    const prepare = (preparation: Preparation): Previewed => {
      const given = { submission, sources, documents }
      const apply = options.request === true ? (continuedRedelivery(preparation, given) ?? given) : given
      const prepared = prepareApply(preparation, apply.submission, documents)
      const body = declarationOf(prepared.input)
      const direct = options.request === true ? directDeclaration(preparation, prepared) : body
      return {
        ...prepared,
        input: inputOf(submission.caller, 'declare', direct ?? body),
        apply,
        needsRequest: direct === undefined,
        preview: prepared.from && previewOf(preparation, documents, prepared.from),
      }
    }
    return { submission, prepare }
  }
  // The input is also folded, so a dry run fails wherever the apply would fail, with the same message.
  const asWriter = async (
    { submission, prepare }: Preparing,
    onRequest: () => void = () => {},
  ): Promise<Previewed> => {
    const { made } = await dryRunJob(context, submission, preparation => {
      const previewed = prepare(preparation)
      if (!previewed.needsRequest) return { ...previewed, made: previewed }
      onRequest()
      const { blobs = [], ...step } = proposalFor(leader.registry, preparation, previewed.apply, previewed)
      return { input: inputOf(submission.caller, 'propose', step), blobs, made: previewed }
    })
    return made
  }
  return {
    async dryRun(sources, options, caller) {
      const documents = await check(sources, caller)
      const made = await asWriter(preparing(sources, documents, caller, options))
      return completePreview(context, caller, documents, made)
    },
    async preview(sources, caller, given = {}): Promise<ManifestPreview> {
      const documents = await check(sources, { scopes: ['admin'] })
      const steps = preparing(sources, documents, caller, { request: true, ...given })
      const asReader = (): Promise<Previewed> =>
        readOnlyPreview(leader, caller.principal, documents, preparation => {
          const made = steps.prepare(preparation)
          if (!made.needsRequest) return made
          const body = declarationOf(made.input)
          return {
            ...made,
            obstacle: requestObstacle(preparation.view, leader.registry.foldHooks, sources, body),
          }
        })
      const made = caller.scopes.includes('admin')
        ? await despiteObstacle(onRequest => asWriter(steps, onRequest), asReader)
        : await asReader()
      const view = await completePreview(context, caller, documents, made)
      return made.obstacle ? { ...view, obstacle: made.obstacle } : view
    },
  }
}

/**
 * If the change request fails, the caller still gets what a read-only key of its teams would see. The fold has not
 * authorized that caller, so `asReader` checks its read access.
 *
 * @param asWriter calls its argument when it finds that the files need a request.
 */
async function despiteObstacle(
  asWriter: (onRequest: () => void) => Promise<Previewed>,
  asReader: () => Promise<Previewed>,
): Promise<Previewed> {
  let needsRequest = false
  try {
    return await asWriter(() => (needsRequest = true))
  } catch (obstacle) {
    if (!needsRequest || !isKonorError(obstacle)) throw obstacle
    // A denial and a fault of central are no verdict on the files.
    if (obstacle.spec.status === 403 || obstacle.spec.status >= 500) throw obstacle
    const made = await asReader().catch((thrown: unknown) => {
      throw isKonorError(thrown) ? obstacle : thrown
    })
    return { ...made, obstacle }
  }
}

/** Omits the idempotency key, because the real write may follow with that key. An urgent preview needs no message. */
export function previewingCaller({ principal, scopes }: Caller): Caller {
  return { principal, scopes, message: 'preview' }
}

/** Returns the diff of a job that has no manifests. Throws what the job would throw. */
export async function previewJob<Made extends PreparedApply>(
  context: WritesContext,
  submission: JobRequest,
  prepare: (preparation: Preparation) => Made,
  warningsOf: (made: Made) => readonly string[] = () => [],
): Promise<DiffView> {
  const made = await dryRunJob(context, submission, preparation => {
    const prepared = prepare(preparation)
    const stopped = [
      ...stoppedJobs(preparation.view, prepared),
      ...supersededJobs(preparation.view, prepared),
    ]
    return { ...prepared, diff: prepared.from && jobDiffOf(preparation, prepared.from, stopped) }
  })
  if (made.diff === undefined) throw viewDenied('some of the affected resources')
  const warnings = [
    ...stoppedJobWarnings(context.leader.view, submission.caller.principal, made),
    ...replacedJobWarnings(context.leader.view, submission.caller.principal, made),
    ...(await undoWarnings(context.leader.view, submission.caller.principal, made)(context.leader)),
    ...warningsOf(made),
    ...layerWarnings(made.from, context.leader, submission.caller.principal),
  ]
  const diff = { ...made.diff, ...(warnings.length > 0 && { warnings }) }
  // An undo and an urgent change skip the policy's checks, so its findings would only distract.
  const isImmediate = submission.undoes !== undefined || submission.options.urgent === true
  return withPlainSecrets(isImmediate ? diff : assessed(context, submission.caller.principal, diff, made))
}

/** The fold denies every input from a read-only key, so this checks read access instead. */
async function readOnlyPreview(
  leader: SealingLeader,
  principal: string,
  documents: readonly ManifestDocument[],
  prepare: (preparation: Preparation) => Previewed,
): Promise<Previewed> {
  const compute = (preparation: Preparation): Previewed => {
    refuseUnreadable(preparation.view, principal, documents)
    const made = prepare(preparation)
    const body = declarationOf(made.input)
    const refusal = findMap(leader.registry.foldHooks, hook =>
      hook.admit?.(preparation.view, principal, body),
    )
    if (refusal === undefined) return made
    throw new KonorError(refusal.code, refusal.message, { details: refusal.details ?? {} })
  }
  const made = await withBlobs(leader, compute, principal)
  // A rejection by the fold may reveal any part of the state, so only a key that reads everything gets one.
  if (readerOf(leader.view, principal).seesAll)
    await leader.dryRun(() => ({ ...made, input: { ...made.input, by: 'system', scopes: ['admin'] } }))
  return made
}

async function completePreview(
  context: WritesContext,
  caller: Caller,
  documents: readonly ManifestDocument[],
  made: Previewed,
): Promise<DryRunView> {
  const view = await withWarnings(context, caller, documents, made)
  const apply = { documents, orders: made.from?.orders ?? [] }
  const waves = previewWaves(context.leader.view, caller.principal, made.from?.compiled.groupPlans ?? [])
  let diff = waves.length === 0 ? view.diff : { ...view.diff, waves }
  // A module may run an engine, which needs files that the fold has accepted.
  for (const module of made.obstacle ? [] : context.modules)
    diff = (await module.extendDiff?.(context, caller, diff, apply)) ?? diff
  return { ...view, diff: await withPlainSecrets(assessed(context, caller.principal, diff, made)) }
}

function assessed(
  { leader, clock }: WritesContext,
  principal: string,
  diff: DiffView,
  { from }: PreparedApply,
): DiffView {
  return from ? withProtection(diff, from, { view: leader.view, principal, wallMs: clock.wallMs() }) : diff
}

async function withWarnings(
  context: WritesContext,
  caller: Caller,
  documents: readonly ManifestDocument[],
  made: Previewed,
): Promise<DryRunView> {
  const { preview, from } = made
  if (preview === undefined) throw viewDenied('some of the affected resources')
  const { view } = context.leader
  const { principal } = caller
  const warnings = [
    ...(made.needsRequest && made.obstacle === undefined
      ? [NEEDS_REQUEST, ...continuingJobWarnings(view, declarationOf(made.input).job)]
      : [...stoppedJobWarnings(view, principal, made), ...replacedJobWarnings(view, principal, made)]),
    ...(await undoWarnings(view, principal, made)(context.leader)),
    ...(preview.diff.warnings ?? []),
    ...(await existingValueWarnings(context, caller, from, rulesChanged(view, documents))),
    ...layerWarnings(from, context.leader, principal),
    ...policyWarnings(view, documents),
    ...moduleWarnings(context.leader, principal, documents),
  ]
  return warnings.length === 0 ? preview : { ...preview, diff: { ...preview.diff, warnings } }
}
