// The compiler runs these tests: the build fails if a line after an expected error compiles.

import test from 'ava'
import { groupAddress, lockAddress } from '../../../actors/domain/addresses.ts'
import { send, spawn, emit, type Instruction } from '../../../actors/domain/instruction.ts'
import { defineStatechart, type On } from '../../../actors/domain/statechart.ts'
import { allOf } from '../../../policies/kit/shared-transitions.ts'
import type { PolicyDefinition } from '../../../policies/vocabulary/policy-definition.ts'
import type { JobEvent } from '../../../actors/job/context.ts'
import { inputOf } from '../leader/input-of.ts'
import { type ActorRecord, isInState } from './actor-record.ts'

test('send accepts only the events of the addressed kind', t => {
  const group = groupAddress('web')
  const event = { type: 'ROLLOUT_SETTLED', revision: 1, rejected: 0, unanswered: 0 } as const
  t.deepEqual(send(group, event), { do: 'tell', to: group, event })
  // @ts-expect-error: misspelled event type
  send(group, { type: 'ROLLOUT_RESUME' })
  // @ts-expect-error: misspelled field
  send(group, { type: 'ROLLOUT_SETTLED', revision: 1, rejections: 0, unanswered: 0 })
  // @ts-expect-error: misspelled optional field
  send(group, { type: 'RETRY', expectReply: true })
  // @ts-expect-error: event of another kind
  send(group, { type: 'ACQUIRE', job: 'j1' })
})

test('spawn accepts only the input of the addressed kind', t => {
  const address = lockAddress('web')
  t.deepEqual(spawn(address, { resource: 'web' }), { do: 'spawn', address, input: { resource: 'web' } })
  // @ts-expect-error: misspelled field
  spawn(address, { resourse: 'web' })
})

test('a statechart names only its own events, guards, actions and delays', t => {
  const define = defineStatechart<object>()
  const lock = {
    kind: 'lock',
    name: 'lock@1',
    initialContext: () => ({}),
    guards: { isFree: () => true },
    updates: { hold: () => ({}) },
    instructions: { grant: () => [] },
  } as const
  const delays = { lease: () => 1 }
  const chart = define({
    ...lock,
    delays,
    config: { on: { ACQUIRE: { guard: 'isFree', actions: ['hold', 'grant'] } }, after: { lease: {} } },
  })
  t.is(chart.delays, delays)
  // @ts-expect-error: misspelled event type
  define({ ...lock, config: { states: { free: { on: { RELEASE: {}, AQUIRE: {} } } } } })
  // @ts-expect-error: misspelled guard
  define({ ...lock, config: { always: { guard: 'isFre' } } })
  // @ts-expect-error: misspelled action
  define({ ...lock, config: { entry: ['hold', 'grnat'] } })
  // @ts-expect-error: misspelled action with parameters
  define({ ...lock, config: { exit: { type: 'grnat', params: {} } } })
  // @ts-expect-error: misspelled delay
  define({ ...lock, delays, config: { after: { leese: {} } } })
  // @ts-expect-error: delay in a statechart without delays
  define({ ...lock, config: { after: { lease: {} } } })
})

test('a built-in policy names only the vocabulary', t => {
  const machines: PolicyDefinition['machine'][] = [
    { on: { FACTS: { guard: 'no-nodes', actions: 'observe' } }, after: { bake: 'baked' } },
    // @ts-expect-error: misspelled event type
    { on: { FACT: {} } },
    // @ts-expect-error: misspelled guard
    { always: { guard: 'no-node' } },
    // @ts-expect-error: misspelled operand
    { always: { guard: allOf('no-nodes', 'any-reject') } },
    // @ts-expect-error: misspelled action
    { entry: 'comit' },
    // @ts-expect-error: misspelled delay
    { after: { progresTimeout: {} } },
  ]
  t.is(machines.length, 6)
})

