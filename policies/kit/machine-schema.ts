import { DURATION_PATTERN } from '../../actors/domain/duration.ts'
import { ACTION_DESCRIPTIONS, GUARD_DESCRIPTIONS, type Description } from '../vocabulary/descriptions.ts'
import { POLICY_EVENTS } from './check-machine.ts'
import { IGNORED_MACHINE_FIELDS, IGNORED_STATE_FIELDS, IGNORED_TRANSITION_FIELDS } from './plain-machine.ts'

type Json = Readonly<Record<string, unknown>>

/**
 * Returns the JSON Schema of a statechart, for completion and hints in editors. Central validates with
 * `check-machine.ts` instead, which has clearer errors.
 */
export function machineSchemas(): Readonly<Record<string, Json>> {
  const transitions = ref('Transitions')
  const actions = { anyOf: [ref('Action'), { type: 'array', items: ref('Action') }] }
  const state = {
    type: 'object',
    additionalProperties: false,
    properties: {
      ...notes([...IGNORED_MACHINE_FIELDS, ...IGNORED_STATE_FIELDS]),
      id: { type: 'string', description: 'an ID that targets can refer to as `#ID`' },
      description: {
        type: 'string',
        description: 'what the state waits for. Rollout status shows this text',
      },
      type: { enum: ['final', 'parallel', 'atomic', 'compound'] },
      initial: { type: 'string', description: 'the first child state' },
      states: { type: 'object', additionalProperties: ref('State') },
      entry: actions,
      exit: actions,
      always: {
        ...transitions,
        description: 'eventless transitions. The first one whose guard passes runs immediately',
      },
      on: {
        type: 'object',
        additionalProperties: false,
        properties: Object.fromEntries(POLICY_EVENTS.map(event => [event, transitions])),
      },
      after: {
        type: 'object',
        propertyNames: {
          anyOf: [
            { pattern: DURATION_PATTERN },
            { pattern: '^[0-9]+$', description: 'milliseconds' },
            { type: 'string', description: 'the name of an option that holds a duration' },
          ],
        },
        additionalProperties: transitions,
      },
    },
  }
  const transition = {
    type: 'object',
    additionalProperties: false,
    properties: {
      ...notes(IGNORED_TRANSITION_FIELDS),
      target: { type: 'string' },
      guard: ref('Guard'),
      actions,
      reenter: { type: 'boolean' },
      description: { type: 'string' },
    },
  }
  const one = { anyOf: [{ type: 'string', description: 'the target state' }, transition] }
  return {
    State: state,
    Transitions: { anyOf: [...one.anyOf, { type: 'array', items: one }] },
    Guard: { anyOf: [...referenceSchemas(GUARD_DESCRIPTIONS), operatorSchema()] },
    Action: { anyOf: referenceSchemas(ACTION_DESCRIPTIONS) },
  }
}

function ref(name: string): Json {
  return { $ref: `#/$defs/${name}` }
}

function notes(fields: readonly string[]): Json {
  return Object.fromEntries(fields.map(field => [field, { description: 'accepted and ignored' }]))
}

/** The shorthand for `and`, `or` and `not`. */
function operatorSchema(): Json {
  const guards = { type: 'array', minItems: 1, items: ref('Guard') }
  const properties = { and: guards, or: guards, not: ref('Guard') }
  return { type: 'object', additionalProperties: false, minProperties: 1, maxProperties: 1, properties }
}

/** A name without parameters may be a plain string. Other names require `{ type, params }`. */
function referenceSchemas(meanings: Readonly<Record<string, Description>>): readonly Json[] {
  return Object.entries(meanings).flatMap(([name, { means, params }]): Json[] => {
    const type = { const: name, description: means }
    const object = { type: 'object', description: means, additionalProperties: false }
    if (params === undefined) return [type, { ...object, required: ['type'], properties: { type } }]
    const properties = Object.fromEntries(
      Object.entries(params).map(([param, description]) => [param, { description }]),
    )
    const given = { type: 'object', required: Object.keys(params), properties }
    return [{ ...object, required: ['type', 'params'], properties: { type, params: given } }]
  })
}
