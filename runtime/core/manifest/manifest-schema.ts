import { builtInPolicies } from '../../../policies/built-in.ts'
import { machineSchemas } from '../../../policies/kit/machine-schema.ts'
import type { DocumentKind } from './document-kind.ts'
import type { Schema } from './json-schema.ts'
import { documentSchema } from './schemas.ts'

/** Returns the JSON Schema (2020-12) that editors use to complete and validate manifests. */
export function manifestSchema(kinds: readonly DocumentKind[]): Schema {
  return {
    $schema: 'https://json-schema.org/draft/2020-12/schema',
    title: 'Konorkestra manifest document',
    type: 'object',
    required: ['apiVersion', 'kind', 'metadata', 'spec'],
    properties: { kind: { enum: kinds.map(({ kind }) => kind) } },
    allOf: kinds.map(one => ({
      if: { required: ['kind'], properties: { kind: { const: one.kind } } },
      then: documentSchema(one.kind === 'Policy' ? { ...one, spec: policySpec(one.spec) } : one),
    })),
    $defs: machineSchemas(),
  }
}

/** Adds the options of each built-in policy, and the statechart schema for custom ones. */
function policySpec(spec: Schema): Schema {
  const properties = spec['properties'] as Readonly<Record<string, Schema>>
  return {
    ...spec,
    properties: { ...properties, machine: { ...properties['machine'], $ref: '#/$defs/State' } },
    allOf: [...builtInPolicies.values()].map(({ name, options }) => ({
      if: { required: ['uses'], properties: { uses: { const: name } } },
      then: { properties: { with: options } },
    })),
  }
}
