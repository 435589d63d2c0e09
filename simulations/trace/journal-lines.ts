import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { type Evidence, journalPeriods, type ReadRecord } from '../checkers/evidence.ts'
import type { GroupPlan } from '../cluster/topology.ts'
import type { TraceLine } from '../world/trace-log.ts'

type Output = ReadRecord['outputs'][number]
type Data = Output['data']

/** Maximum length of a reason in a line. */
const REASON_CHARS_MAX = 140

/** A phase shorter than this gets no line. */
const BRIEF_PHASE_MS = 250

/** Journal events that no other line covers. */
const OTHER_EVENTS: Readonly<Record<string, (data: Data) => readonly [string, string]>> = {
  'node.draining': ({ node }) => [text(node), 'is draining'],
  'node.removed': ({ node }) => [text(node), 'was removed from the cluster'],
  'node.liveness': ({ node, liveness }) => ['central', `marked ${text(node)} as ${text(liveness)}`],
  'subscription.left': ({ node, group }) => [text(node), `left ${text(group)}`],
  'subscription.absent': ({ node, group }) => [
    'central',
    `marked ${text(node)} as absent from ${text(group)}`,
  ],
  'subscription.returned': ({ node, group }) => [
    'central',
    `marked ${text(node)} as present in ${text(group)} again`,
  ],
  'token.revoked': ({ group }) => ['central', `revoked a token of ${text(group)}`],
  'configset.deleted': ({ path }) => ['central', `deleted ${text(path)}`],
  'group.deleted': ({ group }) => [text(group), 'was deleted'],
  'cluster.frozen': ({ by }) => ['central', `was frozen by ${principal(by)}: new rollouts wait`],
  'cluster.thawed': () => ['central', 'was thawed'],
  'rollout.paused': ({ group, reason }) => [text(group), `paused: ${short(reason)}`],
  'rollout.silent': ({ group, nodes }) => [text(group), `skips the silent nodes ${String(nodes)}`],
  'rollout.soaking': ({ group }) => [text(group), 'waits for the soak in its upstream groups'],
  'rollout.stalled': ({ group }) => [
    text(group),
    'pauses, because its upstream groups do not run the change',
  ],
  'rollout.stopped': ({ group, reason }) => [text(group), `does not get the change: ${short(reason)}`],
  'rollout.resumed': ({ group }) => [text(group), 'resumed'],
  'alert.raised': ({ kind, subject }) => ['central', `raised the alert ${text(kind)} for ${text(subject)}`],
  'alert.cleared': ({ kind, subject }) => ['central', `cleared the alert ${text(kind)} for ${text(subject)}`],
  'keyring.moved': ({ generation, phase }) => [
    'central',
    `moved gossip key ${text(generation)} to phase ${text(phase)}`,
  ],
}

/**
 * Builds trace lines from the journal's inputs and outputs: accepted changes, each node's progress, policy decisions
 * with their basis, and job outcomes.
 */
export function journalLines({ topology, afterSeq = 0, ...written }: JournalEvidence): TraceLine[] {
  // Records that a restore discarded appear until that restore. After it, the journal continues from the backup.
  return journalPeriods(written).flatMap(({ fromMs, untilMs, records }) => {
    const tracer = new JournalTracer(topology.groups)
    for (const record of records) {
      tracer.add(record)
      if (record.record.seq === afterSeq) tracer.lines.length = 0
    }
    return tracer.lines.filter(({ atMs }) => atMs >= fromMs && atMs < untilMs)
  })
}

type JournalEvidence = Pick<Evidence, 'records' | 'restores' | 'topology'> & { readonly afterSeq?: number }

class JournalTracer {
  readonly lines: TraceLine[] = []
  readonly #groups: readonly GroupPlan[]
  /** Each node's phase, keyed by `GROUP REVISION`. */
  readonly #phases = new Map<string, Map<string, string>>()
  readonly #members = new Map<string, Set<string>>()
  readonly #offline = new Set<string>()
  /** First revision with each content, keyed by `GROUP DIGEST`. */
  readonly #contents = new Map<string, number>()
  /** The last traced phase, keyed by `NODE GROUP`. */
  readonly #lastPhase = new Map<
    string,
    { readonly revision: string; readonly line: TraceLine; readonly turns: number }
  >()
  #turns = 0
  #atMs = 0

