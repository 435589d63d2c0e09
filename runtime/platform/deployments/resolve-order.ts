import type { Need, Order, Resolution, SealedOutput, StackContext } from '../../../actors/stack/context.ts'
import { stackAddress } from '../../../actors/vocabulary/addresses.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { digestOf } from '../../../actors/vocabulary/canonical/digest.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { contextAt } from '../../core/kernel/actor-record.ts'
import {
  isReference,
  OUTPUT_KEY,
  referenceTo,
  valueAt,
  withNeeds,
} from '../../core/manifest/output-references.ts'
import type { Entries } from '../../core/manifest/manifest-document.ts'
import { isSealed, SEALED_KEY, type SealedValue } from '../../lib/sealing/sealed-value.ts'
import { givenNow, isOutdated } from './dependencies.ts'
import { declaredSet } from '../../core/leader/documents-to-changes.ts'
import { acceptedValues, refuseUnfitValues } from '../offers/form-values.ts'
import type { Preparation } from '../../core/leader/leader.ts'
import { type OfferContent, offerIn } from './orders.ts'
import { noSuchOutput } from './references.ts'

/** Of the values of an order with the outputs in them, as JSON. Its stack keeps several orders in the state. */
const RESOLVED_LENGTH_MAX = 64 * 1024

/**
 * An order's values with the outputs that it refers to. A sealed output stays a reference: it is opened only on its way
 * to the runner. Throws what makes the order fail.
 */
export function resolveOrder(
  preparation: Preparation,
  path: string,
  order: Order,
  offer?: OfferContent,
): Resolution {
  const { needs = [], engine, module } = order
  const found = (need: Need): CborValue => {
    const value = outputOf(preparation, need)
    if (value !== undefined) return value
    const keys = contextAt(preparation.view, stackAddress(need.path))?.outputs.keys ?? []
    throw new KonorError('KONOR_ENGINE_INVALID', noSuchOutput(need, keys))
  }
  const values = withNeeds(order.values, needs, need => {
    const value = found(need)
    return isSealed(value) ? { [OUTPUT_KEY]: referenceTo(need) } : value
  })
  const closed = needs.filter(need => isSealed(found(need)))
  // A template can encode a value, so no search of what it renders would be sure to find it.
  if (closed.length > 0 && order.options?.deliver !== undefined)
    throw new KonorError(
      'KONOR_ENGINE_INVALID',
      `${closed.map(referenceTo).join(', ')} is sealed, and ${order.spec.uses} would commit it to Git in plain text: pass the name of a Secret instead`,
    )
  const sealed = closed.map(need => ({
    path: need.path,
    output: need.output,
    text: (found(need) as SealedValue)[SEALED_KEY],
  }))
  if (JSON.stringify([values, sealed]).length > RESOLVED_LENGTH_MAX)
    throw new KonorError(
      'KONOR_ENGINE_INVALID',
      `the values, including referenced outputs, exceed ${RESOLVED_LENGTH_MAX} characters`,
    )
  const { form = {} } = (offer ?? offerIn(preparation.blob(order.offer.digest))).spec
  const stack = contextAt(preparation.view, stackAddress(path))
  const accepted = [order.values, ...acceptedValues(stack, order.offer)]
  refuseUnfitValues(preparation.evaluate, order.spec.uses, form, values, { open: closed, accepted })
  if (closed.length > 0) {
    const opened = openedValues(preparation, { ...order, values }).values
    // The applied order keeps no sealed value to compare with, so its sealed fields stay accepted.
    const isApplied = stack?.applied?.digest === order.digest
    refuseUnfitSecrets(preparation, order, form, opened, closed, isApplied ? [opened] : accepted)
  }
  const given = givenNow(preparation.view, order)
  const options = order.options ? [order.options] : []
  return {
    values,
    given,
    sealed,
    inputs: digestOf([order.offer.digest, engine, module, values, given, ...options]),
  }
}

/** What the runner gets of a resolved order, and which of that it must keep secret. */
export function openedValues(
  preparation: Preparation,
  { values, needs = [] }: Order,
  earlier: readonly SealedOutput[] = [],
): { readonly values: Entries; readonly secrets: readonly CborValue[] } {
  const sealed = needs.filter(({ at }) => isReference(valueAt(values, at)))
  const opened = withNeeds(values, sealed, need => {
    // An output may be gone by the time that its user is destroyed.
    const value = outputOf(preparation, need) ?? null
    return isSealed(value) ? preparation.seals.open(need.path, need.output, value) : value
  })
  const old = earlier.map(
    ({ path, output, text }) =>
      preparation.seals.openKnown(path, { [output]: { [SEALED_KEY]: text } })[output] ?? null,
  )
  return { values: opened, secrets: [...sealed.map(({ at }) => valueAt(opened, at)), ...old] }
}

/**
 * As `openedValues`, with the sealed outputs that it was applied with: with those of now, a look would take a new
 * password for drift. Throws where they are not known any more.
 */
export function appliedValues(
  preparation: Preparation,
  applied: Order,
  stack: StackContext,
): ReturnType<typeof openedValues> {
  const { declared, sealed: earlier = [] } = stack
  const now = openedValues(preparation, applied, earlier)
  if (!isOutdated(preparation.view, stack)) return now
  const isLastResolved =
    declared.digest === applied.digest && (declared.follows ?? applied.given) === applied.given
  const sealed = (applied.needs ?? []).filter(({ at }) => isReference(valueAt(applied.values, at)))
  const values = withNeeds(applied.values, sealed, need => {
    const last = earlier.findLast(({ path, output }) => path === need.path && output === need.output)
    if (last !== undefined && isLastResolved)
      return preparation.seals.open(need.path, need.output, { [SEALED_KEY]: last.text })
    const message = `a referenced output has changed, and the deployed value of ${referenceTo(need)} is unknown: run konor rollout retry ${stack.path} to plan again`
    throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', message)
  })
  return { ...now, values }
}

/** The complaint itself is left out: it may name a key within the secret. */
function refuseUnfitSecrets(
  { evaluate }: Preparation,
  { spec }: Order,
  form: Entries,
  opened: Entries,
  closed: readonly Need[],
  accepted: readonly Entries[],
): void {
  try {
    refuseUnfitValues(evaluate, spec.uses, form, opened, { accepted })
  } catch {
    throw new KonorError(
      'KONOR_ENGINE_INVALID',
      `the sealed value of ${closed.map(referenceTo).join(', ')} is not valid for the form of ${spec.uses}`,
    )
  }
}

/** Entries that people added at the path of a deployment are no outputs of it. */
function outputOf(preparation: Preparation, { path, output }: Need): CborValue | undefined {
  const isOutput = contextAt(preparation.view, stackAddress(path))?.outputs.keys.includes(output)
  return isOutput === true ? declaredSet(preparation, path).entries[output] : undefined
}
