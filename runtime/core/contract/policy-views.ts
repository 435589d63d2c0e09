import { anyValue, array, boolean, digest, type Infer, mapOf, object, text } from '../manifest/json-schema.ts'
import { fromSourceSchema, owningNamespace, specDigest } from './document-views.ts'
import { boundedReason } from './verdict-views.ts'

export const policySteps = {
  ...array(text()),
  description: 'what the policy does in a healthy rollout, for display, such as `1 node` and `bake 5m`',
}

export const policySchema = object(
  {
    name: text(),
    uses: text(),
    with: mapOf(anyValue),
    digest,
    /** The statechart as data, for drawing. */
    machine: anyValue,
    builtIn: boolean,
  },
  {
    unverified: text('the reason for using the policy although it failed its check'),
    bounded: boundedReason,
    source: fromSourceSchema,
    namespace: owningNamespace,
    specDigest,
    steps: policySteps,
    summary: text('a description of a built-in policy'),
    options: { ...mapOf(anyValue), description: 'the JSON Schema of `with`, for a built-in policy' },
  },
)
export interface PolicyView extends Infer<typeof policySchema> {}
