import { type ErrorDetail, isKonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { Violation } from '../../../core/contract/platform-views.ts'
import { personOf } from '../../../core/governance/person.ts'
import type { PlainDocument } from '../../../core/manifest/manifest-document.ts'
import { refuseUnfitValues } from '../../offers/form-values.ts'
import { orderOf } from '../orders.ts'
import { allowedNeed, refuseCycle } from '../references.ts'
import type { PlacedOrder } from '../../../core/leader/commands/declare-body.ts'
import { quotasExceeded } from '../quotas.ts'
import { denialsOf, denialText } from '../../rules/rules.ts'
import { checkOrder } from '../../access-rules.ts'
import type { Preparation } from '../../../core/leader/preparation.ts'

/** Runs each check of an apply and collects all violations. A real apply stops at the first one. */
export function violationsOf(
  preparation: Preparation,
  request: { readonly job: string; readonly by: string },
  documents: readonly PlainDocument[],
): { readonly violations: readonly Violation[]; readonly orders: readonly PlacedOrder[] } {
  const { view } = preparation
  const { by } = request
  const violations: Violation[] = []
  const attempt = <Result>(about: Omit<Violation, 'message'>, check: () => Result): Result[] => {
    try {
      return [check()]
    } catch (thrown) {
      violations.push(...violationsIn(thrown, about))
      return []
    }
  }
  const orders = documents.flatMap(document => {
    const path = document.name
    return attempt({ check: 'order', path }, () =>
      orderOf(
        preparation,
        request,
        document,
        documents,
        (...form) => void attempt({ check: 'form', path }, () => refuseUnfitValues(...form)),
      ),
    )
  })
  const pendingOrders = new Map(orders.map(({ path, order }) => [path, order]))
  // A reference to an operation that failed to parse is not a violation of its own.
  const unread = new Set(documents.map(({ name }) => name).filter(path => !pendingOrders.has(path)))
  const person = personOf(view, by)
  // Only allowed references count. A cycle through a forbidden one would reveal the references of a hidden deployment.
  const linked = new Map(pendingOrders)
  for (const placed of orders) {
    const { path, order } = placed
    const needs = (order.needs ?? [])
      .filter(need => !unread.has(need.path))
      .flatMap(need =>
        attempt({ check: 'reference', path }, () =>
          allowedNeed(view, by, path, need, pendingOrders.get(need.path)),
        ),
      )
    linked.set(path, { ...order, needs })
    const refusal = checkOrder(view, person, placed)
    if (refusal !== undefined) violations.push({ check: 'rights', path, message: refusal.message })
    for (const denial of denialsOf(preparation, placed, undefined))
      violations.push({ check: 'rule', path, message: denialText(denial) })
  }
  attempt({ check: 'cycle' }, () => refuseCycle(view, by, linked))
  for (const { message, details } of quotasExceeded(view, by, { orders }))
    violations.push({ check: 'quota', path: details.namespace, message })
  return { violations, orders }
}

/** Converts a rejection into one violation per location that it names. Rethrows any other error. */
export function violationsIn(thrown: unknown, about: Omit<Violation, 'message'>): readonly Violation[] {
  if (!isKonorError(thrown) || thrown.spec.retryable) throw thrown
  const check = thrown.code === 'KONOR_ENGINE_DENIED' ? 'rights' : about.check
  const places: readonly ErrorDetail[] =
    thrown.errors.length > 0 ? thrown.errors : [{ message: thrown.message }]
  return places.map(({ message, pointer }) => ({ ...about, check, message, ...(pointer && { pointer }) }))
}
