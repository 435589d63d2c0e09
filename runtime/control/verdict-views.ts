/** What became of the verification of policies. */

export type ProofVerdict = 'proved' | 'refuted' | 'bounded'

export interface PromiseVerdict {
  readonly name: string
  /** What is promised, in a sentence. */
  readonly means?: string
  readonly verdict: ProofVerdict
  /** The shortest story in which the promise is broken, line by line. */
  readonly counterExample?: readonly string[]
}

/** What breaks no promise, and is likely not meant. */
export interface PolicyWarning {
  readonly message: string
  readonly story?: readonly string[]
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
}

/** What REST and `konor policy check` answer: the worst verdict, and every promise. */
export interface PoliciesVerdict {
  readonly verdict: ProofVerdict
  readonly promises: readonly PromiseVerdict[]
  readonly policies: readonly PolicyVerdict[]
}
