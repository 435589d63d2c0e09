import { type WritesContext, jobRequest, submitJob, dryRunJob } from './writes-context.ts'
import type {
  RequestWrites,
  PromotionWrites,
  Promotion,
  ComparedSide,
} from '../../../core/contract/writes.ts'
import { collectEvidence } from './promotion-evidence.ts'
import { withWarnings } from './warnings.ts'
import { PROMOTE_ACTION } from '../../../core/leader/commands/declare-body.ts'
import { implausibleJobWarnings } from './implausible-changes.ts'
import { layerWarnings } from './layer-warnings.ts'
import type { Preparation, JobRequest } from '../../../core/leader/preparation.ts'
import {
  type PreparedApply,
  prepareApply,
  prepareEntries,
} from '../../../core/leader/prepare/prepare-apply.ts'
import { type PromotionPlan, planPromotion } from '../../../core/leader/prepare/plan-promotion.ts'
import { KonorError, isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { idempotencyOf } from '../../../core/leader/input-of.ts'
import { receiptOf } from '../../../core/leader/commands/idempotency.ts'
import { contextOf } from '../../../core/kernel/actor-record.ts'
import { keysText, valueIn } from '../../../core/leader/committed-values.ts'
import { auditReveal } from './seal-writes.ts'
import type { ComparedValue, ComparedKey, PromotionView } from '../../../core/contract/promotion-views.ts'
import { Seals } from '../../../lib/sealing/seals.ts'
import { sameValue } from '../../../core/planner/resolve-bundle.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import { returningValueWarnings } from './returning-values.ts'
import { withProtection } from '../protection/preview-protection.ts'

const TITLE_LENGTH_MAX = 200

type PreparedPromotion = PreparedApply & { readonly plan: PromotionPlan }

type Cell = Omit<ComparedValue, 'match'> & { readonly layers: readonly string[] }

/** Compares environments, and copies committed values from one to another. */
export function promotionWrites(
  context: WritesContext,
  { createRequest }: Pick<RequestWrites, 'createRequest'>,
): PromotionWrites {
  const { leader, clock } = context
  return {
    compare: async sides => compareSides(leader.seals, sides),
    async previewPromotion(promotion, caller) {
      const prepared = await dryRunPromotion(context, promotion, caller)
      const { plan, from, needsRequest } = prepared
      const implausible = await implausibleJobWarnings(leader.view, caller.principal, prepared)(leader)
      const { evidence, warnings: ofEvidence } = await collectEvidence(context, caller.principal, plan)
      const { changes, unchanged, digest } = plan
      const { path, set, remove } = plan.change
      const written = { path, entries: set, keys: new Set([...Object.keys(set), ...remove]) }
      const returning = await returningValueWarnings(leader.view, caller.principal, [written])(leader)
      const warnings = [...implausible, ...returning, ...plan.warnings, ...ofEvidence]
      const preview: PromotionView = {
        to: promotion.to,
        changes,
        unchanged,
        needsRequest,
        evidence,
        digest,
        ...(warnings.length > 0 && { warnings }),
      }
      const reading = { view: leader.view, principal: caller.principal, wallMs: clock.wallMs() }
      return from ? withProtection(preview, from, reading) : preview
    },
    async promote(promotion, caller) {
      // A retry gets the first result, even though the target or the approval rules have changed since.
      const earlier = earlierResult(leader.view, caller)
      if (earlier !== undefined && 'request' in earlier)
        return { request: await createRequest({ changes: [], sources: [] }, caller) }
      const { plan, needsRequest } =
        earlier === undefined ? await dryRunPromotion(context, promotion, caller) : {}
      // The caller may be able to read a secret at the target, so the audit log treats the copy as a reveal.
      if (plan !== undefined) await auditReveal(context, caller, promotion.from, plan.values)
      const { evidence, warnings: ofEvidence = [] } =
        plan === undefined ? {} : await collectEvidence(context, caller.principal, plan)
      if (plan !== undefined && evidence !== undefined && needsRequest === true) {
        const title = titleOf(plan, caller)
        const request = await createRequest(
          { title, changes: [plan.change], sources: [], evidence, allowJump: promotion.allowJump },
          caller,
        )
        return { request: withWarnings(request, [...plan.warnings, ...ofEvidence]) }
      }
      const submission = jobRequest(context, caller, PROMOTE_ACTION)
      let warnings: readonly string[] = []
      const job = await submitJob(context, submission, preparation => {
        const prepared = preparePromotion(preparation, submission, promotion)
        warnings = [...prepared.plan.warnings, ...ofEvidence]
        return prepared
      })
      return { job: withWarnings(job, warnings) }
    },
  }
}

function preparePromotion(
  preparation: Preparation,
  submission: JobRequest,
  promotion: Promotion,
): PreparedPromotion {
  const plan = planPromotion(preparation, submission.caller.principal, promotion)
  if (promotion.digest !== undefined && promotion.digest !== plan.digest)
    throw new KonorError(
      'KONOR_ENGINE_PLAN_MOVED',
      `the values of ${promotion.from} or ${promotion.to} changed after the preview`,
      {
        details: { expected: promotion.digest, found: plan.digest },
      },
    )
  const request = { ...submission, options: { allowJump: promotion.allowJump }, promotedFrom: plan.origin }
  // Even an empty edit would replace a head that was rolled back.
  const prepared =
    plan.changes.length === 0
      ? prepareApply(preparation, request, [])
      : prepareEntries(preparation, request, plan.change)
  const ofLayers = layerWarnings(prepared.from, preparation, submission.caller.principal)
  return { ...prepared, plan: { ...plan, warnings: [...plan.warnings, ...ofLayers] } }
}

/** Folds the promotion as a job without recording it. The fold decides whether it needs approvals. */
async function dryRunPromotion(
  context: WritesContext,
  promotion: Promotion,
  { principal, scopes }: Caller,
): Promise<PreparedPromotion & { readonly needsRequest: boolean }> {
  const submission = jobRequest(context, { principal, scopes }, PROMOTE_ACTION)
  let prepared: PreparedPromotion | undefined
  try {
    const made = await dryRunJob(context, submission, preparation => {
      prepared = preparePromotion(preparation, submission, promotion)
      return prepared
    })
    return { ...made, needsRequest: false }
  } catch (thrown) {
    if (prepared === undefined || !isKonorError(thrown, 'KONOR_REQUEST_NEEDED')) throw thrown
    return { ...prepared, needsRequest: true }
  }
}

function earlierResult(view: StateView, caller: Caller): object | undefined {
  const idempotency = idempotencyOf(caller)
  const receipt = idempotency === null ? undefined : receiptOf(view, caller.principal, idempotency.key)
  return receipt && contextOf(receipt).answer
}

function titleOf({ changes, origin, change }: PromotionPlan, { message }: Caller): string {
  const keys = keysText(changes.map(({ key }) => key))
  const [line = ''] = (message ?? `Promote ${keys} from ${origin.path} to ${change.path}`).split('\n')
  return line.slice(0, TITLE_LENGTH_MAX).toWellFormed()
}

/** Returns one row per key, sorted. Sealed values are compared by their plaintext, which stays in central. */
function compareSides(seals: Seals, sides: readonly ComparedSide[]): readonly ComparedKey[] {
  const keys = [...new Set(sides.flatMap(({ entries }) => Object.keys(entries)))].sort()
  return keys.map(key => {
    const cells = sides.map(({ entries, from, mergedFrom }): Cell | null => {
      const value = valueIn(entries, key)
      const path = typeof from === 'string' ? from : (from[key] ?? '')
      return value === undefined ? null : { value, from: path, layers: mergedFrom ?? [path] }
    })
    const values = cells.map(
      cell =>
        cell && {
          value: cell.value,
          from: cell.from,
          match: cells.findIndex(other => other !== null && isSame(seals, key, cell, other)),
        },
    )
    return { key, differs: values.some(one => one?.match !== 0), values }
  })
}

/** A sealed value never equals a plain one, because that result would reveal it. */
function isSame(seals: Seals, key: string, one: Cell, other: Cell): boolean {
  if (sameValue(one.value, other.value)) return true
  if (!isSealed(one.value) || !isSealed(other.value)) return false
  const open = ({ value, layers }: Cell) => seals.openLayered(layers, key, value)
  return sameValue(open(one), open(other))
}
