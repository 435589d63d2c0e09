// An instant query reports when it was evaluated, and not when its samples were taken. These queries find their age.

import { parser } from '@prometheus-io/lezer-promql'

/** Maximum number of selectors of one query whose samples are checked. */
const SELECTORS_MAX = 8

/** The labels that usually name a series' node. */
const NODE_LABELS = ['instance', 'node', 'host', 'hostname', 'pod']
const SAME_TARGET = 'and on (job, instance)'
/** The age of the last scrape of each target that is up. */
export const SCRAPE_AGE = '(time() - timestamp(up) and up == 1)'
/** How long a target that is down still counts after its last sample. */
const DOWN_RANGE = '15m'
/** A series or target existed before a change if it has a sample this close to the offer. */
const BEFORE_OFFER_MS = 300_000
/** Maximum characters of node names in one query. This bounds both the query and its answer. */
const NAMES_LENGTH_MAX = 12_000
const DOWN_TARGETS_MAX = 5

/** Expressions for ages in seconds. Their results grow with the fleet, so they are aggregated before use. */
export interface SelectorAges {
  readonly selector: string
  /** Whether each node needs the metric, even if it never had it. This applies to divisors. */
  readonly isRequired: boolean
  /** The age of each series. It is infinite if the target is down, or if a gauge has ended within the range. */
  readonly samples: string
  /** The age of the scrapes that show that a target rightly has no such series. */
  readonly absences: string
  /** The targets that are down, for however long, in the jobs that have such series. */
  readonly outages: string
}

