/** The result of a policy check. */

export type ProofVerdict = 'proved' | 'refuted' | 'bounded'

/** The state after one line of a trace. */
export interface Scene {
  /** The paths of the policy's active states, including their ancestors. */
  readonly states: readonly string[]
  /** The first simulated nodes, at most 12. */
  readonly nodes: readonly { readonly node: string; readonly is: SceneNodeStatus }[]
}

export type SceneNodeStatus = 'waiting' | 'offered' | 'staged' | 'applied' | 'rejected' | 'offline'

/** The result of running one of a policy's scenarios. */
export interface PlayedScenario {
  readonly name: string
  readonly passed: boolean
  /** The sentence that failed, and the actual result. */
  readonly problem?: string
  /** The sentences that passed, each with a scene. */
  readonly story: readonly string[]
  readonly scenes: readonly Scene[]
}

export interface PromiseVerdict {
  readonly name: string
  /** A one-sentence description of the guarantee. */
  readonly means?: string
  readonly verdict: ProofVerdict
  /** The shortest trace that violates the guarantee, line by line. */
  readonly counterExample?: readonly string[]
  /** One per line of the trace that changes something. The final lines, which describe the violation, have none. */
  readonly scenes?: readonly Scene[]
}

/** A likely mistake that violates no guarantee. */
export interface PolicyWarning {
  readonly message: string
  readonly story?: readonly string[]
  readonly scenes?: readonly Scene[]
}

/** `bounded` means that no violation was found, but part of the policy was not explored. */
export interface Verification {
  readonly verdict: ProofVerdict
  readonly promises: readonly PromiseVerdict[]
  readonly moments: number
  /** For a `bounded` verdict, what was not explored. */
  readonly bounded?: string
  readonly warnings?: readonly PolicyWarning[]
}

export interface PolicyVerdict extends Verification {
  readonly policy: string
  /** Returned by REST if the policy has scenarios. They do not affect the verdict. */
  readonly scenarios?: readonly PlayedScenario[]
}

/** The response of REST and `konor policy check`: the worst verdict and every guarantee. */
export interface PoliciesVerdict {
  readonly verdict: ProofVerdict
  readonly promises: readonly PromiseVerdict[]
  readonly policies: readonly PolicyVerdict[]
}
