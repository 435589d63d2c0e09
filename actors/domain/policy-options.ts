import type { CborValue } from './canonical/cbor-value.ts'
import type { Amount, WaveSize } from './cohort.ts'

/** A duration as the user wrote it, such as `10m`. */
type Duration = string

/**
 * The options of all built-in policies. The type has no index signature, so a misspelled name does not compile.
 *
 * Schemas validate these values only for built-in policies. A custom policy may have further options, and may use one
 * of these names for something else. Code that would throw on such a value must test its type first.
 */
export type PolicyOptions = {
  readonly waves?: readonly WaveSize[]
  readonly cohort?: WaveSize
  readonly control?: WaveSize
  readonly skipEmptyWaves?: boolean
  readonly salt?: string | number
  readonly promote?: 'automatic' | 'manual' | 'once'
  readonly then?: string | { readonly uses: string; readonly with?: PolicyOptions }

  readonly bake?: Duration
  readonly maxRestarts?: number
  readonly failureBudget?: Amount
  readonly quorum?: Amount
  readonly floor?: number | 'third'
  readonly onRefusals?: 'warn' | 'rollback'
  readonly onBrokenRoute?: 'warn' | 'rollback'
  readonly onSlow?: 'warn' | 'rollback'
  readonly onStoppedWork?: 'warn' | 'rollback'
  readonly watchRequests?: boolean
  readonly checks?: readonly CborValue[]
  readonly checkEvery?: Duration
  readonly onInconclusive?: 'pause' | 'rollback'
  readonly onApplyFailure?: 'rollback' | 'hold'

  readonly prepareTimeout?: Duration
  readonly applyTimeout?: Duration
  readonly stageTimeout?: Duration
  readonly settleTimeout?: Duration
  readonly silenceTimeout?: Duration
  readonly progressTimeout?: Duration
  readonly onStageTimeout?: 'abort' | 'pause'
  readonly onTimeout?: 'rollback-if-refused' | 'rollback' | 'pause'

  readonly windows?: readonly CborValue[]
  readonly freezes?: readonly CborValue[]
  readonly every?: Duration
  readonly maxNodes?: number
}

export type PolicyOptionName = keyof PolicyOptions

/** Reads an option whose name comes from a statechart. */
export function optionNamed(
  options: Readonly<Record<string, CborValue>>,
  name: string,
): CborValue | undefined {
  return options[name]
}