/** Returns the ages for each selector that reads the present. */
export function selectorAgesOf(query: string): readonly SelectorAges[] {
  const found = new Map<string, SelectorAges>()
  const ignoresIdle = />=\s*-Inf/i.test(query)
  const selectors = selectorsOf(query).filter(({ end }) => !/^\s*(offset\b|@)/i.test(query.slice(end)))
  const metricAge = ({ from, to }: Selector): string =>
    `time() - timestamp(${/^[\w:]+/.exec(query.slice(from, to))?.[0] ?? 'up'})`
  // Pushed metrics have no `up`, so the divisor also shows that a node reports.
  const divisor = selectors.find(one => one.isDivisor)
  const reports = divisor === undefined ? SCRAPE_AGE : `${metricAge(divisor)} or ${SCRAPE_AGE}`
  for (const one of selectors) {
    const { from, to, end, isDivisor } = one
    const selector = query.slice(from, to)
    const isCounter = /\b(i?rate|increase)\s*\(\s*$/.test(query.slice(0, from))
    const samples = agesOf(selector, query.slice(to, end), isCounter).join(' or ')
    // The selector's labels may exclude a target that has the metric.
    const excluded = metricAge(one)
    // A counter of errors may have no series yet. A node without the divisor has served no request.
    const isRequired = isDivisor && !ignoresIdle
    const scrapes = isCounter && !isRequired ? `${excluded} or ${reports}` : excluded
    const absences = `(${scrapes}) and on (job) (${samples}) unless on (job, instance) up == 0`
    const outages = `up == 0 and on (job) ${selector}`
    if (found.get(absences)?.isRequired !== true)
      found.set(absences, { selector, isRequired, samples, absences, outages })
  }
  return [...found.values()].slice(0, SELECTORS_MAX)
}

/** Expressions for the time from shortly before a change until now. */
interface SelectorHistory {
  /** The series that matched the selector at any time. */
  readonly matches: string
  /** The targets that went down, and all that are down in the selector's jobs. */
  readonly failures: string
  /** The scrape age of each target in the selector's jobs. It is infinite if the target is down or was removed. */
  readonly jobScrapes: string
}

export function historyOf(
  { selector, samples, outages }: SelectorAges,
  sinceOfferMs: number,
): SelectorHistory {
  const range = `[${Math.ceil((Math.max(0, sinceOfferMs) + BEFORE_OFFER_MS) / 1_000)}s]`
  return {
    // This function keeps the metric name, so it accepts a selector of several metrics.
    matches: `last_over_time(${selector}${range})`,
    failures: `(up == 0 and max_over_time(up${range}) == 1) or (${outages})`,
    jobScrapes: `(${SCRAPE_AGE} or count_over_time(up${range}) * Inf) and on (job) (${samples})`,
  }
}

/** Returns queries for the lowest age of each of these nodes. All other series collapse into one without labels. */
export function nodeAgeQueries(ages: string, nodes: Iterable<string>): readonly string[] {
  const patterns: string[] = []
  // In reverse order, `web.eu` matches before `web`.
  for (const node of [...nodes].sort().toReversed()) {
    const name = node.replaceAll(/[^\w-]/g, '\\$&')
    const hasRoom = (patterns.at(-1)?.length ?? Infinity) + name.length < NAMES_LENGTH_MAX
    patterns.push(hasRoom ? `${patterns.pop()}|${name}` : name)
  }
  const joined = `label_join(${byTarget(ages)}, "names", ",", "${NODE_LABELS.join('", "')}")`
  return patterns.map(names => {
    const pattern = JSON.stringify(`(?:.*,)?(${names})(?:[.:,].*)?`)
    return `min by (name) (label_replace(${joined}, "name", "$1", "names", ${pattern})) or on () vector(0)`
  })
}

/** Returns queries for the targets with the lowest age, the highest finite age, and the highest ages. */
export function extremeAgeQueries(ages: string): readonly string[] {
  const all = byTarget(ages)
  return [`bottomk(1, ${all})`, `topk(1, ${all} < Inf)`, `topk(${DOWN_TARGETS_MAX}, ${all})`].map(
    one => `${one} or on () vector(0)`,
  )
}

/** Rewrites a query so that no selector reads these targets. */
export function withoutInstances(query: string, instances: readonly string[]): string {
  const matchers = [...new Set(instances)].map(one => `instance!=${JSON.stringify(one)}`).join(',')
  return selectorsOf(query).reduceRight((text, { from, to }) => {
    const brace = query.slice(from, to).indexOf('{')
    const [at, added] = brace < 0 ? [to, `{${matchers}}`] : [from + brace + 1, `${matchers},`]
    return text.slice(0, at) + added + text.slice(at)
  }, query)
}

function byTarget(ages: string): string {
  return `min by (${NODE_LABELS.join(', ')}) (${ages})`
}

/** A selector's position in its query. Its range, if any, lies between `to` and `end`. */
interface Selector {
  readonly from: number
  readonly to: number
  readonly end: number
  readonly isDivisor: boolean
}

function selectorsOf(query: string): readonly Selector[] {
  const selectors: Selector[] = []
  let divisorEnd = 0
  parser.parse(query).iterate({
    enter({ name, from, to, node: { parent } }) {
      if (name === 'Div') divisorEnd = Math.max(divisorEnd, parent?.to ?? 0)
      if (name !== 'VectorSelector') return
      const end = parent?.name === 'MatrixSelector' ? parent.to : to
      selectors.push({ from, to, end, isDivisor: from < divisorEnd })
    },
  })
  return selectors
}

function agesOf(selector: string, range: string, isCounter: boolean): readonly string[] {
  // Functions drop the metric name, so they fail on series that differ only in that name.
  const hasOneName = /^[^{]|^\{\s*["']|__name__\s*=[^~]/.test(selector)
  if (!hasOneName && range === '') return [`${SCRAPE_AGE} ${SAME_TARGET} ${selector}`]
  const ages = [
    `time() - timestamp(${selector})`,
    `count_over_time(${selector}[${DOWN_RANGE}]) * Inf ${SAME_TARGET} up == 0`,
  ]
  if (range === '') return ages
  const inRange = `count_over_time(${selector}${range})`
  // After a restart, a process may export a counter only from its first event. A scrape without it is evidence of none.
  if (isCounter) ages.push(`${SCRAPE_AGE} ${SAME_TARGET} ${inRange} unless on (job, instance) ${selector}`)
  return [...ages, `${inRange} * Inf`]
}
