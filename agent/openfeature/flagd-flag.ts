import type { ErrorCode, EvaluationContext, FlagMetadata, JsonValue } from '@openfeature/core'
import type { FeatureFlag, Flag } from '@openfeature/flagd-core'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { withCanonical } from '../../actors/vocabulary/canonical/encode-canonical.ts'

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

interface RuleData {
  readonly $flagd: { readonly flagKey: string }
  readonly targetingKey?: unknown
}

type Operation = (args: readonly unknown[], data: RuleData) => unknown

/** The private rule engine of a `FeatureFlag`. The package's version is pinned for this reason. */
interface RuleEngine {
  readonly methods: { readonly fractional: { readonly method: Operation } }
  addMethod(name: string, method: Operation): void
}

const ignore = (): void => undefined
const SILENT = { error: ignore, warn: ignore, info: ignore, debug: ignore }

/** Parses a definition in flagd's format. An invalid definition evaluates to `PARSE_ERROR`. */
export function compileFlag(library: FlagdLibrary, key: string, definition: unknown): CompiledFlag {
  let flag: FeatureFlag
  try {
    // The interpreter turns no rule into JavaScript source.
    flag = new library.FeatureFlag(key, definition as Flag, SILENT, { disableDynamicCodeGeneration: true })
  } catch {
    const errorMessage = `${key} is not a valid flagd definition`
    // oxlint-disable-next-line typescript/no-unsafe-enum-assignment -- The enum is in an optional package.
    return () => ({ reason: 'ERROR', errorCode: 'PARSE_ERROR' as ErrorCode, errorMessage, flagMetadata: {} })
  }
  if (flag.state === 'DISABLED') return () => ({ reason: 'DISABLED', flagMetadata: flag.metadata })
  const targeting = Reflect.get(flag, '_targeting') as { readonly _engine?: RuleEngine } | undefined
  const engine = targeting?.['_engine']
  if (targeting !== undefined && engine === undefined) {
    const errorMessage = 'this version of @openfeature/flagd-core would select other users: install 4.0.1'
    // oxlint-disable-next-line typescript/no-unsafe-enum-assignment -- The enum is in an optional package.
    return () => ({ reason: 'ERROR', errorCode: 'GENERAL' as ErrorCode, errorMessage, flagMetadata: {} })
  }
  engine?.addMethod('fractional', hashingCbor(engine.methods.fractional.method))
  return context => flag.evaluate(context)
}

/**
 * flagd hashes the deterministic CBOR of the bucketing value, but this library still hashes the code units of a text.
 * A text with one code unit per CBOR byte makes both hashes equal.
 */
function hashingCbor(fractional: Operation): Operation {
  return (args, data) => {
    const { $flagd, targetingKey } = data
    const isImplicit = Array.isArray(args[0])
    if (isImplicit && (typeof targetingKey !== 'string' || targetingKey === '')) return null
    const value = isImplicit ? [$flagd.flagKey, targetingKey] : args[0]
    if (value === null || value === undefined) return null
    // JSON turns -0 into 0 and a date into text.
    const plain = JSON.parse(JSON.stringify(value)) as CborValue
    const text = withCanonical(plain, bytes => Buffer.from(bytes).toString('latin1'))
    return fractional([text, ...args.slice(isImplicit ? 0 : 1)], data)
  }
}
