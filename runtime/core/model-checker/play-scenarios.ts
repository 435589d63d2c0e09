import type { ResolvedPolicy } from '../../../actors/vocabulary/group-plan.ts'
import type { Scenario } from '../../../policies/vocabulary/policy-definition.ts'
import type { ActorEvent } from '../../../actors/vocabulary/instruction.ts'
import { durationMs, isDuration } from '../../../actors/vocabulary/duration.ts'
import { offerTo, type Play, type PlayNode, Stage } from './play.ts'

export interface ScenarioResult {
  readonly name: string
  readonly passed: boolean
  /** The sentence that failed, and what was so instead. */
  readonly problem?: string
}

/** Moments of one scenario: a thousand nodes that take every step of a rollout need a few thousand. */
const MOMENTS_MAX = 20_000

/**
 * Nodes are called n1, n2, …; all of them run the revision before. It yields after each moment, so that a central that
 * plays goes on with everything else.
 */
export function* playScenario(
  policy: ResolvedPolicy,
  scenario: Scenario,
  momentsMax = MOMENTS_MAX,
  onSentence: (sentence: string, play: Play) => void = () => {},
): Generator<void, ScenarioResult, void> {
  const { name, given, steps } = scenario
  const labels = typeof given === 'number' ? Array.from({ length: given }, () => ({})) : given
  const stage = new Stage(policy)
  let play = stage.begin(labels.map((own, index) => ({ node: `n${index + 1}`, labels: own })))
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
        for (const moment of playWhen(stage, play, sentence)) {
          play = moment
          if (++moments > momentsMax) return failed(sentence, tooLong(momentsMax))
          yield
        }
      } catch (thrown) {
        if (thrown instanceof Impossible) return failed(sentence, thrown.message)
        throw thrown
      }
      onSentence(sentence, play)
    }
    for (const sentence of sentencesOf(step.then)) {
      const why = wrongWith(() => judgeThen(play, sentence))
      if (why !== undefined) return failed(sentence, why)
      onSentence(`then ${sentence}`, play)
    }
  }
  return { name, passed: true }
}

function tooLong(momentsMax: number): string {
  return `the scenario exceeds ${momentsMax} events: use shorter durations or fewer nodes`
}

function wrongWith(judge: () => string | undefined): string | undefined {
  try {
    return judge()
  } catch (thrown) {
    if (thrown instanceof Impossible) return thrown.message
    throw thrown
  }
}

function sentencesOf(text: string | readonly string[] | undefined): readonly string[] {
  return text === undefined ? [] : typeof text === 'string' ? [text] : text
}

/**
 * The sentences of scenarios. One `when` changes the play, one `then` says whether it is so; both say what is wrong
 * with a sentence that cannot come true.
 */

/** Gives each moment that it comes to, so that a long sentence can be left. The last one is what comes of it. */
type When = (stage: Stage, play: Play, words: readonly string[]) => Iterable<Play>
type Then = (play: Play, words: readonly string[]) => string | undefined

/** How many: `1 node`, `3 nodes`, `all nodes`, `all offered nodes`, or a node by its name. */
const WHO = '(all nodes|all offered nodes|every node|[0-9]+ nodes?|n[0-9]+)'

