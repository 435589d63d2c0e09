// Decides whether the answer to a query is evidence about a candidate. NaN and samples from before the change are not.

import type { Clock } from '../../../lib/ports/clock.ts'
import { clipText } from '../../../network/links/clip-text.ts'
import type { QueryPrometheus, Series } from './prometheus.ts'
import {
  extremeAgeQueries,
  historyOf,
  nodeAgeQueries,
  SCRAPE_AGE,
  type SelectorAges,
  selectorAgesOf,
  withoutInstances,
} from './sample-ages.ts'

/** How long a check waits for a scrape. This is twice the default interval of Prometheus. */
export const SCRAPE_WAIT_MS_MAX = 120_000
/** A sample must come from the second half of the checked period, or from this long after its start. */
const RUN_MS_ENOUGH = 60_000
const POLL_MS_MAX = 5_000
const QUERY_SHOWN_MAX = 300
const NAMES_SHOWN_MAX = 3

/**
 * `gap` explains why the values are incomplete. They can then fail a check, but cannot pass it.
 * `basis` states what they rest on, unless that is a series of each node with the candidate.
 */
export type PrometheusEvidence =
  | {
      readonly values: readonly number[]
      readonly gap?: string | undefined
      readonly basis?: string | undefined
    }
  | { readonly failure: string }

export interface PrometheusBackend {
  readonly askPrometheus: QueryPrometheus
  readonly clock: Clock
  readonly closing: AbortSignal
}

export interface CheckedNodes {
  /** The wall time at which the first node was offered the candidate. */
  readonly offeredAtMs: number
  /** The wall time since which these nodes have the candidate. */
  readonly fromMs: number
  readonly candidates: ReadonlySet<string>
  /** All nodes of the group. A node outside it may be a load balancer that reports on them. */
  readonly group: ReadonlySet<string>
  readonly isNode: (name: string) => boolean
}

/** What Prometheus has for one selector. */
type Coverage =
  | { readonly is: 'complete' }
  /** The series name no node of the group. */
  | { readonly is: 'anonymous'; readonly down: readonly string[] }
  /** Prometheus scrapes these nodes, and they rightly have no series. */
  | { readonly is: 'unmatched'; readonly nodes: readonly string[] }
  /** These nodes have no series, and the change may be the cause. */
  | {
      readonly is: 'missing'
      readonly nodes: readonly string[]
      readonly why: 'unscraped' | 'ended' | 'divisor'
    }
  | { readonly is: 'stale'; readonly nodes: readonly string[]; readonly down: readonly string[] }
  | { readonly is: 'unreadable'; readonly failure: string }

/** Runs a query as soon as Prometheus has samples of the candidate. */
export async function gatherEvidence(
  backend: PrometheusBackend,
  query: string,
  nodes: CheckedNodes,
): Promise<PrometheusEvidence> {
  const coverages = await awaitNewSamples(backend, query, nodes)
  const stale = coverages.find(one => one.is === 'stale')
  if (stale !== undefined) return { failure: staleText(query, stale) }
  const answer = await backend.askPrometheus(query, backend.closing)
  if ('failure' in answer) return answer
  const values = answer.series.map(({ value }) => value).filter(value => !Number.isNaN(value))
  if (values.length === 0)
    return { failure: 'every series is NaN, for example because no node served a request' }
  const isAnonymous = coverages.every(one => one.is === 'anonymous')
  // The answer may name nodes in a label that the age queries do not read.
  const named = new Set(answer.series.flatMap(namesIn).filter(name => nodes.group.has(name)))
  const gap =
    answer.warning ??
    undefinedSeries(query, answer.series, nodes) ??
    (isAnonymous ? omittedNodes(query, named, nodes) : coverages.map(one => gapOf(query, one)).find(Boolean))
  return { values, gap, basis: basisOf(coverages, isAnonymous && named.size === 0) }
}