const defineJob = defineStatechart<object>()
const job = {
  kind: 'job',
  name: 'job@1',
  initialContext: () => ({}),
  guards: { isAbort: (_: object, { mode }: On<JobEvent, 'CANCEL'>) => mode === 'abort-and-observe' },
  updates: { setGroup: (_: object, { group }: On<JobEvent, 'GROUP_DUE'>) => ({ group }) },
  instructions: {},
} as const

test('a config in a separate constant names only its own events', t => {
  const config = { on: { CANCEL: {}, GROUP_WITHDRAWN: {} } } as const
  t.is(defineJob({ ...job, config }).config, config)
  const misspelled = { on: { CANCEL: {}, GROUP_WITHDRAW: {} } } as const
  // @ts-expect-error: misspelled event type
  defineJob({ ...job, config: misspelled })
})

test('a transition targets only a sibling or a child state', t => {
  const due = { initial: 'late', states: { late: {} } } as const
  const chart = defineJob({
    ...job,
    config: { on: { CANCEL: '.due' }, states: { due, idle: { always: { target: 'due.late' } } } },
  })
  t.is(chart.config.states?.['due'], due)
  // @ts-expect-error: misspelled target
  defineJob({ ...job, config: { states: { due, idle: { always: { target: 'dew' } } } } })
  // @ts-expect-error: child of another state
  defineJob({ ...job, config: { states: { due, idle: { on: { CANCEL: '.late' } } } } })
  // @ts-expect-error: misspelled initial state
  defineJob({ ...job, config: { initial: 'dew', states: { due } } })
  // @ts-expect-error: misspelled key
  defineJob({ ...job, config: { states: { due: { always: { target: 'due', gaurd: 'isAbort' } } } } })
})

test('a guard or action handles only events that have the fields it declares', t => {
  const on = { GROUP_STARTED: { actions: 'setGroup' }, CANCEL: { guard: 'isAbort' } } as const
  t.is(defineJob({ ...job, config: { on } }).config.on, on)
  // @ts-expect-error: the event has no group
  defineJob({ ...job, config: { on: { CANCEL: { actions: 'setGroup' } } } })
  // @ts-expect-error: the event has no mode
  defineJob({ ...job, config: { on: { GROUP_DUE: { guard: 'isAbort' } } } })
  // @ts-expect-error: any event can enter a state
  defineJob({ ...job, config: { entry: 'setGroup' } })
})

test("isInState accepts only the states of the actor's kind", t => {
  const record = { snapshot: { value: { rolling: 'paused' } } } as unknown as ActorRecord<'job'>
  t.true(isInState(record, 'rolling', 'paused'))
  // @ts-expect-error: misspelled state
  isInState(record, 'roling')
  // @ts-expect-error: state of another kind
  isInState(record, 'steady')
  // @ts-expect-error: child of another state
  isInState(record, 'locking', 'paused')
  // @ts-expect-error: state of no kind
  isInState(record as ActorRecord, 'roling')
})

test("an input has the body that its command's handler takes", t => {
  const caller = { principal: 'system', scopes: ['system'] } as const
  t.deepEqual(inputOf(caller, 'drain-node', { node: 'a' }).body, { node: 'a' })
  // @ts-expect-error: missing field
  inputOf(caller, 'cancel', { job: 'j1' })
  // @ts-expect-error: misspelled optional field
  inputOf(caller, 'remove-node', { node: 'a', rotated: true })
  // @ts-expect-error: field for a command that takes none
  inputOf(caller, 'freeze', { group: 'web' })
  // @ts-expect-error: wrong body for a module's command
  inputOf(caller, 'pull-state', { node: 'a' })
})

test('an actor emits only known events and requests only known effects', t => {
  const instructions: Instruction[] = [
    emit('rollout.stalled', {}),
    // @ts-expect-error: misspelled event
    emit('rollout.staled', {}),
    { do: 'effect', key: 'k', kind: 'replan', data: null },
    // @ts-expect-error: misspelled effect
    { do: 'effect', key: 'k', kind: 'replann', data: null },
  ]
  t.deepEqual(instructions[0], { do: 'emit', event: 'rollout.stalled', data: {} })
})
