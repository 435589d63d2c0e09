// Decides whether the answer to a query is evidence about a candidate. NaN and samples from before the change are not.

import type { Clock } from '../../../lib/ports/clock.ts'
import { clipText } from '../../../network/links/clip-text.ts'
import type { PrometheusResult, QueryPrometheus, Series } from './prometheus.ts'
import { sampleAgeQueries } from './sample-ages.ts'

/** How long a check waits for a scrape. This is twice the default interval of Prometheus. */
export const SCRAPE_WAIT_MS_MAX = 120_000
/** A sample must come from the second half of the checked period, or from this long after its start. */
const RUN_MS_ENOUGH = 60_000
const POLL_MS_MAX = 5_000
const QUERY_SHOWN_MAX = 300

/** `gap` explains why the values are incomplete. They can then fail a check, but cannot pass it. */
export type PrometheusEvidence =
  | { readonly values: readonly number[]; readonly gap?: string | undefined }
  | { readonly failure: string }

export interface PrometheusBackend {
  readonly askPrometheus: QueryPrometheus
  readonly clock: Clock
  readonly closing: AbortSignal
}

export interface CheckedNodes {
  /** The wall time since which these nodes have the candidate. */
  readonly fromMs: number
  readonly candidates: ReadonlySet<string>
  readonly isNode: (name: string) => boolean
}

/** Runs a query as soon as Prometheus has samples of the candidate. */
export async function gatherEvidence(
  backend: PrometheusBackend,
  query: string,
  nodes: CheckedNodes,
): Promise<PrometheusEvidence> {
  const ageProblem = await awaitNewSamples(backend, query, nodes)
  if (ageProblem === 'stale')
    return {
      failure: `Prometheus has only samples from before the change, also after ${SCRAPE_WAIT_MS_MAX / 1_000} s: check that its targets are up, or set a bake above the scrape interval`,
    }
  const answer = await backend.askPrometheus(query, backend.closing)
  if ('failure' in answer) return answer
  const values = answer.series.map(({ value }) => value).filter(value => !Number.isNaN(value))
  if (values.length === 0)
    return { failure: 'every series is NaN, for example because no node served a request' }
  const unknownAge = ageProblem && `cannot read the age of its samples: ${ageProblem.failure}`
  return { values, gap: answer.warning ?? undefinedSeries(query, answer.series, nodes) ?? unknownAge }
}

async function awaitNewSamples(
  { askPrometheus, clock, closing }: PrometheusBackend,
  query: string,
  nodes: CheckedNodes,
): Promise<'stale' | Extract<PrometheusResult, { failure: string }> | undefined> {
  const startMs = clock.wallMs()
  const sinceMs = Math.min(startMs, (nodes.fromMs + startMs) / 2, nodes.fromMs + RUN_MS_ENOUGH)
  for (const ageQuery of sampleAgeQueries(query))
    for (let pauseMs = 500; ; pauseMs = Math.min(2 * pauseMs, POLL_MS_MAX)) {
      const nowMs = clock.wallMs()
      const answer = await askPrometheus(ageQuery, closing)
      if ('failure' in answer) return answer
      const isLast = nowMs - startMs >= SCRAPE_WAIT_MS_MAX
      if (hasNewSamples(answer.series, (nowMs - sinceMs) / 1_000, nodes, isLast)) break
      if (isLast || closing.aborted) return 'stale'
      await new Promise<void>(resolve => clock.startTimer(pauseMs, resolve))
    }
  return undefined
}

function hasNewSamples(
  ages: readonly Series[],
  ageMax: number,
  nodes: CheckedNodes,
  isLast: boolean,
): boolean {
  const isOld = ({ value }: Series): boolean => value > ageMax
  const candidatesIn = (all: readonly Series[]): ReadonlySet<string> =>
    new Set(all.flatMap(namesIn).filter(name => nodes.candidates.has(name)))
  const [named, fresh] = [candidatesIn(ages), ages.filter(one => !isOld(one))]
  if (named.size > 0) return candidatesIn(fresh).size === named.size
  // Any target may be a canary. One that is down or stays silent may also have been removed.
  return fresh.length > 0 && (isLast || !ages.some(one => isOld(one) && one.value !== Infinity))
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