async function awaitNewSamples(
  { askPrometheus, clock, closing }: PrometheusBackend,
  query: string,
  nodes: CheckedNodes,
): Promise<readonly Coverage[]> {
  const startMs = clock.wallMs()
  const sinceMs = Math.min(startMs, (nodes.fromMs + startMs) / 2, nodes.fromMs + RUN_MS_ENOUGH)
  const failures: string[] = []
  const readAges: ReadAges = async queries => {
    const ages: Age[] = []
    for (const ageQuery of queries) {
      if (failures.length > 0 || closing.aborted) break
      const ageMax = (clock.wallMs() - sinceMs) / 1_000
      const answer = await askPrometheus(ageQuery, closing)
      if ('failure' in answer) failures.push(answer.failure)
      else ages.push(...answer.series.map(one => ({ ...one, isOld: one.value > ageMax })))
    }
    return ages
  }
  const coverages: Coverage[] = []
  for (const selector of selectorAgesOf(query))
    for (let pauseMs = 500; ; pauseMs = Math.min(2 * pauseMs, POLL_MS_MAX)) {
      const isLast = clock.wallMs() - startMs >= SCRAPE_WAIT_MS_MAX
      const coverage = await readCoverage(readAges, selector, nodes, clock.wallMs(), isLast)
      if (failures[0] !== undefined) return [...coverages, { is: 'unreadable', failure: failures[0] }]
      if (isLast || closing.aborted || (coverage.is !== 'stale' && coverage.is !== 'missing')) {
        coverages.push(coverage)
        break
      }
      await new Promise<void>(resolve => clock.startTimer(pauseMs, resolve))
    }
  return coverages
}

type Age = Series & { readonly isOld: boolean }
type ReadAges = (queries: readonly string[]) => Promise<readonly Age[]>

async function readCoverage(
  readAges: ReadAges,
  selector: SelectorAges,
  { candidates, group, offeredAtMs }: CheckedNodes,
  nowMs: number,
  isLast: boolean,
): Promise<Coverage> {
  const { samples, absences, outages } = selector
  const own = await readAges(nodeAgeQueries(samples, candidates))
  const absent = notNamedIn(own, candidates)
  const waiting = notNamedIn(
    own.filter(one => !one.isOld),
    candidates,
  )
  if (waiting.length > absent.length) return { is: 'stale', nodes: waiting, down: [] }
  if (absent.length === candidates.size) {
    const extremes = await readAges(extremeAgeQueries(samples))
    // Any target may be a canary. One that is down or stays silent may also have been removed.
    if (!isLast && extremes.some(one => one.isOld && one.value !== Infinity))
      return { is: 'stale', nodes: [], down: [] }
    const others = candidates.size === 0 ? [] : [...group].filter(name => !candidates.has(name))
    if (!(await namesAny(readAges, samples, others)) && !(await namesAny(readAges, outages, absent))) {
      const down = extremes.flatMap(one => (one.value === Infinity ? (one.labels['instance'] ?? []) : []))
      const [newest] = extremes
      return newest?.isOld === true ? { is: 'stale', nodes: [], down } : { is: 'anonymous', down }
    }
  }
  if (absent.length === 0) return { is: 'complete' }
  const scrapes = await readAges(nodeAgeQueries(absences, absent))
  const missing = notNamedIn(
    scrapes.filter(one => !one.isOld),
    absent,
  )
  const gap = await findMissing(readAges, selector, missing, nowMs - offeredAtMs)
  return gap ?? { is: 'unmatched', nodes: absent }
}

/**
 * Only some nodes have the metrics of a database or a leader. A node needs no series if Prometheus scrapes it, and it
 * had none before the change either. Returns undefined if that holds for all these nodes.
 */
async function findMissing(
  readAges: ReadAges,
  selector: SelectorAges,
  nodes: readonly string[],
  sinceOfferMs: number,
): Promise<Coverage | undefined> {
  const read = async (
    ages: string,
    counts: (age: Age) => boolean = () => true,
  ): Promise<ReadonlySet<string>> =>
    new Set((await readAges(nodeAgeQueries(ages, nodes))).filter(counts).flatMap(namesIn))
  const { matches, failures, jobScrapes } = historyOf(selector, sinceOfferMs)
  const scraped = await read(SCRAPE_AGE, one => !one.isOld)
  const failed = await read(failures)
  // A fresh scrape of the host's exporter does not replace one of the service that would have the series.
  const overdue = await read(jobScrapes, one => one.isOld)
  const unscraped = nodes.filter(name => !scraped.has(name) || failed.has(name) || overdue.has(name))
  if (unscraped.length > 0) return { is: 'missing', nodes: unscraped, why: 'unscraped' }
  const matched = await read(matches)
  const ended = nodes.filter(name => matched.has(name))
  if (ended.length > 0) return { is: 'missing', nodes: ended, why: 'ended' }
  return selector.isRequired && nodes.length > 0 ? { is: 'missing', nodes, why: 'divisor' } : undefined
}

async function namesAny(readAges: ReadAges, ages: string, nodes: readonly string[]): Promise<boolean> {
  for (const query of nodeAgeQueries(ages, nodes))
    if (notNamedIn(await readAges([query]), nodes).length < nodes.length) return true
  return false
}

