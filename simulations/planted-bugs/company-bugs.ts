import type { PlantedBug } from './planted-bugs.ts'

const detectedBy = 'simulations/company/company.long'

/** Faults of release 0.6.0 that lay between two features. The scenario `company` must find each within 23 seeds. */
export const COMPANY_BUGS: readonly PlantedBug[] = [
  {
    name: 'an old fault counts against a mitigation',
    consequence: 'an outage takes a kill switch back',
    guarantee: 19,
    file: 'agent/groups/old-faults',
    before: 'if (!generation || sameGeneration(',
    after: 'if (true || sameGeneration(',
    detectedBy,
    title: 'seed 1:*',
  },
  {
    name: 'a soak ignores hung services',
    consequence: 'production gets a value that deadlocks staging',
    guarantee: 16,
    file: 'actors/domain/fold-version',
    // Either rule stalls the soak. The repeated key overrides its earlier entry.
    before: 'soaksJudgeServices: 31',
    after: 'soaksJudgeServices: Infinity, soaksNeedHalf: Infinity',
    detectedBy,
    title: 'seed 16:*',
  },
  {
    name: 'a stopped service ignores the budget',
    consequence: 'one node rolls a good change back',
    guarantee: 20,
    file: 'actors/rollout/wave-evidence',
    before: 'const isTolerated = trouble.overdue > 0',
    after: 'const isTolerated = false',
    detectedBy,
    title: 'seed 3:*',
  },
  {
    name: 'a pipeline waits only for its own job',
    consequence: 'a merge of code is green while production lacks its values',
    guarantee: 21,
    file: 'runtime/server/central/reads/job-submission',
    before: "if (job.kind !== 'apply')",
    after: 'if (job.touched.length === 0)',
    detectedBy,
    title: 'seed 1:*',
  },
  {
    name: 'a merge repeats a rejected value',
    consequence: 'a good merge fails with its neighbor',
    guarantee: 22,
    file: 'runtime/core/leader/prepare/manifests/resume-values',
    before: "? 'skipped' : 'offered'",
    after: "? 'resumed' : 'offered'",
    detectedBy,
    title: 'seed 5:*',
  },
  {
    name: 'an approval covers its whole ConfigSet',
    consequence: 'one publication makes the requests for other keys stale',
    guarantee: 20,
    file: 'runtime/core/leader/commands/requests',
    before: '.filter(record => contextOf(record).review === undefined)',
    after: '',
    detectedBy,
    title: 'seed 1:*',
  },
]
