import { defineStatechart } from '../domain/statechart.ts'

export interface IdentityContext {
  readonly key: string
  readonly node: string
}

declare module '../domain/instruction.ts' {
  interface Events {
    readonly identity: never
  }
  interface Inputs {
    readonly identity: IdentityContext
  }
}

/** A public key that authenticates a node. Removing the node deletes the identity. An unknown key has no access. */
export const identityStatechart = defineStatechart<IdentityContext>()({
  kind: 'identity',
  name: 'identity@1',
  initialContext: input => input,
  config: { initial: 'known', states: { known: {} } },
  guards: {},
  updates: {},
  instructions: {},
})
