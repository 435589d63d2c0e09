import type {
  ScenarioRun,
  PoliciesVerdict,
  PolicyVerdict,
  GuaranteeVerdict,
  StateSketch,
} from '../contract/verdict-views.ts'
import type { PolicyDocument } from '../manifest/manifest-document.ts'
import { type DeclaredPolicy, resolvePolicy, withoutDefaultWatch } from '../../../policies/resolve-policy.ts'
import type { Scenario } from '../../../policies/vocabulary/policy-definition.ts'
import { sketchState } from './state-sketch.ts'
import { runScenario, type ScenarioResult } from './run-scenario.ts'
import { modelCheckPolicy, type ModelCheckOptions } from './model-check-policy.ts'
import { type YieldControl, runYielding } from '../kernel/slices.ts'
import { describeTestNode, testGroupsFor } from './test-groups.ts'
import { forecastWaves } from '../../../policies/forecast-waves.ts'

/** Model-checks the policies in manifests. A policy that follows through `then` is checked separately. */
export async function modelCheckDocuments(
  documents: readonly PolicyDocument[],
  yieldControl: YieldControl,
  options: ModelCheckOptions = {},
): Promise<PoliciesVerdict> {
  const policies: PolicyVerdict[] = []
  for (const document of documents) {
    const found = await runYielding(modelCheckPolicy(policyOf(document), options), yieldControl)
    policies.push({ policy: document.name, ...found, ...exampleField(document) })
  }
  const found = policies.map(({ verdict }) => verdict)
  return {
    verdict: found.find(one => one === 'refuted') ?? found.find(one => one === 'bounded') ?? 'proved',
    promises: policies.length === 1 ? (policies[0]?.promises ?? []) : policies.flatMap(withPolicyName),
    policies,
  }
}

const SAMPLE_NODES = 4

function exampleField(document: PolicyDocument): Pick<PolicyVerdict, 'example'> {
  const { sample } = testGroupsFor([document.machine, document.with], SAMPLE_NODES)
  const online = { counts: true, offline: false, programs: 'running' } as const
  const nodes = sample.map(({ node, labels }) => ({ ...online, name: node, labels: () => labels }))
  const waves = nodes.length === 0 ? [] : forecastWaves(policyOf(document), nodes, document.name)
  return waves.length === 0 ? {} : { example: { nodes: sample.map(describeTestNode), waves } }
}

/** Maximum number of sentences per scenario that are reported with their scenes. */
const TRACED_SENTENCES_MAX = 100

/** Model-checks each policy and runs its scenarios with traces, which gives an author all feedback on a draft. */
export async function checkDocuments(
  documents: readonly PolicyDocument[],
  yieldControl: YieldControl,
): Promise<PoliciesVerdict> {
  const found = await modelCheckDocuments(documents, yieldControl)
  const policies: PolicyVerdict[] = []
  for (const [index, verdict] of found.policies.entries()) {
    const document = documents[index]
    const scenarios: ScenarioRun[] = []
    if (document !== undefined)
      for (const scenario of document.scenarios ?? [])
        scenarios.push(await traceScenario(document, scenario, yieldControl))
    policies.push(scenarios.length === 0 ? verdict : { ...verdict, scenarios })
  }
  return { ...found, policies }
}

async function traceScenario(
  document: PolicyDocument,
  scenario: Scenario,
  yieldControl: YieldControl,
): Promise<ScenarioRun> {
  const trace: string[] = []
  const scenes: StateSketch[] = []
  const policy = policyOf(withoutDefaultWatch(document))
  const played = runScenario(policy, scenario, undefined, (sentence, play) => {
    if (trace.length === TRACED_SENTENCES_MAX) return
    trace.push(sentence)
    scenes.push(sketchState(play))
  })
  return { ...(await runYielding(played, yieldControl)), story: trace, scenes }
}

/** Runs the scenarios of a policy document. */
export async function runScenarios(
  document: PolicyDocument,
  yieldControl: YieldControl,
): Promise<readonly ScenarioResult[]> {
  const policy = policyOf(withoutDefaultWatch(document))
  const results: ScenarioResult[] = []
  for (const scenario of document.scenarios ?? [])
    results.push(await runYielding(runScenario(policy, scenario), yieldControl))
  return results
}

/** Stubs any other policy that the document names. It may be declared elsewhere and is not under test. */
function policyOf(document: DeclaredPolicy) {
  const resolved = resolvePolicy(document, name => ({ name, uses: 'eventual', with: {} }))
  if (resolved === undefined) throw new TypeError(`the policy ${document.name} was not checked`)
  return resolved
}

function withPolicyName({ policy, promises }: PolicyVerdict): readonly GuaranteeVerdict[] {
  return promises.map(promise => ({ ...promise, name: `${policy}: ${promise.name}` }))
}
