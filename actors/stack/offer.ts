import type { CborValue } from '../vocabulary/canonical/cbor-value.ts'
import { type EngineName, ENGINES } from '../vocabulary/engine-plan.ts'

/** One way to make what is offered: `{ terraform: 'modules/rds' }`, and where it holds. */
export type EngineChoice = Readonly<Partial<Record<EngineName, string>>> & {
  readonly where?: Readonly<Record<string, string>>
  readonly runners?: string
}

/** The `spec` of an Offer. */
export interface OfferSpec {
  readonly about?: string
  readonly owner?: string
  readonly for?: readonly string[]
  readonly form?: Readonly<Record<string, CborValue>>
  readonly engines: readonly EngineChoice[]
  readonly files?: Readonly<Record<string, string>>
}

export function engineOf(one: EngineChoice): { readonly engine: EngineName; readonly module: string } {
  const engine = ENGINES.find(name => name in one) ?? 'script'
  return { engine, module: one[engine] ?? '' }
}
