import type {
  OutputReference,
  DeploymentOperation,
  DeploymentContext,
} from '../../../actors/deployment/context.ts'
import { type CborValue, isCborMap } from '../../../actors/domain/canonical/cbor-value.ts'
import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { isReference } from '../../core/manifest/output-references.ts'
import { unknownFieldText } from '../../core/manifest/schema-messages.ts'
import {
  constrainsOtherFields,
  type UnknownField,
  unknownNestedFields,
} from '../../core/manifest/form-fields.ts'
import { pointerOf } from '../../core/manifest/json-pointer.ts'
import type { Entries } from '../../core/manifest/manifest-document.ts'
import type { Problem } from '../../core/manifest/problems.ts'
import type { Evaluate } from '../../core/manifest/evaluation.ts'
import { withinTime } from '../../core/manifest/time-limit.ts'
import { CHECK_MS_MAX, isUnchecked, uncheckedProblem } from '../../core/manifest/value-schema.ts'

const FORMS_KEPT_MAX = 256

/**
 * Keyed by JSON text. Validators are cached by object identity, and compiling one costs more than the rest of an
 * operation.
 */
const closedForms = new Map<string, Entries>()

export interface FormExceptions {
  /** References whose values are checked later, when they are known. */
  readonly open?: readonly OutputReference[]
  /** Previously accepted values. An unknown nested field passes if it has the same value in one of them. */
  readonly accepted?: readonly Entries[]
}

/**
 * Rejects values that do not match the form. Unlisted fields are rejected at any depth, unless the form allows them.
 */
export function rejectInvalidValues(
  evaluate: Evaluate,
  uses: string,
  form: Entries,
  values: Entries,
  { open = [], accepted = [] }: FormExceptions = {},
): void {
  const input = { schema: closedForm(form), entries: values, before: {} }
  const schemaErrors = evaluate({ kind: 'misfits', input })
  const errors = [
    ...schemaErrors.filter(one => isUnchecked(one) || !open.some(need => isAbout(one, need, isPlain(form)))),
    ...(schemaErrors.some(isUnchecked) ? [] : nestedProblems(form, values, accepted)),
  ].map(problem => ({ ...problem, pointer: `/spec/with${problem.pointer}` }))
  const [first] = errors
  if (first === undefined) return
  const message = `invalid values for offer ${uses}: ${first.pointer} ${first.message}`
  throw new KonorError('KONOR_ENGINE_INVALID', message, {
    errors,
    details: { offer: uses },
    help: `\`konor describe catalog ${uses}\` shows the form.`,
  })
}

/**
 * Returns the values of a deployment's operations for one offer version. Older releases accepted unknown nested
 * fields, and such a deployment must still be able to retry, roll back and reapply its manifest.
 */
export function acceptedValues(
  stack: DeploymentContext | undefined,
  { digest }: DeploymentOperation['offer'],
): readonly Entries[] {
  return [stack?.declared, stack?.applied, stack?.previous].flatMap(order =>
    order?.offer.digest === digest ? [order.values] : [],
  )
}

function nestedProblems(form: Entries, values: Entries, accepted: readonly Entries[]): readonly Problem[] {
  // This runs on central's main thread, so retries must be short.
  const unknown = withinTime(CHECK_MS_MAX, () => unknownNestedFields(form, values), 2 * CHECK_MS_MAX)
  if (unknown === undefined) return [uncheckedProblem('a pattern in the form is too slow')]
  return unknown
    .filter(field => !accepted.some(earlier => hasSameField(earlier, field)))
    .map(({ at, known }) => ({ pointer: pointerOf(at), message: unknownFieldText(String(at.at(-1)), known) }))
}

export function withDefaults(schema: CborValue, value: CborValue): CborValue {
  const fields = isCborMap(schema) ? schema['properties'] : undefined
  if (!isCborMap(value) || !isCborMap(fields) || isReference(value)) return value
  const filled = Object.entries(fields).flatMap(([name, field]) => {
    const own = Object.hasOwn(value, name) ? value[name] : isCborMap(field) ? field['default'] : undefined
    return own === undefined ? [] : [[name, withDefaults(field, own)] as const]
  })
  return { ...(value as Entries), ...Object.fromEntries(filled) }
}

function hasSameField(earlier: Entries, { at, value }: UnknownField): boolean {
  let found: CborValue = earlier
  for (const step of at) {
    if (typeof found !== 'object' || found === null || !Object.hasOwn(found, step)) return false
    found = (found as Entries)[step] ?? null
  }
  return digestOf(found) === digestOf(value as CborValue)
}

function closedForm(form: Entries): Entries {
  const text = JSON.stringify(form)
  const known = closedForms.get(text)
  if (known !== undefined) return known
  if (closedForms.size >= FORMS_KEPT_MAX) closedForms.clear()
  const closing = constrainsOtherFields(form)
    ? {}
    : { [isPlain(form) ? 'additionalProperties' : 'unevaluatedProperties']: false }
  const closed = { type: 'object', properties: {}, ...form, ...closing }
  closedForms.set(text, closed)
  return closed
}

function isPlain(form: Entries): boolean {
  return !['allOf', 'anyOf', 'oneOf', 'if', '$ref', 'dependentSchemas'].some(word => word in form)
}

/** In a form with branches, one unresolved value can cause any error. */
function isAbout({ pointer, message }: Problem, { at }: OutputReference, isPlainForm: boolean): boolean {
  const place = pointerOf(at)
  if (!isPlainForm || pointer.startsWith(`${place}/`)) return true
  return pointer === place && !message.startsWith('unknown field')
}
