/** What became of the verification of policies. */

export type ProofVerdict = 'proved' | 'refuted' | 'bounded'

/** How things stand after a line of a story. */
export interface Scene {
  /** Paths of the states that the policy is in, with those around them. */
  readonly states: readonly string[]
  /** The first nodes of the play, a dozen at most. */
  readonly nodes: readonly { readonly node: string; readonly is: SceneStanding }[]
}

export type SceneStanding = 'waiting' | 'offered' | 'staged' | 'applied' | 'rejected' | 'offline'

/** A scenario that stands beside a policy, as far as it was played. */
export interface PlayedScenario {
  readonly name: string
  readonly passed: boolean
  /** The sentence that failed, and what was so instead. */
  readonly problem?: string
  /** Its first sentences that came true, with a scene for each. */
  readonly story: readonly string[]
  readonly scenes: readonly Scene[]
}

export interface PromiseVerdict {
  readonly name: string
  /** What is promised, in a sentence. */
  readonly means?: string
  readonly verdict: ProofVerdict
  /** The shortest story in which the promise is broken, line by line. */
  readonly counterExample?: readonly string[]
  /** One for each line of that story in which something happens; its last lines, which say what is wrong, have none. */
  readonly scenes?: readonly Scene[]
}

/** What breaks no promise, and is likely not meant. */
export interface PolicyWarning {
  readonly message: string
  readonly story?: readonly string[]
  readonly scenes?: readonly Scene[]
}

/** `bounded`: no promise was seen broken, and a part of the policy was not looked at. */
export interface Verification {
  readonly verdict: ProofVerdict
  readonly promises: readonly PromiseVerdict[]
  readonly moments: number
  /** With that verdict: what was not looked at. */
  readonly bounded?: string
  readonly warnings?: readonly PolicyWarning[]
}

export interface PolicyVerdict extends Verification {
  readonly policy: string
  /** From REST, where the policy has any. They do not count for the verdict. */
  readonly scenarios?: readonly PlayedScenario[]
}

/** What REST and `konor policy check` answer: the worst verdict, and every promise. */
export interface PoliciesVerdict {
  readonly verdict: ProofVerdict
  readonly promises: readonly PromiseVerdict[]
  readonly policies: readonly PolicyVerdict[]
}
