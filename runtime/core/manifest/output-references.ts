import type { OutputReference } from '../../../actors/deployment/context.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { isPath } from '../../../actors/domain/names.ts'
import { pointerOf, type Step } from './json-pointer.ts'
import type { Problem } from './problems.ts'

/** The only key of a reference: `{ $output: "/platform/network#id" }`. */
export const OUTPUT_KEY = '$output'
/** Maximum number of references in one operation. */
const NEEDS_MAX = 64

type Values = Readonly<Record<string, CborValue>>

export function isReference(value: unknown): value is Values {
  return typeof value === 'object' && value !== null && Object.hasOwn(value, OUTPUT_KEY)
}

export function referenceTo({ path, output }: Pick<OutputReference, 'path' | 'output'>): string {
  return `${path}#${output}`
}

/** Finds and validates the output references in an operation's values. */
export function referencesIn(values: Values): {
  readonly needs: OutputReference[]
  readonly problems: Problem[]
} {
  const needs: OutputReference[] = []
  const problems: Problem[] = []
  const refuse = (at: readonly Step[], message: string) =>
    problems.push({ pointer: pointerOf(['spec', 'with', ...at]), message })
  const visit = (value: CborValue, at: readonly Step[]): unknown => {
    if (typeof value !== 'object' || value === null) return undefined
    if (!isReference(value))
      return Object.entries(value).map(([key, inner]) =>
        visit(inner as CborValue, [...at, Array.isArray(value) ? Number(key) : key]),
      )
    if (at.length === 0)
      return refuse(at, 'expected a map of fields: a reference can only be the value of a field')
    if (Object.keys(value).length > 1) return refuse(at, `expected ${OUTPUT_KEY} as the only key`)
    const text = value[OUTPUT_KEY]
    const [, path = '', output = ''] = /^([^#]*)#(.+)$/.exec(typeof text === 'string' ? text : '') ?? []
    if (isPath(path)) return needs.push({ path, output, at })
    return refuse([...at, OUTPUT_KEY], 'expected a deployment and its output, such as "/platform/network#id"')
  }
  visit(values, [])
  if (needs.length > NEEDS_MAX) refuse([], `expected at most ${NEEDS_MAX} references`)
  return { needs, problems }
}

/** Replaces each reference with the result of `valueOf`. */
export function resolveReferences(
  values: Values,
  needs: readonly OutputReference[],
  valueOf: (need: OutputReference) => CborValue,
): Values {
  return needs.reduce((all, need) => replaced(all, need.at, valueOf(need)) as Values, values)
}

export function valueAt(values: Values, at: readonly Step[]): CborValue {
  return at.reduce<CborValue>((inner, step) => (inner as Values)[step] ?? null, values)
}

function replaced(inner: CborValue, [step, ...rest]: readonly Step[], value: CborValue): CborValue {
  if (step === undefined) return value
  const next = replaced((inner as Values)[step] ?? null, rest, value)
  return Array.isArray(inner) ? inner.with(Number(step), next) : { ...(inner as Values), [step]: next }
}
