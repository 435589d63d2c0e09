// An instant query reports when it was evaluated, and not when its samples were taken. These queries find their age.

import { parser } from '@prometheus-io/lezer-promql'

/** Maximum number of selectors of one query whose samples are checked. */
const SELECTORS_MAX = 8

/** The labels that usually name a series' node. */
const NODE_LABELS = 'instance, node, host, hostname, pod'
const SAME_TARGET = 'and on (job, instance)'
const SCRAPE_AGE = '(time() - timestamp(up) and up == 1)'
/** How long a target that is down still counts after its last sample. */
const DOWN_RANGE = '15m'

/**
 * Returns one query for each selector that reads the present. It gives the age in seconds of each target's newest
 * sample. The age is infinite for a target that is down, and for a gauge that has ended within the selector's range.
 */
export function sampleAgeQueries(query: string): readonly string[] {
  const queries = new Set<string>()
  parser.parse(query).iterate({
    enter({ name, from, to, node: { parent } }) {
      if (name !== 'VectorSelector') return
      const end = parent?.name === 'MatrixSelector' ? parent.to : to
      if (/^\s*(offset\b|@)/i.test(query.slice(end))) return
      const isCounter = /\b(i?rate|increase)\s*\(\s*$/.test(query.slice(0, from))
      const ages = agesOf(query.slice(from, to), query.slice(to, end), isCounter).join(' or ')
      // A counter of errors may have no series yet.
      queries.add(`min by (${NODE_LABELS}) (${ages}) or on () vector(0)`)
    },
  })
  return [...queries].slice(0, SELECTORS_MAX)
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
