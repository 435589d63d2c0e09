import type { PolicyOptions } from '../domain/policy-options.ts'
import { defineStatechart, type On, type StateConfig } from '../domain/statechart.ts'
import { emit } from '../domain/instruction.ts'
import { createdSeqField } from '../domain/fold-version.ts'

export interface DeclaredPolicyContext {
  readonly name: string
  /** `metadata.namespace`: the Namespace that owns it. */
  readonly namespace?: string | undefined
  /** The built-in policy whose statechart makes the decisions. */
  readonly uses: string
  readonly with: PolicyOptions
  /** A custom statechart that replaces the built-in one. */
  readonly machine?: StateConfig | undefined
  /** The reason for allowing the policy although it failed its policy check. */
  readonly unverified?: string | undefined
  /** What the policy check did not cover. Absent if the check was exhaustive, or if the policy predates this field. */
  readonly bounded?: string | undefined
  readonly digest: string
  readonly atMs: number
  readonly by: string
  /** The record that created the policy. Since fold version 13. */
  readonly createdSeq?: number
}

type Declared = Omit<DeclaredPolicyContext, 'atMs' | 'createdSeq'>

type DeclaredPolicyEvent = ({ readonly type: 'DECLARE' } & Declared) | { readonly type: 'DELETE' }

declare module '../domain/instruction.ts' {
  interface Events {
    readonly policy: DeclaredPolicyEvent
  }
  interface Inputs {
    readonly policy: Declared
  }
}

/**
 * A declared policy: a name for a built-in statechart with its options. Running rollouts keep the definition that they
 * started with.
 */
export const policyStatechart = defineStatechart<DeclaredPolicyContext>()({
  kind: 'policy',
  name: 'policy@1',
  initialContext: (input, at) => ({
    ...input,
    atMs: at.wallMs,
    ...createdSeqField(at),
  }),
  config: {
    initial: 'declared',
    states: {
      declared: {
        entry: 'announceDeclared',
        on: {
          DECLARE: { actions: ['replaceDefinition', 'announceDeclared'] },
          DELETE: { target: 'deleted', actions: 'announceDeleted' },
        },
      },
      deleted: { type: 'final' },
    },
  },
  guards: {},
  updates: {
    replaceDefinition: (_, event: On<DeclaredPolicyEvent, 'DECLARE'>) => ({
      namespace: event.namespace,
      uses: event.uses,
      with: event.with,
      machine: event.machine,
      unverified: event.unverified,
      bounded: event.bounded,
      digest: event.digest,
      by: event.by,
      atMs: event.at.wallMs,
    }),
  },
  instructions: {
    announceDeclared: ({ name, digest, by }) => emit('policy.declared', { policy: name, digest, by }),
    announceDeleted: ({ name }) => emit('policy.deleted', { policy: name }),
  },
})
