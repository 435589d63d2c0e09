import type { ResolvedPolicy } from '../../../actors/domain/group-plan.ts'
import type { Scenario } from '../../../policies/vocabulary/policy-definition.ts'
import type { ActorEvent } from '../../../actors/domain/instruction.ts'
import { durationMs, isDuration } from '../../../actors/domain/duration.ts'
import { offerTo, type ModelState, type ModelNode, RolloutHarness } from './rollout-harness.ts'

export interface ScenarioResult {
  readonly name: string
  readonly passed: boolean
  /** The sentence that failed, and the actual state. */
  readonly problem?: string
}

/** Maximum number of events per scenario. A full rollout to a thousand nodes needs a few thousand. */
const EVENTS_MAX = 20_000

/**
 * Runs a scenario on nodes n1, n2, …, which all start on the previous revision. Yields after each event, so that it
 * does not block central's event loop.
 */
export function* runScenario(
  policy: ResolvedPolicy,
  scenario: Scenario,
  eventsMax = EVENTS_MAX,
  onSentence: (sentence: string, play: ModelState) => void = () => {},
): Generator<void, ScenarioResult, void> {
  const { name, given, steps } = scenario
  const labels = typeof given === 'number' ? Array.from({ length: given }, () => ({})) : given
  const harness = new RolloutHarness(policy)
  let play = harness.begin(labels.map((own, index) => ({ node: `n${index + 1}`, labels: own })))
  onSentence('a rollout starts', play)
  let moments = 0
  for (const [index, step] of steps.entries()) {
    const failed = (sentence: string, why: string): ScenarioResult => ({
      name,
      passed: false,
      problem: `step ${index + 1}, "${sentence}": ${why}`,
    })
    for (const sentence of sentencesOf(step.when)) {
      try {
        for (const state of runWhen(harness, play, sentence)) {
          play = state
          if (++moments > eventsMax) return failed(sentence, tooLong(eventsMax))
          yield
        }
      } catch (thrown) {
        if (thrown instanceof ScenarioError) return failed(sentence, thrown.message)
        throw thrown
      }
      onSentence(sentence, play)
    }
    for (const sentence of sentencesOf(step.then)) {
      const why = failureOf(() => evaluateThen(play, sentence))
      if (why !== undefined) return failed(sentence, why)
      onSentence(`then ${sentence}`, play)
    }
  }
  return { name, passed: true }
}

function tooLong(eventsMax: number): string {
  return `the scenario exceeds ${eventsMax} events: use shorter durations or fewer nodes`
}

function failureOf(judge: () => string | undefined): string | undefined {
  try {
    return judge()
  } catch (thrown) {
    if (thrown instanceof ScenarioError) return thrown.message
    throw thrown
  }
}

function sentencesOf(text: string | readonly string[] | undefined): readonly string[] {
  return text === undefined ? [] : typeof text === 'string' ? [text] : text
}

/** Scenario sentences: a `when` changes the state, and a `then` asserts on it. Both explain why they fail. */

/** Yields each intermediate state, so that the caller can abort a long sentence. The last one is the result. */
type When = (harness: RolloutHarness, play: ModelState, words: readonly string[]) => Iterable<ModelState>
type Then = (play: ModelState, words: readonly string[]) => string | undefined

/** Selects nodes: `1 node`, `3 nodes`, `all nodes`, `all offered nodes`, or a node name. */
const WHO = '(all nodes|all offered nodes|every node|[0-9]+ nodes?|n[0-9]+)'

