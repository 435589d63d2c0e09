import type { CborValue } from '../domain/canonical/cbor-value.ts'
import { type EngineName, type EngineOptions, ENGINES } from '../domain/engine-plan.ts'

/** One way to provision an offer, such as `{ terraform: 'modules/rds' }`, and where it applies. */
export type EngineChoice = Readonly<Partial<Record<EngineName, string>>> &
  EngineOptions & {
    readonly where?: Readonly<Record<string, string>>
    readonly runners?: string
    /** More folders or files to pack. */
    readonly include?: readonly string[]
  }

/** The `spec` of an Offer. */
export interface OfferSpec {
  readonly about?: string
  readonly owner?: string
  readonly for?: readonly string[]
  readonly form?: Readonly<Record<string, CborValue>>
  readonly engines: readonly EngineChoice[]
  /** The outputs whose old value stops working at the apply. */
  readonly urgentOutputs?: readonly string[]
  /** A duration, or `never`. */
  readonly lookEvery?: string
  readonly upgrade?: { readonly policy: string }
  readonly files?: Readonly<Record<string, string>>
  /** The octal mode of each file that does not have the default mode. */
  readonly modes?: Readonly<Record<string, string>>
}

export function engineOf(one: EngineChoice): { readonly engine: EngineName; readonly module: string } {
  const engine = ENGINES.find(name => name in one) ?? 'script'
  return { engine, module: one[engine] ?? '' }
}

/** Returns undefined if the choice has no options. */
export function engineOptionsOf(one: EngineChoice): EngineOptions | undefined {
  const given = Object.entries(one).filter(([name]) =>
    ['namespace', 'outputs', 'ready', 'timeout', 'deliver', 'values', 'binary'].includes(name),
  )
  return given.length === 0 ? undefined : Object.fromEntries(given)
}
