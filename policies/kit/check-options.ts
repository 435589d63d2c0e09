import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import type { OptionProblem } from '../vocabulary/policy-definition.ts'
import { timeout } from './option-schemas.ts'

/** Maximum number of checks per policy, including referenced Check resources. */
export const CHECKS_MAX = 32

/** Valid names for `--check-url` and `--check-program`. */
export const PROBE_NAME_PATTERN = '^[a-z0-9][a-z0-9._-]{0,63}$'

const limits = { max: { type: 'number' }, min: { type: 'number' } } as const

/** Schema of a check on a measurement and its limits. */
const measured = (source: string, description: string) => ({
  type: 'object',
  additionalProperties: false,
  required: [source],
  minProperties: 2,
  properties: {
    [source]: { type: 'string', minLength: 1, description },
    ...limits,
    worseThanControl: { type: 'string', pattern: '^[0-9]{1,4}%$' },
  },
})

/** Schema of a check on a URL or program. A policy can only use names that central's operator defined. */
const probed = (source: string, flag: string) => ({
  type: 'object',
  additionalProperties: false,
  required: [source],
  properties: {
    [source]: {
      type: 'string',
      pattern: PROBE_NAME_PATTERN,
      description: `a name defined by \`konor up ${flag}\`, such as smoke`,
    },
    ...limits,
  },
})

/** JSON Schemas of the forms of one check. */
export const CHECK_FORMS = [
  measured('metric', 'the name of a metric that processes report'),
  measured('prometheus', 'a PromQL query. The check uses its highest value'),
  measured('heartbeat', 'an agent statistic, such as `loopLagMs`'),
  probed('url', '--check-url NAME=URL'),
  probed('program', '--check-program NAME=PATH'),
]

const named = { type: 'string', minLength: 1, maxLength: 128, description: 'the name of a declared Check' }

/** Options shared by all policies that run checks. */
export const checkOptions = {
  checks: {
    type: 'array',
    maxItems: CHECKS_MAX,
    items: { anyOf: [...CHECK_FORMS, named] },
    description: 'the health checks that must pass, inline or as names of Check resources',
  },
  checkEvery: { ...timeout, description: 'how often the checks run. A failed check rolls back immediately' },
  onInconclusive: {
    enum: ['pause', 'rollback'],
    description: 'what happens when the checks are inconclusive',
  },
} as const
export const CHECK_DEFAULTS = { checks: [], checkEvery: '1m', onInconclusive: 'pause' } as const

/** The schema accepts `worseThanControl` for a query, but no check can evaluate it. */
export function comparedQueryProblems(checks: CborValue): readonly OptionProblem[] {
  const message = 'a Prometheus query has no control nodes to compare with: use `max` or `min`'
  return (checks as readonly CborValue[]).flatMap((check, index) =>
    typeof check === 'object' && check !== null && 'prometheus' in check && 'worseThanControl' in check
      ? [{ at: ['checks', index, 'worseThanControl'], message }]
      : [],
  )
}

/** Returns the names of the Check resources that the options reference, including those of an inline `then` policy. */
export function checksNamedBy({ checks, then }: Readonly<Record<string, CborValue>>): readonly string[] {
  const own = Array.isArray(checks) ? checks.filter(one => typeof one === 'string') : []
  const next = (then as { readonly with?: Readonly<Record<string, CborValue>> } | null | undefined)?.with
  return next === undefined || next === null ? own : [...own, ...checksNamedBy(next)]
}