const WHENS: readonly (readonly [string, When])[] = [
  [`${WHO} appl(?:y|ies) it`, (harness, play, [who = '']) => report(harness, play, who, 'applied')],
  [`${WHO} stages? it`, (harness, play, [who = '']) => report(harness, play, who, 'staged')],
  [`${WHO} rejects? it`, (harness, play, [who = '']) => report(harness, play, who, 'rejected')],
  [
    `${WHO} (?:go|goes) offline`,
    (harness, play, [who = '']) =>
      // Prefer nodes that have the candidate, because scenarios are about those.
      each(
        play,
        who,
        isOffered,
        ({ counted }) => !counted.offline,
        (now, node) => harness.liveness(now, node, true),
      ),
  ],
  [
    `${WHO} (?:come|comes) online`,
    (harness, play, [who = '']) =>
      each(
        play,
        who,
        isOffered,
        ({ counted }) => counted.offline,
        (now, node) => harness.liveness(now, node, false),
      ),
  ],
  [
    '(n[0-9]+) becomes? unhealthy',
    (harness, play, [who = '']) =>
      play.nodes.some(({ node, counted }) => node === who && counted.progress === null)
        ? [harness.setBroken(play, who)]
        : bake(harness, play, who, 'uptime'),
  ],
  [
    `${WHO} (?:restarts? (?:its|their) process|becomes? unhealthy)`,
    (harness, play, [who = '']) => bake(harness, play, who, 'uptime'),
  ],
  [`${WHO} stays? up for the bake`, (harness, play, [who = '']) => bake(harness, play, who, undefined)],
  [
    '([0-9][0-9a-z.]*) pass(?:es)?',
    (harness, play, [time = '']) => {
      if (!isDuration(time)) throw new ScenarioError(`${time} is not a duration such as 90s or 1h30m`)
      return harness.wait(play, durationMs(time))
    },
  ],
  [
    'a user (promotes|pauses|resumes|aborts)(?: it)?',
    (harness, play, [does = '']) => {
      const type = does.slice(0, -1).toUpperCase()
      if (!harness.handles(play, type))
        throw new ScenarioError(`cannot ${type.toLowerCase()}: ${statusOf(play)}`)
      return [harness.send(play, { type })]
    },
  ],
  [
    'the checks (?:are )?(pass|passed|fail|failed|inconclusive|unknown)',
    (harness, play, [found = '']) => {
      const verdict = found === 'pass' ? 'passed' : found === 'fail' ? 'failed' : found
      return answer(harness, play, 'check', { type: 'CHECKED', verdict, findings: [] })
    },
  ],
  [
    'the calendar (opens|is open|is closed)',
    (harness, play, [how = '']) => {
      const open = how !== 'is closed'
      const event = { type: 'CALENDAR', open, waitMs: open ? 0 : 60_000, reason: open ? null : 'closed' }
      return answer(harness, play, 'calendar', event)
    },
  ],
]

const THENS: readonly (readonly [string, Then])[] = [
  [
    `${WHO} (?:is|are) offered it`,
    (play, [who = '']) => {
      const offered = play.nodes.filter(one => offerTo(play, one) !== 'nothing').map(({ node }) => node)
      const wanted = /^[0-9]/.test(who) ? Number.parseInt(who, 10) : play.nodes.length
      const isSatisfied = who.startsWith('n') ? offered.includes(who) : offered.length === wanted
      return isSatisfied ? undefined : offeredText(play)
    },
  ],
  [
    '([0-9]+ nodes?) for each (\\S+) (?:is|are) offered it',
    (play, [count = '', label = '']) => {
      const values = new Set(play.nodes.flatMap(({ labels }) => labels[label] ?? []))
      if (values.size === 0) return `no node in \`given\` has the label ${label}`
      for (const value of values) {
        const { length } = play.nodes.filter(one => one.labels[label] === value && isOffered(one, play))
        if (length !== Number.parseInt(count, 10))
          return `nodes with ${label}=${value} that are offered it: ${length}`
      }
      return undefined
    },
  ],
  ['no node is offered it', play => (offeredCount(play) === 0 ? undefined : offeredText(play))],
  ['it commits', play => statusUnless(play, play.ending === 'committed')],
  ['it rolls back', play => statusUnless(play, play.ending === 'undone')],
  ['it proceeds to the next policy', play => statusUnless(play, play.ending === 'handed-over')],
  ['it continues', play => statusUnless(play, play.ending === null)],
  ['it is in ([^ ]+)', (play, [state = '']) => statusUnless(play, stateOf(play).split('.').includes(state))],
]

/** The phrases that the error for an unknown phrase suggests. */
const EXAMPLES = {
  when: [
    '3 nodes apply it',
    '3 nodes stage it',
    '3 nodes reject it',
    '3 nodes go offline',
    '3 nodes come online',
    'n1 restarts its process',
    'n1 becomes unhealthy',
    'n1 stays up for the bake',
    '10m pass',
    'a user promotes',
    'a user pauses',
    'a user resumes',
    'a user aborts',
    'the checks pass',
    'the checks fail',
    'the checks are inconclusive',
    'the checks are unknown',
    'the calendar opens',
    'the calendar is closed',
  ],
  then: [
    '3 nodes are offered it',
    '1 node for each zone is offered it',
    'no node is offered it',
    'it commits',
    'it rolls back',
    'it proceeds to the next policy',
    'it continues',
    'it is in STATE',
  ],
}

/** Thrown for a sentence that cannot be run. */
class ScenarioError extends Error {}

