import { array, boolean, type Infer, integer, object, oneOf, text } from '../manifest/json-schema.ts'

const verdict = oneOf('proved', 'refuted', 'bounded')
/** `bounded` means that no violation was found, but part of the policy was not explored. */
export type ProofVerdict = Infer<typeof verdict>

const scene = object({
  /** Includes their ancestors. */
  states: array(text('the path of an active state of the policy')),
  /** The first simulated nodes, at most 12. */
  nodes: array(
    object({ node: text(), is: oneOf('waiting', 'offered', 'staged', 'applied', 'rejected', 'offline') }),
  ),
})
/** The state after one line of a trace. */
export interface StateSketch extends Infer<typeof scene> {}

export type SketchNodeStatus = StateSketch['nodes'][number]['is']

const scenes = {
  ...array(scene),
  description: 'the state after each step of the trace that changes something',
}

const scenarioRun = object(
  {
    name: text(),
    passed: boolean,
    /** The sentences that passed, each with a scene. */
    story: array(text()),
    scenes,
  },
  {
    /** The sentence that failed, and the actual result. */
    problem: text(),
  },
)
/** The result of running one of a policy's scenarios. */
export interface ScenarioRun extends Infer<typeof scenarioRun> {}

const guarantee = object(
  { name: text(), verdict },
  {
    means: text('a description of the guarantee'),
    /** The shortest trace that violates the guarantee, line by line. */
    counterExample: array(text()),
    /** The final lines of the trace, which describe the violation, have no scene. */
    scenes,
  },
)
export interface GuaranteeVerdict extends Infer<typeof guarantee> {}

const guarantees = array(guarantee)

const warning = object({ message: text('a likely mistake in the policy') }, { story: array(text()), scenes })
/** A likely mistake that violates no guarantee. */
export interface PolicyWarning extends Infer<typeof warning> {}

export const boundedReason = text('what the policy check did not cover')

const policyVerdict = object(
  { policy: text(), verdict, promises: guarantees, moments: integer },
  {
    bounded: boundedReason,
    warnings: array(warning),
    example: {
      ...object({ nodes: array(text()), waves: array(text()) }),
      description: 'the waves of a sample group, if the policy selects nodes by label or in steps',
    },
    /** Returned by REST if the policy has scenarios. They do not affect the verdict. */
    scenarios: array(scenarioRun),
  },
)
export interface PolicyVerdict extends Infer<typeof policyVerdict> {}

export type Verification = Omit<PolicyVerdict, 'policy' | 'scenarios'>

export const policiesVerdictSchema = object({
  verdict,
  promises: guarantees,
  policies: array(policyVerdict),
})
/** The response of REST and `konor policy check`: the worst verdict and every guarantee. */
export interface PoliciesVerdict extends Infer<typeof policiesVerdictSchema> {}
