import { DURATION_PATTERN, ZERO_DURATION_PATTERN } from '../../actors/domain/duration.ts'

/** JSON Schemas of options that several policies share. */

/** A waiting time, which may be zero. */
export const duration = {
  type: 'string',
  pattern: DURATION_PATTERN,
  title: 'a duration',
  examples: ['10m', '1h30m', '0s'],
} as const

/** A timeout or interval, which must be positive. */
export const timeout = {
  type: 'string',
  pattern: DURATION_PATTERN,
  not: { pattern: ZERO_DURATION_PATTERN },
  title: 'a duration above zero',
  examples: ['90s', '10m', '1h30m'],
} as const

const share = { type: 'string', pattern: '^(100|[1-9]?[0-9])%$', examples: ['10%'] } as const

const amounts = [
  { type: 'integer', minimum: 1 },
  { type: 'string', pattern: '^(100|[1-9][0-9]?)%$', examples: ['10%'] },
] as const

const where = { type: 'object', minProperties: 1, additionalProperties: { type: 'string' } } as const

/** A set of nodes: a count, a percentage, a label selector, or an amount per label value. */
export const waveSize = {
  anyOf: [
    ...amounts,
    {
      type: 'object',
      additionalProperties: false,
      required: ['where'],
      properties: {
        where,
        count: {
          anyOf: amounts,
          description: 'the number or percentage of the matching nodes. Default: all',
        },
      },
    },
    {
      type: 'object',
      additionalProperties: false,
      required: ['perLabel', 'count'],
      properties: {
        perLabel: { type: 'string', minLength: 1, description: 'a node label, such as `zone`' },
        count: {
          anyOf: amounts,
          description: 'the number or percentage of nodes for each value of the label',
        },
      },
    },
  ],
} as const

/** A set of nodes, or a wave that repeats. This validates the waves of both built-in and custom policies. */
export const anyWave = {
  anyOf: [
    ...waveSize.anyOf,
    {
      type: 'object',
      additionalProperties: false,
      required: ['each'],
      properties: {
        each: { type: 'string', minLength: 1, description: 'a node label. Each of its values gets one wave' },
      },
    },
    {
      type: 'object',
      additionalProperties: false,
      required: ['step'],
      properties: {
        where,
        step: {
          anyOf: amounts,
          description: 'the number or percentage of the matching nodes that each wave adds',
        },
      },
    },
  ],
} as const

export const waveList = { type: 'array', minItems: 1, maxItems: 50, items: anyWave } as const

/** The forms of a reach, for help text. */
export const WAVE_SIZE_FORMS =
  'a number of nodes, a percentage, `{ where: LABELS }`, `{ where: LABELS, count: N }` or `{ perLabel: LABEL, count: N }`'

/** A failure budget: a number or percentage of nodes. */
export const budget = { anyOf: [{ type: 'integer', minimum: 0 }, share] } as const

/** Options shared by all policies that activate candidates. */
export const processTimeouts = {
  prepareTimeout: { ...timeout, description: 'how long a process may take to prepare' },
  applyTimeout: { ...timeout, description: 'how long a process may take to apply' },
} as const
export const PROCESS_TIMEOUTS = { prepareTimeout: '30s', applyTimeout: '60s' } as const

/** The policy for the rest of a rollout, by name or inline. */
export const then = {
  anyOf: [
    { type: 'string', minLength: 1, maxLength: 128 },
    {
      type: 'object',
      additionalProperties: false,
      required: ['uses'],
      properties: { uses: { type: 'string' }, with: { type: 'object' } },
    },
  ],
} as const

/** The action when nodes take too long to apply the candidate. */
export const onTimeout = {
  enum: ['rollback-if-refused', 'rollback', 'pause'],
  description:
    'what happens at the timeout. By default the rollout rolls back if a process rejected the candidate or hangs, and pauses otherwise',
} as const
export const ON_TIMEOUT = 'rollback-if-refused'