const WHENS: readonly (readonly [string, When])[] = [
  [`${WHO} appl(?:y|ies) it`, (stage, play, [who = '']) => report(stage, play, who, 'applied')],
  [`${WHO} stages? it`, (stage, play, [who = '']) => report(stage, play, who, 'staged')],
  [`${WHO} rejects? it`, (stage, play, [who = '']) => report(stage, play, who, 'rejected')],
  [
    `${WHO} (?:go|goes) offline`,
    (stage, play, [who = '']) =>
      // Those that have the candidate go first: that is what a story is about.
      each(
        play,
        who,
        hasIt,
        ({ told }) => !told.offline,
        (now, node) => stage.liveness(now, node, true),
      ),
  ],
  [
    `${WHO} (?:come|comes) online`,
    (stage, play, [who = '']) =>
      each(
        play,
        who,
        hasIt,
        ({ told }) => told.offline,
        (now, node) => stage.liveness(now, node, false),
      ),
  ],
  [`${WHO} restarts? (?:its|their) process`, (stage, play, [who = '']) => bake(stage, play, who, 'uptime')],
  [`${WHO} stays? up for the bake`, (stage, play, [who = '']) => bake(stage, play, who, undefined)],
  [
    '([0-9][0-9a-z.]*) pass(?:es)?',
    (stage, play, [time = '']) => {
      if (!isDuration(time)) throw new Impossible(`${time} is not a duration such as 90s or 1h30m`)
      return stage.wait(play, durationMs(time))
    },
  ],
  [
    'a user (promotes|pauses|resumes|aborts)(?: it)?',
    (stage, play, [does = '']) => {
      const type = does.slice(0, -1).toUpperCase()
      if (!stage.takes(play, type)) throw new Impossible(`cannot ${type.toLowerCase()}: ${statusOf(play)}`)
      return [stage.tell(play, { type })]
    },
  ],
  [
    'the checks (?:are )?(pass|passed|fail|failed|inconclusive|unknown)',
    (stage, play, [found = '']) => {
      const verdict = found === 'pass' ? 'passed' : found === 'fail' ? 'failed' : found
      return answer(stage, play, 'check', { type: 'CHECKED', verdict, findings: [] })
    },
  ],
  [
    'the calendar (opens|is open|is closed)',
    (stage, play, [how = '']) => {
      const open = how !== 'is closed'
      const event = { type: 'CALENDAR', open, waitMs: open ? 0 : 60_000, reason: open ? null : 'closed' }
      return answer(stage, play, 'calendar', event)
    },
  ],
]

