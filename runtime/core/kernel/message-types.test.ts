// The compiler runs these tests: the build fails if a line after an expected error compiles.

import test from 'ava'
import { groupAddress, lockAddress } from '../../../actors/domain/addresses.ts'
import { send, spawn } from '../../../actors/domain/instruction.ts'
import { defineStatechart } from '../../../actors/domain/statechart.ts'
import { allOf } from '../../../policies/kit/shared-transitions.ts'
import type { PolicyDefinition } from '../../../policies/vocabulary/policy-definition.ts'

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
