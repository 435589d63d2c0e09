import type { PolicyOptions } from '../../actors/domain/policy-options.ts'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import type { StateConfig } from '../../actors/domain/statechart.ts'
import type { PolicyEvent } from './context.ts'
import type { policyGuards } from './guards.ts'
import type { policyIntents } from './intents.ts'

/** The names that a built-in policy may use. `check-machine.ts` validates those of a custom policy. */
export interface PolicyNames {
  readonly event: PolicyEvent['type']
  readonly guard: keyof typeof policyGuards
  readonly action: keyof typeof policyIntents | 'forget' | 'mark-progress' | 'listen' | 'observe'
  /** A duration, `calendar`, or the name of a duration option. */
  readonly delay:
    | '5s'
    | '70s'
    | 'calendar'
    | 'bake'
    | 'bakeTimeout'
    | 'checkEvery'
    | 'progressTimeout'
    | 'settleTimeout'
    | 'silenceTimeout'
    | 'stageTimeout'
}

/**
 * A policy: a statechart that uses the documented guards and actions (`guards.ts`, `intents.ts`), with the JSON Schema
 * and defaults of its options. A new version is a separate definition, and the old one remains.
 */
export interface PolicyDefinition {
  readonly name: string
  readonly version: number
  /** The policy whose statechart this one runs, with other defaults. */
  readonly statechartOf?: string
  /** One sentence that describes when the policy commits. */
  readonly summary: string
  /** JSON Schema (2020-12) of `spec.with`. */
  readonly options: Readonly<Record<string, CborValue>> & {
    readonly properties?: { readonly [name in keyof PolicyOptions]?: CborValue }
  }
  readonly defaults: PolicyOptions
  readonly machine: StateConfig<PolicyNames>
  /**
   * The earlier version and defaults that plan digests use for this policy. Approvals are bound to the digest, so they
   * stay valid when a release only improves how the same policy runs.
   */
  readonly agreedAs?: Pick<PolicyDefinition, 'version' | 'defaults'> & {
    /** Options that were added later. The digest covers them only if a policy sets them. */
    readonly without?: readonly string[]
  }
  /** Finds problems in the options that their schema cannot express. */
  check?(options: Readonly<Record<string, CborValue>>): readonly OptionProblem[]
}

export interface OptionProblem {
  readonly at: readonly (string | number)[]
  readonly message: string
}

/** Returns the name of a policy's statechart, such as `policy:strong@1`. */
export function statechartNameOf({
  name,
  version,
  statechartOf = name,
}: Pick<PolicyDefinition, 'name' | 'version' | 'statechartOf'>): string {
  return `policy:${statechartOf}@${version}`
}

/** A test case for a policy, written as sentences. */
export interface Scenario {
  readonly name: string
  /** The number of nodes, or the labels of each node. */
  readonly given: number | readonly Readonly<Record<string, string>>[]
  readonly steps: readonly ScenarioStep[]
}

export interface ScenarioStep {
  /** The events that occur. */
  readonly when?: string | readonly string[]
  /** The expected results. */
  readonly then?: string | readonly string[]
}
