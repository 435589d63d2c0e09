import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { timeout } from './option-schemas.ts'

/** Checks of one policy, those behind its names included. */
export const CHECKS_MAX = 32

/** What `--check-url` and `--check-program` may call an address or a program. */
export const PROBE_NAME_PATTERN = '^[a-z0-9][a-z0-9._-]{0,63}$'

const limits = { max: { type: 'number' }, min: { type: 'number' } } as const

/** What is measured, and the limit that it keeps to. */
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

/** An address or a program, by the name that the operator of central gave it. A policy can name nothing else. */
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

/** Options of every policy that checks its candidate. */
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

/** The declared checks that options name, with those of a policy that `then` describes in place. */
export function checksNamedBy({ checks, then }: Readonly<Record<string, CborValue>>): readonly string[] {
  const own = Array.isArray(checks) ? checks.filter(one => typeof one === 'string') : []
  const next = (then as { readonly with?: Readonly<Record<string, CborValue>> } | null | undefined)?.with
  return next === undefined || next === null ? own : [...own, ...checksNamedBy(next)]
}
