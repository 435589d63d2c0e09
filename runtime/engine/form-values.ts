import type { Need } from '../../actors/stack/context.ts'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { isReference } from '../manifest/output-references.ts'
import { pointerOf } from '../manifest/json-pointer.ts'
import type { Entries } from '../manifest/manifest-document.ts'
import type { Problem } from '../manifest/problems.ts'
import type { Evaluate } from '../manifest/evaluation.ts'
import { isUnchecked } from '../manifest/value-schema.ts'

const FORMS_KEPT_MAX = 256

/** By their text. A validator is kept for the very object, and compiling one costs more than the rest of an order. */
const closedForms = new Map<string, Entries>()

/**
 * A field that the form does not have is refused unless the form says otherwise: it would reach the module. What stands
 * at the places of `open` is judged later, when it is known.
 */
export function refuseUnfitValues(
  evaluate: Evaluate,
  uses: string,
  form: Entries,
  values: Entries,
  open: readonly Need[] = [],
): void {
  const input = { schema: closedForm(form), entries: values, before: {} }
  const errors = evaluate({ kind: 'misfits', input })
    .filter(problem => isUnchecked(problem) || !open.some(need => isAbout(problem, need, isPlain(form))))
    .map(problem => ({ ...problem, pointer: `/spec/with${problem.pointer}` }))
  const [first] = errors
  if (first === undefined) return
  const message = `that does not fit the form of ${uses}: ${first.pointer} ${first.message}`
  throw new KonorError('KONOR_ENGINE_INVALID', message, {
    errors,
    details: { offer: uses },
    help: `\`konor describe catalog ${uses}\` shows the form.`,
  })
}

export function withDefaults(schema: CborValue, value: CborValue): CborValue {
  const fields = isMap(schema) ? schema['properties'] : undefined
  if (!isMap(value) || !isMap(fields) || isReference(value)) return value
  const filled = Object.entries(fields).flatMap(([name, field]) => {
    const own = Object.hasOwn(value, name) ? value[name] : isMap(field) ? field['default'] : undefined
    return own === undefined ? [] : [[name, withDefaults(field, own)] as const]
  })
  return { ...(value as Entries), ...Object.fromEntries(filled) }
}

function closedForm(form: Entries): Entries {
  const text = JSON.stringify(form)
  const known = closedForms.get(text)
  if (known !== undefined) return known
  if (closedForms.size >= FORMS_KEPT_MAX) closedForms.clear()
  const isOpen = 'additionalProperties' in form || 'unevaluatedProperties' in form
  const closing = isOpen ? {} : { [isPlain(form) ? 'additionalProperties' : 'unevaluatedProperties']: false }
  const closed = { type: 'object', properties: {}, ...form, ...closing }
  closedForms.set(text, closed)
  return closed
}

function isPlain(form: Entries): boolean {
  return !['allOf', 'anyOf', 'oneOf', 'if', '$ref', 'dependentSchemas'].some(word => word in form)
}

/** In a form with branches, one unknown value can cause any complaint. */
function isAbout({ pointer, message }: Problem, { at }: Need, isPlainForm: boolean): boolean {
  const place = pointerOf(at)
  if (!isPlainForm || pointer.startsWith(`${place}/`)) return true
  return pointer === place && !message.startsWith('unknown field')
}

function isMap(value: CborValue | undefined): value is Entries {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
