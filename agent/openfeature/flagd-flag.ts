import type { ErrorCode, EvaluationContext, FlagMetadata, JsonValue } from '@openfeature/core'
import type { FeatureFlag, Flag } from '@openfeature/flagd-core'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { withCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import { compileRule, type Library, type Operation, type Rule } from './compile-rule.ts'
import { type Fields, isFields, isTextList, RuleError, coerceToText } from './rule-values.ts'

/** The exports of `@openfeature/flagd-core`. The caller loads the library, because it is optional for the provider. */
export interface FlagdLibrary {
  readonly FeatureFlag: typeof FeatureFlag
}

/** The result of one evaluation. Without a `value`, the caller's default applies. */
export interface FlagOutcome {
  readonly value?: JsonValue
  readonly variant?: string
  readonly reason?: string
  readonly errorCode?: ErrorCode
  readonly errorMessage?: string
  readonly flagMetadata: FlagMetadata
}

export type CompiledFlag = (context: EvaluationContext) => FlagOutcome

/** The private rule engine of a `FeatureFlag`. The package's version is pinned for this reason. */
interface RuleEngine {
  readonly methods: Readonly<Record<'fractional' | 'sem_ver', { readonly method: Operation }>>
  run(rule: unknown, context: Fields): unknown
}

export const INCOMPATIBLE_LIBRARY =
  'this version of @openfeature/flagd-core would select other users: install 4.0.1'

const VERSION = /^[vV]?(0|[1-9]\d*)(?:\.(0|[1-9]\d*)(?:\.((?:0|[1-9]\d*)(?:[-+][0-9A-Za-z.+-]+)?))?)?$/

const ignore = (): void => undefined
const SILENT = { error: ignore, warn: ignore, info: ignore, debug: ignore }

/** Whether the library puts a known user into flagd's bucket, which is one of a million. */
export function isCompatible(library: FlagdLibrary): boolean {
  const fractional = [
    ['miss', 926_320],
    ['hit', 1],
    ['miss', 73_679],
  ]
  const targeting = { and: [{ sem_ver: ['1.10.0', '>', '1.9.0'] }, { fractional }] }
  const definition = {
    state: 'ENABLED',
    variants: { hit: true, miss: false },
    defaultVariant: 'miss',
    targeting,
  }
  try {
    return compileFlag(library, 'probe', definition)({ targetingKey: 'zoë' }).variant === 'hit'
  } catch {
    return false
  }
}

/** Parses a definition in flagd's format. An invalid definition, or a rule that fails, gives `PARSE_ERROR`. */
export function compileFlag(library: FlagdLibrary, key: string, definition: unknown): CompiledFlag {
  let flag: FeatureFlag
  try {
    // The interpreter turns no rule into JavaScript source.
    flag = new library.FeatureFlag(key, definition as Flag, SILENT, { disableDynamicCodeGeneration: true })
  } catch {
    return () => parseError(`${key} is not a valid flagd definition`)
  }
  if (flag.state === 'DISABLED') return () => ({ reason: 'DISABLED', flagMetadata: flag.metadata })
  const targeting = Reflect.get(flag, '_targeting') as { readonly _engine?: RuleEngine } | undefined
  const engine = targeting?.['_engine']
  if (engine === undefined) return context => flag.evaluate(context)
  const rule = compileRule((definition as Flag).targeting, operatorsOf(flag, engine))
  const outcomeOf = (variant: string | null): FlagOutcome => {
    engine.run = () => variant
    return flag.evaluate({})
  }
  const outcomes = new Map([null, ...flag.variants.keys()].map(variant => [variant, outcomeOf(variant)]))
  return context => {
    try {
      const variant = variantOf(rule, key, context)
      return outcomes.get(variant) ?? outcomeOf(variant)
    } catch (error) {
      const failure = error instanceof RuleError ? error.message : 'an attribute is not supported'
      return parseError(`the targeting rule of ${key} failed: ${failure}`)
    }
  }
}

function parseError(errorMessage: string): FlagOutcome {
  // oxlint-disable-next-line typescript/no-unsafe-enum-assignment -- The enum is in an optional package.
  return { reason: 'ERROR', errorCode: 'PARSE_ERROR' as ErrorCode, errorMessage, flagMetadata: {} }
}

/** The library's operators need a context that the library made, because it holds their logger. */
function operatorsOf(flag: FeatureFlag, engine: RuleEngine): Library {
  let context: Fields = {}
  engine.run = (_, made) => void (context = made)
  flag.evaluate({})
  const { methods } = engine
  return new Map<string, Operation>()
    .set('fractional', (args, data) => methods.fractional.method(splitArguments(args, data), context))
    .set('sem_ver', ([a, operator, b]) => methods.sem_ver.method([version(a), operator, version(b)], context))
}

function variantOf(rule: Rule, flagKey: string, context: EvaluationContext): string | null {
  const $flagd = { flagKey, timestamp: Math.floor(nodeClock.wallMs() / 1_000) }
  const data: Record<string, unknown> = { ...context, $flagd }
  if (data['targetingKey'] === '') data['targetingKey'] = null
  const result = rule.evaluate({ data, outer: [] }) ?? null
  if (result === null || typeof result === 'string') return result
  if (typeof result !== 'number') return JSON.stringify(result)
  if (!Number.isFinite(result)) throw new RuleError('the result is not a finite number')
  return coerceToText(result)
}

/** Completes a version that flagd accepts. Any other value becomes an invalid version. */
function version(value: unknown): string {
  const text = typeof value === 'string' || typeof value === 'number' ? coerceToText(value) : ''
  const [, major, minor = 0, rest = 0] = VERSION.exec(text) ?? []
  return major === undefined ? '' : `${major}.${minor}.${rest}`
}

/**
 * flagd hashes the deterministic CBOR of the bucketing value, but this library still hashes the code units of a text.
 * A text with one code unit per CBOR byte makes both hashes equal.
 */
function splitArguments(args: readonly unknown[], data: unknown): readonly unknown[] {
  const { $flagd, targetingKey } = isFields(data) ? data : {}
  const isImplicit = Array.isArray(args[0])
  const hasUser = typeof targetingKey === 'string' && targetingKey !== ''
  const value = isImplicit
    ? hasUser && isFields($flagd)
      ? [$flagd['flagKey'], targetingKey]
      : null
    : args[0]
  if (value === null || value === undefined || !isFields(data)) return []
  // JSON turns -0 into 0 and a date into text.
  const plain =
    typeof value === 'string' || isTextList(value) ? value : (JSON.parse(JSON.stringify(value)) as CborValue)
  const text = withCanonical(plain, bytes => Buffer.from(bytes).toString('latin1'))
  const shares = args.slice(isImplicit ? 0 : 1)
  return [text, ...shares.map((share): unknown => (Array.isArray(share) ? [share[0], share[1] ?? 1] : share))]
}
