import type { Caller } from '../../control/caller.ts'
import { idempotencyOf } from '../../engine/input-of.ts'

/** Answers that are kept: a request comes again within seconds. */
const KEPT_MAX = 100

/** Does what it is given, or answers what came of it when the same request came before. */
export type Once = <Answer>(caller: Caller, act: () => Promise<Answer>) => Promise<Answer>

/**
 * Does an action once for each idempotency key, where more than the journal changes and the journal cannot tell of a
 * repetition. The answers are in memory: another leader does not know them. An action that failed may be tried again.
 */
export function createOnce(): Once {
  const kept = new Map<string, Promise<unknown>>()
  return <Answer>(caller: Caller, act: () => Promise<Answer>): Promise<Answer> => {
    const idempotency = idempotencyOf(caller)
    if (idempotency === null) return act()
    const request = `${idempotency.key} ${idempotency.digest}`
    const before = kept.get(request) as Promise<Answer> | undefined
    if (before !== undefined) return before
    const answer = act()
    kept.set(request, answer)
    answer.catch(() => kept.delete(request))
    const [oldest] = kept.keys()
    if (kept.size > KEPT_MAX && oldest !== undefined) kept.delete(oldest)
    return answer
  }
}