  constructor(groups: readonly GroupPlan[]) {
    this.#groups = groups
  }

  add({ atMs, inputs, outputs }: ReadRecord): void {
    this.#atMs = atMs
    for (const { route, body } of inputs) if (route === 'report') this.#report(body)
    for (const { type, data } of outputs) this.#output(type, data, outputs)
  }

  #addLine(who: string, what: string): void {
    this.#turns++
    this.lines.push({ atMs: this.#atMs, who, what, kind: 'turn' })
  }

  /**
   * Adds a line for a node's phase. It replaces the previous phase's line if that was brief and no other event came
   * between.
   */
  #addPhaseLine(node: string, group: string, revision: string, what: string): void {
    const key = `${node} ${group}`
    const last = this.#lastPhase.get(key)
    const line: TraceLine = { atMs: this.#atMs, who: node, what }
    const isPassed =
      last?.revision === revision &&
      last.turns === this.#turns &&
      this.#atMs - last.line.atMs <= BRIEF_PHASE_MS
    if (isPassed) this.lines.splice(this.lines.lastIndexOf(last.line), 1)
    this.lines.push(line)
    this.#lastPhase.set(key, { revision, line, turns: this.#turns })
  }

  #report({ node, groups }: Data): void {
    for (const { group, progress } of (groups ?? []) as unknown as readonly Data[]) {
      if (typeof progress !== 'object' || progress === null) continue
      const { revision, phase, reason } = progress as Data
      const phases = this.#phasesOf(text(group), revision)
      if (phase === 'staging' || phases.get(text(node)) === phase) continue
      phases.set(text(node), text(phase))
      const what = `${text(phase)} revision ${text(revision)} of ${text(group)}`
      const more =
        phase === 'activated' ? ', waiting for processes' : phase === 'rejected' ? `: ${short(reason)}` : ''
      this.#addPhaseLine(text(node), text(group), text(revision), what + more)
    }
  }

