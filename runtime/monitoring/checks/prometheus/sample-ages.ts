// An instant query reports when it was evaluated, and not when its samples were taken. These queries find their age.

import { parser } from '@prometheus-io/lezer-promql'

/** Maximum number of selectors of one query whose samples are checked. */
const SELECTORS_MAX = 8

/** The labels that usually name a series' node. */
const NODE_LABELS = 'instance, node, host, hostname, pod'

/**
 * Returns one query for each selector that reads the present. It gives the age in seconds of each target's newest
 * sample. The age is infinite for a target that is down and still has samples in the selector's range.
 */
export function sampleAgeQueries(query: string): readonly string[] {
  const queries = new Set<string>()
  parser.parse(query).iterate({
    enter({ name, from, to, node: { parent } }) {
      if (name !== 'VectorSelector') return
      const end = parent?.name === 'MatrixSelector' ? parent.to : to
      if (/^\s*(offset\b|@)/i.test(query.slice(end))) return
      const down = end === to ? '' : ` or count_over_time(${query.slice(from, end)}) * Inf`
      const ages = `time() - timestamp(${query.slice(from, to)})${down}`
      // A counter of errors may have no series yet.
      queries.add(`min by (${NODE_LABELS}) (${ages}) or on () vector(0)`)
    },
  })
  return [...queries].slice(0, SELECTORS_MAX)
}