const THENS: readonly (readonly [string, Then])[] = [
  [
    `${WHO} (?:is|are) offered it`,
    (play, [who = '']) => {
      const offered = play.nodes.filter(one => offerTo(play, one) !== 'nothing').map(({ node }) => node)
      const wanted = /^[0-9]/.test(who) ? Number.parseInt(who, 10) : play.nodes.length
      const isSo = who.startsWith('n') ? offered.includes(who) : offered.length === wanted
      return isSo ? undefined : offeredText(play)
    },
  ],
  [
    '([0-9]+ nodes?) for each (\\S+) (?:is|are) offered it',
    (play, [count = '', label = '']) => {
      const values = new Set(play.nodes.flatMap(({ labels }) => labels[label] ?? []))
      if (values.size === 0) return `no node in \`given\` has the label ${label}`
      for (const value of values) {
        const { length } = play.nodes.filter(one => one.labels[label] === value && hasIt(one, play))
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

/** Deprecated phrases and their replacements. Scenarios may still use them, but no message suggests them. */
const DEPRECATED_PHRASES: readonly (readonly [RegExp, string])[] = [
  [/ (comes?) back$/i, ' $1 online'],
  [/^somebody /i, 'a user '],
  [/^nobody /i, 'no node '],
  [/^it goes back$/i, 'it rolls back'],
  [/^it hands over$/i, 'it proceeds to the next policy'],
  [/^it goes on$/i, 'it continues'],
]

/** A sentence that cannot be played, with the reason. */
class Impossible extends Error {}

function playWhen(stage: Stage, play: Play, sentence: string): Iterable<Play> {
  const [when, words] = understood(WHENS, sentence, 'when')
  return when(stage, play, words)
}

/** What is so instead; undefined when the sentence is true. */
function judgeThen(play: Play, sentence: string): string | undefined {
  const [then, words] = understood(THENS, sentence, 'then')
  return then(play, words)
}

function understood<Meaning>(
  sentences: readonly (readonly [string, Meaning])[],
  sentence: string,
  kind: string,
): readonly [Meaning, readonly string[]] {
  const current = DEPRECATED_PHRASES.reduce((text, [old, now]) => text.replace(old, now), sentence.trim())
  for (const [pattern, meaning] of sentences) {
    const match = new RegExp(`^${pattern}$`, 'i').exec(current)
    if (match !== null) return [meaning, match.slice(1)]
  }
  const known = sentences.map(([pattern]) => exampleOf(pattern)).join(', ')
  throw new Impossible(`unknown \`${kind}\` phrase. Use one of: ${known}`)
}

/** A sentence that a pattern takes, to learn from. */
function exampleOf(pattern: string): string {
  return pattern
    .replace(WHO, '3 nodes')
    .replace('([0-9]+ nodes?) for each (\\S+)', '1 node for each zone')
    .replace('([0-9][0-9a-z.]*) pass(?:es)?', '10m pass')
    .replace(/\(\?:([^|)]*)[^)]*\)\??/g, '$1')
    .replace('([^ ]+)', 'STATE')
    .replaceAll('s?', '')
}

function report(
  stage: Stage,
  play: Play,
  who: string,
  phase: 'staged' | 'applied' | 'rejected',
): Iterable<Play> {
  const isReady = (one: PlayNode): boolean => {
    const offer = offerTo(play, one)
    const before = one.told.progress?.phase
    const isOpen = before !== 'applied' && before !== 'rejected' && !one.told.offline
    return isOpen && (phase === 'applied' ? offer === 'run' : offer !== 'nothing')
  }
  return each(
    play,
    who,
    () => true,
    isReady,
    (now, node) => stage.report(now, node, phase),
  )
}

/** Does something to as many nodes as are meant, one after the other. */
function* each(
  play: Play,
  who: string,
  isFirst: (one: PlayNode, play: Play) => boolean,
  isReady: (one: PlayNode) => boolean,
  does: (play: Play, node: string) => Play,
): Generator<Play> {
  const named = /^n[0-9]+$/.test(who)
  const ready = play.nodes.filter(one => isReady(one) && (!named || one.node === who))
  const ordered = [...ready.filter(one => isFirst(one, play)), ...ready.filter(one => !isFirst(one, play))]
  const count = /^[0-9]/.test(who) ? Number.parseInt(who, 10) : named ? 1 : ready.length
  if (count > ready.length || count === 0)
    throw new Impossible(`${ready.length} of ${play.nodes.length} nodes match and can do this now`)
  let now = play
  for (const { node } of ordered.slice(0, count)) {
    now = does(now, node)
    yield now
  }
}

function hasIt(one: PlayNode, play: Play): boolean {
  return offerTo(play, one) !== 'nothing'
}

function answer(
  stage: Stage,
  play: Play,
  question: 'check' | 'calendar',
  event: ActorEvent,
): readonly Play[] {
  if (!play.asked.includes(question)) throw new Impossible(`the policy did not request the ${question}`)
  return [stage.tell(play, event)]
}

function offeredCount(play: Play): number {
  return play.nodes.filter(one => offerTo(play, one) !== 'nothing').length
}

function offeredText(play: Play): string {
  return `${offeredCount(play)} of ${play.nodes.length} nodes are offered it`
}

function statusUnless(play: Play, isSo: boolean): string | undefined {
  return isSo ? undefined : statusOf(play)
}

function statusOf(play: Play): string {
  const ended = {
    committed: 'the rollout has committed',
    undone: 'the rollout has rolled back',
    'handed-over': 'the rollout has proceeded to the next policy',
  }
  return play.ending === null ? `the rollout is in state ${stateOf(play)}` : ended[play.ending]
}

function stateOf({ run }: Play): string {
  const names: string[] = []
  let value: unknown = run.value
  while (typeof value === 'object' && value !== null) {
    const [name = '', inner] = Object.entries(value)[0] ?? []
    names.push(name)
    value = inner
  }
  return [...names, String(value)].join('.')
}

function bake(stage: Stage, play: Play, who: string, owes: 'uptime' | undefined): Iterable<Play> {
  const can = ({ told }: PlayNode): boolean => told.progress?.phase === 'applied' && told.owes !== owes
  return each(play, who, hasIt, can, (now, node) => stage.owes(now, node, owes))
}
