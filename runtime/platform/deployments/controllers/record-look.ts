import { type StackContext, type StackEvent, totalOf } from '../../../../actors/stack/context.ts'
import { stackAddress } from '../../../../actors/vocabulary/addresses.ts'
import { diagnosticText } from '../../../../actors/vocabulary/engine-plan.ts'
import { KonorError, isKonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { orderToLookAt } from '../looks.ts'
import type { Blob } from '../../../journal/journal.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { clipText } from '../../../network/links/clip-text.ts'
import type { TaskResult } from '../../../network/links/runner-protocol.ts'
import { planRecord } from './plan-record.ts'
import { factsInput } from './record-progress.ts'

/** Of the reason why a look failed, which the state keeps. */
const WHY_LENGTH_MAX = 500
/** In place of the id of a task, so that the same drift is the same blob every day. */
const LOOK = 'look'

/** What a runner answered, or why there is no answer. */
export type LookResult = TaskResult | string

/**
 * Records what a look at `before` came to, and answers whether it did. Nothing is written of a look that was overtaken,
 * nor of a failure that is known in the same words.
 */
export async function recordLook(leader: Leader, before: StackContext, result: LookResult): Promise<boolean> {
  const { path } = before
  try {
    await leader.submit(({ view }) => {
      const { event, blobs } = factOf(view, before, result)
      const now = contextAt(view, stackAddress(path))
      const isKnown = event.type === 'UNLOOKED' && now?.unlooked?.why === event.why
      if (isKnown || isOvertaken(before, now))
        throw new KonorError('KONOR_ENGINE_VERSION_MOVED', `the drift check of ${path} has no new result`)
      return { input: factsInput({ path, task: null, events: [event] }), blobs }
    })
    return true
  } catch (thrown) {
    if (isKonorError(thrown, 'KONOR_ENGINE_VERSION_MOVED')) return false
    throw thrown
  }
}

/** By an order, or by a diff that has found something else since. */
function isOvertaken(before: StackContext, now: StackContext | undefined): boolean {
  if (now === undefined || orderToLookAt(now) === null) return true
  return (
    now.born !== before.born ||
    now.tasks !== before.tasks ||
    now.seenAtMs !== before.seenAtMs ||
    now.plan?.digest !== before.plan?.digest
  )
}

function factOf(
  view: StateView,
  stack: StackContext,
  result: LookResult,
): { event: StackEvent; blobs: readonly Blob[] } {
  if (typeof result === 'string' || result.is !== 'planned')
    return { event: { type: 'UNLOOKED', why: clipText(whyNot(result), WHY_LENGTH_MAX) }, blobs: [] }
  if (totalOf(result.counts) === 0) return { event: { type: 'LOOKED', plan: null, for: 'watch' }, blobs: [] }
  const { plan, blob } = planRecord(view, stack, LOOK, result)
  return { event: { type: 'LOOKED', plan, for: 'watch' }, blobs: [blob] }
}

function whyNot(result: LookResult): string {
  if (typeof result === 'string') return result
  const said = result.is === 'failed' ? result.diagnostics.map(diagnosticText).join('; ') : ''
  return said || 'the runner did not return a plan'
}
