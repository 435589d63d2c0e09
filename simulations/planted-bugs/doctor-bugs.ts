import type { PlantedBug } from './planted-bugs.ts'

const detectedBy = 'simulations/doctor/doctor.slow'

/** Wrong rules of `konor doctor`. A drawn set-up must find each. */
export const DOCTOR_BUGS: readonly PlantedBug[] = [
  {
    name: 'the doctor expects the rest to bake',
    consequence: 'a group without a fail commits a value that fails every request',
    guarantee: 25,
    file: 'runtime/server/central/protection/forecast-rollout',
    before: "hasBake: kind !== 'rest'",
    after: 'hasBake: true',
    detectedBy,
    title: 'seed 189:*',
  },
  {
    name: 'the doctor ignores the groups that share a ConfigSet',
    consequence: 'central refuses every change of a group without a fail',
    guarantee: 25,
    file: 'runtime/server/central/protection/policy-rules',
    before: 'facts.otherNodesOf(path)',
    after: '0',
    detectedBy,
    title: 'seed 73:*',
  },
  {
    name: 'the doctor fails a large budget',
    consequence: 'a group that stops both bad values has a fail',
    guarantee: 25,
    file: 'runtime/server/central/protection/policy-rules',
    before: "warning(facts, stage, text, 'failureBudget: 5%')",
    after: 'failure(facts, text)',
    detectedBy,
    title: 'seed 113:*',
  },
]