function runWhen(harness: RolloutHarness, play: ModelState, sentence: string): Iterable<ModelState> {
  const [when, words] = parseSentence(WHENS, sentence, 'when')
  return when(harness, play, words)
}

/** Returns a description of the actual state, or `undefined` if the sentence holds. */
function evaluateThen(play: ModelState, sentence: string): string | undefined {
  const [then, words] = parseSentence(THENS, sentence, 'then')
  return then(play, words)
}

function parseSentence<Meaning>(
  sentences: readonly (readonly [string, Meaning])[],
  sentence: string,
  kind: keyof typeof EXAMPLES,
): readonly [Meaning, readonly string[]] {
  for (const [pattern, meaning] of sentences) {
    const match = new RegExp(`^${pattern}$`, 'i').exec(sentence.trim())
    if (match !== null) return [meaning, match.slice(1)]
  }
  const known = EXAMPLES[kind].join(', ')
  throw new ScenarioError(`unknown \`${kind}\` phrase. Use one of: ${known}`)
}

function report(
  harness: RolloutHarness,
  play: ModelState,
  who: string,
  phase: 'staged' | 'applied' | 'rejected',
): Iterable<ModelState> {
  const isReady = (one: ModelNode): boolean => {
    const offer = offerTo(play, one)
    const before = one.counted.progress?.phase
    const isOpen = before !== 'applied' && before !== 'rejected' && !one.counted.offline
    return isOpen && (phase === 'applied' ? offer === 'run' : offer !== 'nothing')
  }
  return each(
    play,
    who,
    ({ counted }) => counted.condition?.faults?.[0]?.cause !== 'unhealthy',
    isReady,
    (now, node) => harness.report(now, node, phase),
  )
}

/** Applies an action to each selected node in turn. */
function* each(
  play: ModelState,
  who: string,
  isFirst: (one: ModelNode, play: ModelState) => boolean,
  isReady: (one: ModelNode) => boolean,
  does: (play: ModelState, node: string) => ModelState,
): Generator<ModelState> {
  const named = /^n[0-9]+$/.test(who)
  const ready = play.nodes.filter(one => isReady(one) && (!named || one.node === who))
  const ordered = [...ready.filter(one => isFirst(one, play)), ...ready.filter(one => !isFirst(one, play))]
  const count = /^[0-9]/.test(who) ? Number.parseInt(who, 10) : named ? 1 : ready.length
  if (count > ready.length || count === 0)
    throw new ScenarioError(`${ready.length} of ${play.nodes.length} nodes match and can do this now`)
  let now = play
  for (const { node } of ordered.slice(0, count)) {
    now = does(now, node)
    yield now
  }
}

function isOffered(one: ModelNode, play: ModelState): boolean {
  return offerTo(play, one) !== 'nothing'
}

function answer(
  harness: RolloutHarness,
  play: ModelState,
  question: 'check' | 'calendar',
  event: ActorEvent,
): readonly ModelState[] {
  if (!play.pendingRequests.includes(question))
    throw new ScenarioError(`the policy did not request the ${question}`)
  return [harness.send(play, event)]
}

function offeredCount(play: ModelState): number {
  return play.nodes.filter(one => offerTo(play, one) !== 'nothing').length
}

function offeredText(play: ModelState): string {
  return `${offeredCount(play)} of ${play.nodes.length} nodes are offered it`
}

function statusUnless(play: ModelState, isSatisfied: boolean): string | undefined {
  return isSatisfied ? undefined : statusOf(play)
}

function statusOf(play: ModelState): string {
  const ended = {
    committed: 'the rollout has committed',
    undone: 'the rollout has rolled back',
    'handed-over': 'the rollout has proceeded to the next policy',
  }
  return play.ending === null ? `the rollout is in state ${stateOf(play)}` : ended[play.ending]
}

function stateOf({ run }: ModelState): string {
  const names: string[] = []
  let value: unknown = run.value
  while (typeof value === 'object' && value !== null) {
    const [name = '', inner] = Object.entries(value)[0] ?? []
    names.push(name)
    value = inner
  }
  return [...names, String(value)].join('.')
}

function bake(
  harness: RolloutHarness,
  play: ModelState,
  who: string,
  owes: 'uptime' | undefined,
): Iterable<ModelState> {
  const can = ({ counted }: ModelNode): boolean =>
    counted.progress?.phase === 'applied' && counted.owes !== owes
  return each(play, who, isOffered, can, (now, node) => harness.setOutstanding(now, node, owes))
}
