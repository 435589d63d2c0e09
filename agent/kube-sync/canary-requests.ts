import type { Durations } from '../../actors/domain/durations.ts'
import { NO_REQUESTS, REQUEST_SLOT_MS, type RequestCount } from '../../actors/domain/request-counts.ts'
import type { NodeRequests } from '../../actors/domain/request-reports.ts'
import {
  judgeRequests,
  type RequestEvidence,
  type RequestVerdict,
} from '../../runtime/monitoring/checks/requests/judge-requests.ts'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { RequestHistory } from '../groups/request-history.ts'
import { type PodPorts, PodReader, type PodReading, sampleSizeOf, type ScrapeSettings } from './pod-reader.ts'

/** Each new status is written to central's journal. */
const TEXT_LASTS_MS = 15_000
/**
 * A new pod has no past, so the other pods supply its usual rates. An idle minute follows them, because they do not
 * predict its amount of traffic: clients keep their connections.
 */
const IDLE_MINUTE = Array.from({ length: 60_000 / REQUEST_SLOT_MS }, () => NO_REQUESTS)

/** Slow answers only warn. The pod has no past on its own host, which may be a slow one. */
export type RequestRules = ScrapeSettings &
  Pick<RequestEvidence, 'bakeMs' | 'progressTimeoutMs' | 'onRefusals'>

export interface RequestFinding {
  readonly verdict: RequestVerdict['verdict']
  readonly text: string
  readonly isUnjudged?: boolean
  /** About refusals and slow answers that do not reject the change. */
  readonly warnings?: readonly string[]
}

/** Both have their newest slot first. */
interface Slots {
  readonly counts: readonly RequestCount[]
  readonly durations: readonly Durations[]
}

/** Reads one canary pod and the Deployment's other pods, and asks central's judge. */
export class CanaryRequests {
  finding: RequestFinding = { verdict: 'inconclusive', text: 'it was not scraped yet' }
  readonly #rules: RequestRules
  readonly #ports: PodPorts
  /** By the name of the pod, with the time of its last scrape. */
  readonly #readers = new Map<string, { readonly reader: PodReader; readonly second: number }>()
  readonly #own: RequestHistory
  readonly #others: RequestHistory
  #memory: RequestEvidence['memory']
  /** The sources that any of the pods has shown. */
  readonly #sources = new Set<PodReading['source'] & string>()
  #logProblem: string | undefined
  /** The time of the first complete scrape. */
  #sinceMs: number | undefined
  #dueMs = -Infinity
  #textUntilMs = -Infinity

  constructor(rules: RequestRules, ports: PodPorts, nowMs: number) {
    this.#rules = rules
    this.#ports = ports
    this.#own = new RequestHistory(Math.floor(nowMs / 1_000) - 1)
    this.#others = new RequestHistory(Math.floor(nowMs / 1_000) - 1)
  }

