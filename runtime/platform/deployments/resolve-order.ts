import type {
  OutputReference,
  DeploymentOperation,
  Resolution,
  SealedOutput,
  DeploymentContext,
} from '../../../actors/deployment/context.ts'
import { deploymentStateAddress } from '../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { isStarved } from '../../core/manifest/time-limit.ts'
import { contextAt } from '../../core/kernel/actor-record.ts'
import {
  isReference,
  OUTPUT_KEY,
  referenceTo,
  valueAt,
  resolveReferences,
} from '../../core/manifest/output-references.ts'
import type { Entries } from '../../core/manifest/manifest-document.ts'
import { isSealed, SEALED_KEY, type SealedValue } from '../../lib/sealing/sealed-value.ts'
import { currentOutputsDigest, isOutdated } from './dependencies.ts'
import { declaredSet } from '../../core/leader/prepare/versions/documents-to-changes.ts'
import { acceptedValues, rejectInvalidValues } from '../offers/form-values.ts'
import { type OfferContent, decodeOffer } from './orders.ts'
import { noSuchOutput } from './references.ts'
import type { Preparation } from '../../core/leader/preparation.ts'
import { formWithFixed } from '../offers/fixed-values.ts'

/** Maximum JSON length of an operation's resolved values. A `stack` actor stores several operations in the state. */
const RESOLVED_LENGTH_MAX = 64 * 1024

/**
 * Resolves the output references in an operation's values. A sealed output stays a reference and is decrypted only
 * when it is sent to the runner. An exception fails the operation.
 */
export function resolveOrder(
  preparation: Preparation,
  path: string,
  order: DeploymentOperation,
  offer?: OfferContent,
): Resolution {
  const { needs = [], engine, module } = order
  const found = (need: OutputReference): CborValue => {
    const value = outputOf(preparation, need)
    if (value !== undefined) return value
    const keys = contextAt(preparation.view, deploymentStateAddress(need.path))?.outputs.keys ?? []
    throw new KonorError('KONOR_ENGINE_INVALID', noSuchOutput(need, keys))
  }
  const values = resolveReferences(order.values, needs, need => {
    const value = found(need)
    return isSealed(value) ? { [OUTPUT_KEY]: referenceTo(need) } : value
  })
  const sealedNeeds = needs.filter(need => isSealed(found(need)))
  // A template can encode a value, so searching its output would not reliably find the secret.
  if (sealedNeeds.length > 0 && order.options?.deliver !== undefined)
    throw new KonorError(
      'KONOR_ENGINE_INVALID',
      `${sealedNeeds.map(referenceTo).join(', ')} is sealed, and ${order.spec.uses} would commit it to Git in plain text: pass the name of a Secret instead`,
    )
  const sealed = sealedNeeds.map(need => ({
    path: need.path,
    output: need.output,
    text: (found(need) as SealedValue)[SEALED_KEY],
  }))
  if (JSON.stringify([values, sealed]).length > RESOLVED_LENGTH_MAX)
    throw new KonorError(
      'KONOR_ENGINE_INVALID',
      `the values, including referenced outputs, exceed ${RESOLVED_LENGTH_MAX} characters`,
    )
  const offered = (offer ?? decodeOffer(preparation.blob(order.offer.digest))).spec
  const form = formWithFixed(offered.form ?? {}, order.options?.values)
  const stack = contextAt(preparation.view, deploymentStateAddress(path))
  const accepted = [order.values, ...acceptedValues(stack, order.offer)]
  rejectInvalidValues(preparation.evaluate, order.spec.uses, form, values, { open: sealedNeeds, accepted })
  if (sealedNeeds.length > 0) {
    const opened = decryptValues(preparation, { ...order, values }).values
    // The applied operation stores no sealed value to compare with, so its sealed fields stay accepted.
    const isApplied = stack?.applied?.digest === order.digest
    rejectInvalidSecrets(preparation, order, form, opened, sealedNeeds, isApplied ? [opened] : accepted)
  }
  const given = currentOutputsDigest(preparation.view, order)
  const options = order.options ? [order.options] : []
  return {
    values,
    given,
    sealed,
    inputs: digestOf([order.offer.digest, engine, module, values, given, ...options]),
  }
}

/** Returns the decrypted values for the runner, and the secrets that it must redact. */
export function decryptValues(
  preparation: Preparation,
  { values, needs = [] }: DeploymentOperation,
  earlier: readonly SealedOutput[] = [],
): { readonly values: Entries; readonly secrets: readonly CborValue[] } {
  const sealed = needs.filter(({ at }) => isReference(valueAt(values, at)))
  const opened = resolveReferences(values, sealed, need => {
    // An output may no longer exist when its dependent is destroyed.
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
 * Like `decryptValues`, but with the sealed outputs of the last apply. With the current ones, a drift check would
 * report a new password as drift. Throws if the applied values are no longer known.
 */
export function appliedValues(
  preparation: Preparation,
  applied: DeploymentOperation,
  stack: DeploymentContext,
): ReturnType<typeof decryptValues> {
  const { declared, sealed: earlier = [] } = stack
  const now = decryptValues(preparation, applied, earlier)
  if (!isOutdated(preparation.view, stack)) return now
  const isLastResolved =
    declared.digest === applied.digest && (declared.follows ?? applied.given) === applied.given
  const sealed = (applied.needs ?? []).filter(({ at }) => isReference(valueAt(applied.values, at)))
  const values = resolveReferences(applied.values, sealed, need => {
    const last = earlier.findLast(({ path, output }) => path === need.path && output === need.output)
    if (last !== undefined && isLastResolved)
      return preparation.seals.open(need.path, need.output, { [SEALED_KEY]: last.text })
    const message = `a referenced output has changed, and the deployed value of ${referenceTo(need)} is unknown: run konor rollout retry ${stack.path} to plan again`
    throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', message)
  })
  return { ...now, values }
}

/** The validation error is omitted, because it may name a key inside the secret. */
function rejectInvalidSecrets(
  { evaluate }: Preparation,
  { spec }: DeploymentOperation,
  form: Entries,
  opened: Entries,
  sealedNeeds: readonly OutputReference[],
  accepted: readonly Entries[],
): void {
  try {
    rejectInvalidValues(evaluate, spec.uses, form, opened, { accepted })
  } catch (thrown) {
    if (isStarved(thrown)) throw thrown
    throw new KonorError(
      'KONOR_ENGINE_INVALID',
      `the sealed value of ${sealedNeeds.map(referenceTo).join(', ')} is not valid for the form of ${spec.uses}`,
    )
  }
}

/** Entries that users added at a deployment's path are not outputs. */
function outputOf(preparation: Preparation, { path, output }: OutputReference): CborValue | undefined {
  const isOutput = contextAt(preparation.view, deploymentStateAddress(path))?.outputs.keys.includes(output)
  return isOutput === true ? declaredSet(preparation, path).entries[output] : undefined
}
