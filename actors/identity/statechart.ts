import { defineStatechart } from '../vocabulary/statechart.ts'

export interface IdentityContext {
  readonly key: string
  readonly node: string
}

/** A public key that authenticates a node. Removing the node deletes the identity. An unknown key has no access. */
export const identityStatechart = defineStatechart<IdentityContext>()({
  kind: 'identity',
  name: 'identity@1',
  initialContext: input => input as unknown as IdentityContext,
  config: { initial: 'known', states: { known: {} } },
  guards: {},
  updates: {},
  instructions: {},
})
