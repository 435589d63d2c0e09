import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import type { StateConfig } from '../../actors/vocabulary/chart.ts'

/**
 * A policy: a statechart as data with guards and actions of the documented vocabulary (`guards.ts`, `intents.ts`), the
 * JSON Schema of its options and their defaults. A later version is a new definition beside the old one.
 */
export interface PolicyDefinition {
  readonly name: string
  readonly version: number
  /** One sentence: when it commits. */
  readonly summary: string
  /** JSON Schema (2020-12) of `spec.with`. */
  readonly options: Readonly<Record<string, CborValue>>
  readonly defaults: Readonly<Record<string, CborValue>>
  readonly machine: StateConfig
  /**
   * What digests of plans call it, where that is an earlier version with other defaults. People approved plans by their
   * digest; a program that only carries the same policy out better leaves those approvals good.
   */
  readonly agreedAs?: Pick<PolicyDefinition, 'version' | 'defaults'> & {
    /** Options that came later: a digest covers them only where a policy sets them. */
    readonly without?: readonly string[]
  }
  /** What is wrong with options that their schema cannot say. */
  check?(options: Readonly<Record<string, CborValue>>): readonly OptionProblem[]
}

export interface OptionProblem {
  readonly at: readonly (string | number)[]
  readonly message: string
}

/** The chart that runs a policy: `policy:strong@1`. */
export function chartNameOf({ name, version }: Pick<PolicyDefinition, 'name' | 'version'>): string {
  return `policy:${name}@${version}`
}

/** One story that an author expects of a policy, in sentences. */
export interface Scenario {
  readonly name: string
  /** How many nodes there are, or the labels of each. */
  readonly given: number | readonly Readonly<Record<string, string>>[]
  readonly steps: readonly ScenarioStep[]
}

export interface ScenarioStep {
  /** What happens. */
  readonly when?: string | readonly string[]
  /** What is so afterwards. */
  readonly then?: string | readonly string[]
}
