import { DURATION_PATTERN, NO_TIME_PATTERN } from '../../actors/vocabulary/duration.ts'

/** JSON Schemas of options that several policies have. */

/** How long something is left alone, which may be not at all. */
export const duration = {
  type: 'string',
  pattern: DURATION_PATTERN,
  title: 'a duration',
  examples: ['10m', '1h30m', '0s'],
} as const

/** How long something may take, or how often it happens. */
export const timeout = {
  type: 'string',
  pattern: DURATION_PATTERN,
  not: { pattern: NO_TIME_PATTERN },
  title: 'a duration above zero',
  examples: ['90s', '10m', '1h30m'],
} as const

const share = { type: 'string', pattern: '^(100|[1-9]?[0-9])%$', examples: ['10%'] } as const

const amounts = [
  { type: 'integer', minimum: 1 },
  { type: 'string', pattern: '^(100|[1-9][0-9]?)%$', examples: ['10%'] },
] as const

/** Nodes of a group: a count, a share, labels that they have, or so many for each value of a label. */
export const reach = {
  anyOf: [
    ...amounts,
    {
      type: 'object',
      additionalProperties: false,
      required: ['where'],
      properties: {
        where: { type: 'object', minProperties: 1, additionalProperties: { type: 'string' } },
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

/** The ways to write a reach, for people. */
export const REACH_FORMS =
  'a number of nodes, a percentage, `{ where: LABELS }` or `{ perLabel: LABEL, count: N }`'

/** How many nodes may fail: a number, or a share. */
export const budget = { anyOf: [{ type: 'integer', minimum: 0 }, share] } as const

/** Options of every policy that activates candidates. */
export const processTimeouts = {
  prepareTimeout: { ...timeout, description: 'how long a process may take to prepare' },
  applyTimeout: { ...timeout, description: 'how long a process may take to apply' },
} as const
export const PROCESS_TIMEOUTS = { prepareTimeout: '30s', applyTimeout: '60s' } as const

/** What decides the rest of a rollout: the name of a policy, or one described in place. */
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

/** What becomes of a rollout that nodes take too long to apply. */
export const onTimeout = {
  enum: ['rollback-if-refused', 'rollback', 'pause'],
  description:
    'what happens at the timeout. By default the rollout rolls back if a process rejected the candidate or hangs, and pauses otherwise',
} as const
export const ON_TIMEOUT = 'rollback-if-refused'