  /** Updates `finding` if a scrape is due. Never rejects. */
  async collect(canary: KubeObject, ready: readonly KubeObject[], nowMs: number): Promise<void> {
    if (nowMs < this.#dueMs) return
    this.#dueMs = Infinity
    const second = Math.floor(nowMs / 1_000)
    const controls = ready.slice(0, sampleSizeOf(ready[0], this.#rules))
    for (const name of this.#readers.keys())
      if (![canary, ...controls].some(({ metadata }) => metadata.name === name)) this.#readers.delete(name)
    for (const history of [this.#own, this.#others]) history.advanceTo(second)
    const [own, ...others] = await Promise.all([
      this.#read(canary, this.#own, nowMs),
      ...controls.map(pod => this.#read(pod, this.#others, nowMs)),
    ])
    this.#dueMs = nowMs + REQUEST_SLOT_MS
    const problem = own ?? (others.includes(undefined) ? undefined : others[0])
    const next: RequestFinding =
      problem === undefined ? this.#judge(nowMs) : { verdict: 'unknown', text: problem }
    if (next.verdict !== 'passed' && next.verdict === this.finding.verdict && nowMs < this.#textUntilMs)
      return
    this.finding = next
    this.#textUntilMs = nowMs + TEXT_LASTS_MS
  }

  /** Returns the problem, if any. */
  async #read(pod: KubeObject, history: RequestHistory, nowMs: number): Promise<string | undefined> {
    const { name } = pod.metadata
    const [second, isCanary] = [Math.floor(nowMs / 1_000), history === this.#own]
    const last = this.#readers.get(name)
    const reader = last?.reader ?? new PodReader(this.#rules, this.#ports)
    const reading = await reader.read(pod, nowMs, isCanary && this.#sources.has('counter'))
    if (typeof reading === 'string') return `cannot scrape ${isCanary ? 'it' : `pod ${name}`}: ${reading}`
    this.#readers.set(name, { reader, second })
    if (reading.source !== undefined) this.#sources.add(reading.source)
    if (isCanary) {
      // The change itself may have broken the source that works on the other pods.
      const problem =
        (this.#sources.has('counter') ? reading.scrapeProblem : undefined) ??
        (this.#sources.has('log') ? reading.logProblem : undefined)
      if (problem !== undefined) return `cannot scrape it: ${problem}`
      this.#logProblem = reading.logProblem
    }
    // A first scrape has all requests since the pod's start. Only the canary's belong to the trial.
    if (reading.count !== undefined && (!reading.isFirst || isCanary))
      history.add({ ...reading.count, durations: reading.durations }, last?.second ?? second - 1, false)
    return undefined
  }

  #judge(nowMs: number): RequestFinding {
    const candidateMs = nowMs - (this.#sinceMs ??= nowMs)
    const second = Math.floor(nowMs / 1_000)
    const [own, others] = [slotsOf(this.#own, second), slotsOf(this.#others, second)]
    const usual = {
      counts: [...IDLE_MINUTE, ...others.counts],
      durations: [...IDLE_MINUTE.map(() => []), ...others.durations],
    }
    const { verdict, findings, isUnjudged, warning, slowWarning, memory } = judgeRequests({
      ...this.#rules,
      wave: [nodeOf(candidateMs, own, usual)],
      controls: [nodeOf(null, others, { counts: [], durations: [] })],
      memory: this.#memory,
    })
    this.#memory = memory
    const text =
      this.#sources.size > 0
        ? aboutPods(findings[0] ?? '')
        : noSourceText(this.#rules.metric, this.#logProblem)
    if ((verdict === 'passed' || isUnjudged) && candidateMs < this.#rules.bakeMs)
      return { verdict: 'inconclusive', text: isUnjudged ? 'it has counted too few requests so far' : text }
    return {
      verdict,
      text,
      isUnjudged,
      warnings: [warning, slowWarning].flatMap(one => (one ? aboutPods(one) : [])),
    }
  }
}

function slotsOf(history: RequestHistory, second: number): Slots {
  return { counts: history.recent(second), durations: history.durations(second, false)?.recent ?? [] }
}

function nodeOf(candidateMs: number | null, recent: Slots, baseline: Slots): NodeRequests {
  const durations = { recent: recent.durations, baseline: baseline.durations }
  return {
    candidateMs,
    processes: [{ process: 'it', recent: recent.counts, baseline: baseline.counts, durations }],
  }
}

function noSourceText(metric: string | undefined, logProblem: string | undefined): string {
  const counter = metric === undefined ? 'known request counter' : `counter ${metric} with a status label`
  const advice =
    logProblem === undefined
      ? 'Log each request, or set canary.scrape and canary.metric'
      : `Its log is unreadable: ${logProblem}`
  return `it has no ${counter}, so its requests are untested and uptime decides. ${advice}`
}

/** What the judge calls "before" was measured on the other pods too. */
function aboutPods(text: string): string {
  return text
    .replace('it got slower with the change', 'it is slower with the change')
    .replace(/on nodes without it( and [\d.]+% before)?/, 'on the other pods')
    .replace(/rose from (\S+ m?s) to (\S+ m?s)(, against .*)?/, 'is $2, against $1 on the other pods')
    .replace(/(answers took over .*?, against \d+%) before.*/, '$1 on the other pods')
    .replace('on the other nodes', 'on the other pods')
}
