import type {
  PlayedScenario,
  PoliciesVerdict,
  PolicyVerdict,
  PromiseVerdict,
  Scene,
} from '../contract/verdict-views.ts'
import type { PolicyDocument } from '../manifest/manifest-document.ts'
import { resolvePolicy } from '../../../policies/resolve-policy.ts'
import type { Scenario } from '../../../policies/vocabulary/policy-definition.ts'
import { sceneOf } from './play.ts'
import { playScenario, type ScenarioResult } from './play-scenarios.ts'
import { provePolicy, type ProofOptions } from './prove-policy.ts'

/** Lets others have their turn. */
export type Breathe = () => Promise<void>

/** Proves policies as they stand in manifests. What follows them by `then` is proved for itself. */
export async function proveDocuments(
  documents: readonly PolicyDocument[],
  breathe: Breathe,
  options: ProofOptions = {},
): Promise<PoliciesVerdict> {
  const policies: PolicyVerdict[] = []
  for (const document of documents) {
    const found = await breathing(provePolicy(policyOf(document), options), breathe)
    policies.push({ policy: document.name, ...found })
  }
  const found = policies.map(({ verdict }) => verdict)
  return {
    verdict: found.find(one => one === 'refuted') ?? found.find(one => one === 'bounded') ?? 'proved',
    promises: policies.length === 1 ? (policies[0]?.promises ?? []) : policies.flatMap(named),
    policies,
  }
}

/** Sentences of one scenario that are told with their scenes. */
const TOLD_SENTENCES_MAX = 100

/** The proof, and the scenarios beside each policy as stories: all that an author wants to know of a draft. */
export async function checkDocuments(
  documents: readonly PolicyDocument[],
  breathe: Breathe,
): Promise<PoliciesVerdict> {
  const found = await proveDocuments(documents, breathe)
  const policies: PolicyVerdict[] = []
  for (const [index, verdict] of found.policies.entries()) {
    const document = documents[index]
    const scenarios: PlayedScenario[] = []
    if (document !== undefined)
      for (const scenario of document.scenarios ?? []) scenarios.push(await told(document, scenario, breathe))
    policies.push(scenarios.length === 0 ? verdict : { ...verdict, scenarios })
  }
  return { ...found, policies }
}

async function told(document: PolicyDocument, scenario: Scenario, breathe: Breathe): Promise<PlayedScenario> {
  const story: string[] = []
  const scenes: Scene[] = []
  const played = playScenario(policyOf(document), scenario, undefined, (sentence, play) => {
    if (story.length === TOLD_SENTENCES_MAX) return
    story.push(sentence)
    scenes.push(sceneOf(play))
  })
  return { ...(await breathing(played, breathe)), story, scenes }
}

/** Plays the scenarios that stand beside a policy. */
export async function playScenarios(
  document: PolicyDocument,
  breathe: Breathe,
): Promise<readonly ScenarioResult[]> {
  const policy = policyOf(document)
  const results: ScenarioResult[] = []
  for (const scenario of document.scenarios ?? [])
    results.push(await breathing(playScenario(policy, scenario), breathe))
  return results
}

async function breathing<Result>(steps: Generator<void, Result, void>, breathe: Breathe): Promise<Result> {
  let step = steps.next()
  while (step.done !== true) {
    await breathe()
    step = steps.next()
  }
  return step.value
}

/** Another policy that a file names may be declared elsewhere: it is not what is asked about. */
function policyOf(document: PolicyDocument) {
  const resolved = resolvePolicy(document, name => ({ name, uses: 'eventual', with: {} }))
  if (resolved === undefined) throw new TypeError(`the policy ${document.name} was not checked`)
  return resolved
}

function named({ policy, promises }: PolicyVerdict): readonly PromiseVerdict[] {
  return promises.map(promise => ({ ...promise, name: `${policy}: ${promise.name}` }))
}