function notNamedIn(all: readonly Series[], nodes: Iterable<string>): readonly string[] {
  const named = new Set(all.flatMap(namesIn))
  return [...nodes].filter(name => !named.has(name))
}

function staleText(query: string, { nodes, down }: Extract<Coverage, { is: 'stale' }>): string {
  if (down.length > 0)
    return `a selector matches only targets that stopped reporting (${listOf(down)}). If they are unrelated to the change, use the query ${clipText(withoutInstances(query, down), 2 * QUERY_SHOWN_MAX)}`
  return `Prometheus has only samples from before the change${nodes.length > 0 ? ` for ${listOf(nodes)}` : ''}, also after ${SCRAPE_WAIT_MS_MAX / 1_000} s: check that its targets are up, or set a bake above the scrape interval`
}

function gapOf(query: string, coverage: Coverage): string | undefined {
  if (coverage.is === 'unreadable') return `cannot read the age of its samples: ${coverage.failure}`
  if (coverage.is !== 'missing') return undefined
  const nodes = listOf(coverage.nodes)
  if (coverage.why === 'ended')
    return `the answer is partial: the series of ${nodes} ended, and the change may be the cause. If the metric moves between nodes, query a recording rule without node labels`
  if (coverage.why === 'divisor')
    return `the answer is partial: the divisor has series of other nodes, but none of ${nodes}. To ignore such nodes, use the query (${clipText(query, QUERY_SHOWN_MAX)}) >= -Inf`
  return `the answer is partial: Prometheus has series of other nodes, but none of ${nodes}. Scrape every node with the candidate and check that its targets are up, or query a recording rule without node labels`
}

function omittedNodes(
  query: string,
  named: ReadonlySet<string>,
  { candidates }: CheckedNodes,
): string | undefined {
  const omitted = [...candidates].filter(name => !named.has(name))
  const isFiltered = /[<>]|\b(topk|bottomk|unless)\b/.test(query)
  if (named.size === 0 || omitted.length === 0 || isFiltered) return undefined
  return `the answer is partial: it has series of other nodes, but none of ${listOf(omitted)}. To ignore such nodes, use the query (${clipText(query, QUERY_SHOWN_MAX)}) >= -Inf`
}

function basisOf(coverages: readonly Coverage[], isAnonymous: boolean): string | undefined {
  const unmatched = coverages.flatMap(one => (one.is === 'unmatched' ? one.nodes : []))
  if (unmatched.length > 0)
    return `Prometheus scrapes ${listOf(unmatched)}, but a selector matches no series there`
  if (!isAnonymous) return undefined
  const down = coverages.flatMap(one => (one.is === 'anonymous' ? one.down : []))
  return `based on series that name no node with the candidate${down.length > 0 ? `; ${listOf(down)} stopped reporting` : ''}`
}

function listOf(names: readonly string[]): string {
  const distinct = [...new Set(names)]
  const shown = clipText(distinct.slice(0, NAMES_SHOWN_MAX).join(', '), QUERY_SHOWN_MAX)
  return distinct.length > NAMES_SHOWN_MAX ? `${shown} and others` : shown
}

/** An idle node has the ratio 0/0. That is harmless only if the series belongs to a node without the candidate. */
function undefinedSeries(query: string, all: readonly Series[], nodes: CheckedNodes): string | undefined {
  const isCandidate = (name: string): boolean => nodes.candidates.has(name)
  const nodeLabels = new Set(
    all.flatMap(({ labels }) =>
      Object.keys(labels).filter(key => spellings(labels[key] ?? '').some(isCandidate)),
    ),
  )
  const isElsewhere = (one: Series): boolean =>
    !namesIn(one).some(isCandidate) &&
    (namesIn(one).some(nodes.isNode) || Object.keys(one.labels).some(key => nodeLabels.has(key)))
  const { length } = all.filter(one => Number.isNaN(one.value) && !isElsewhere(one))
  if (length === 0) return undefined
  return `${length} of ${all.length} series ${length === 1 ? 'is' : 'are'} NaN, so a node with the candidate may serve no requests. To ignore idle nodes, use the query (${clipText(query, QUERY_SHOWN_MAX)}) >= -Inf`
}

function namesIn({ labels }: Series): readonly string[] {
  return Object.values(labels).flatMap(spellings)
}

/** A label names a node as `web-1`, `web-1:9100` or `web-1.example:9100`. */
function spellings(label: string): readonly string[] {
  const host = label.replace(/:\d+$/, '')
  return [host, host.replace(/\..*/, '')]
}