  #output(type: string, data: Data, together: readonly Output[]): void {
    const { group, revision, node, reason } = data
    this.#count(type, data)
    const plain = OTHER_EVENTS[type]?.(data)
    if (plain !== undefined) return this.#addLine(...plain)
    if (type === 'node.joined') return void this.lines.push(joined(this.#atMs, data))
    switch (type) {
      case 'job.accepted':
        return this.#addLine(jobName(data), `was accepted from ${principal(data['by'])}${contents(together)}`)
      case 'group.declared':
        return this.#addLine(
          text(group),
          `was declared: ${list(data['sets'])} with policy ${this.#policyOf(text(group))}`,
        )
      case 'rollout.started':
        return this.#addLine(
          text(group),
          `started to roll out revision ${text(revision)} for ${jobName(data)}`,
        )
      case 'rollout.undone':
        return this.#addLine(
          text(group),
          `rolled back revision ${text(revision)}: ${short(reason)}${this.#laggingNodes(data)}`,
        )
      case 'group.committed':
        return this.#addLine(text(group), this.#commit(data))
      case 'subscription.rejected':
        // The node's report already has a line, unless central recorded the rejection for an unresponsive node.
        return this.#phasesOf(text(group), revision).get(text(node)) === 'rejected'
          ? undefined
          : this.#addLine(
              text(node),
              `counts as rejecting revision ${text(revision)} of ${text(group)}: ${short(reason)}`,
            )
      case 'job.ended':
        return this.#addLine(jobName(data), describeJobEnd(data))
      default:
    }
  }

  #count(type: string, { group, node, liveness }: Data): void {
    if (type === 'subscription.joined' || type === 'subscription.returned')
      this.#membersOf(text(group)).add(text(node))
    if (type === 'subscription.left' || type === 'subscription.absent')
      this.#membersOf(text(group)).delete(text(node))
    if (type === 'node.removed') for (const members of this.#members.values()) members.delete(text(node))
    if (type === 'node.liveness' && liveness === 'offline') this.#offline.add(text(node))
    if (type === 'node.liveness' && liveness === 'alive') this.#offline.delete(text(node))
  }

  #commit({ group, revision, digest }: Data): string {
    const content = `${text(group)} ${text(digest)}`
    const before = this.#contents.get(content)
    if (before === undefined) this.#contents.set(content, Number(revision))
    const restoredNote = before === undefined ? '' : ` with the content of revision ${before}`
    const members = this.#membersOf(text(group))
    if (members.size === 0)
      return `committed revision ${text(revision)}${restoredNote} immediately: no node has joined yet`
    const phases = [...members].map(node => this.#phasesOf(text(group), revision).get(node))
    const applied = phases.filter(phase => phase === 'applied').length
    const staged = phases.filter(phase => phase !== undefined && phase !== 'rejected').length
    if (staged === 0) return `committed revision ${text(revision)}${restoredNote}`
    const offline = [...members].filter(node => this.#offline.has(node)).length
    const isStrong = this.#groups.find(({ name }) => name === group)?.policy.uses === 'strong'
    const count = isStrong
      ? `staged by ${staged} of ${members.size}`
      : `applied by ${applied} of ${members.size}`
    const offlineNote = offline === 0 ? '' : `, ${offline} offline`
    return `committed revision ${text(revision)}${restoredNote}: ${count} nodes${offlineNote}`
  }

  /** Lists the nodes that blocked a rollout, if its reason names none. */
  #laggingNodes({ group, revision, reason }: Data): string {
    if (text(reason).startsWith('rejected') || text(reason).includes('still blocked: ')) return ''
    const phases = this.#phasesOf(text(group), revision)
    const missing = [...this.#membersOf(text(group))].filter(node => !phases.has(node)).toSorted()
    return missing.length === 0 ? '' : ` (no report from ${missing.join(', ')})`
  }

  #policyOf(group: string): string {
    const { policy } = this.#groups.find(({ name }) => name === group) ?? {}
    return policy === undefined ? 'its policy' : policy.uses
  }

  #membersOf(group: string): Set<string> {
    const members = this.#members.get(group) ?? new Set()
    this.#members.set(group, members)
    return members
  }

  #phasesOf(group: string, revision: CborValue | undefined): Map<string, string> {
    const key = `${group} ${text(revision)}`
    const phases = this.#phases.get(key) ?? new Map<string, string>()
    this.#phases.set(key, phases)
    return phases
  }
}

function joined(atMs: number, { node, groups }: Data): TraceLine {
  return { atMs, who: text(node), what: `joined ${list(groups)}` }
}

function contents(together: readonly Output[]): string {
  const sets = together
    .filter(({ type }) => type === 'configset.declared')
    .map(({ data }) => `${text(data['path'])} version ${text(data['version'])}`)
  return sets.length === 0 ? '' : `: ${sets.join(', ')}`
}

function describeJobEnd({ state, reason, groups }: Data): string {
  const outcomes = ((groups ?? []) as unknown as readonly Data[]).map(
    ({ group, outcome, revision }) =>
      `${text(group)} ${text(outcome)}${revision === null ? '' : ` at revision ${text(revision)}`}`,
  )
  const why = outcomes.length > 0 ? outcomes.join(', ') : short(reason)
  return why === '' ? text(state) : `${text(state)}: ${why}`
}

/** Job IDs are replaced with readable names once the trace is complete. */
function jobName({ job }: Data): string {
  return `job ${text(job)}`
}

function principal(by: CborValue | undefined): string {
  return text(by).replace(/^(key|node)\//, '')
}

function list(items: CborValue | undefined): string {
  return Array.isArray(items) ? items.map(item => text(item as CborValue)).join(' and ') : text(items)
}

function short(reason: CborValue | undefined): string {
  const whole = text(reason)
  return whole.length <= REASON_CHARS_MAX ? whole : `${whole.slice(0, REASON_CHARS_MAX - 1)}…`
}

function text(value: CborValue | undefined): string {
  if (typeof value === 'string') return value
  return value === undefined || value === null ? '' : String(value as number | boolean | bigint)
}
