import test from 'ava'
import type { Address } from '../../../actors/domain/address.ts'
import { spawn, send } from '../../../actors/domain/instruction.ts'
import { createStatechartRegistry } from './machine.ts'
import { MESSAGES_MAX } from './fold.ts'
import { encodeState } from './state-codec.ts'
import { tallyStatechart, TestKernel } from './kernel.test.kit.ts'

const A = 'tally/a' as Address
const B = 'tally/b' as Address
const C = 'tally/c' as Address

function world(...addresses: readonly Address[]): TestKernel {
  const kernel = new TestKernel()
  kernel.do(...addresses.map(address => spawn(address, 0)))
  return kernel
}

test('delivers messages breadth first, in send order, until quiescence', t => {
  const kernel = world(A, B, C)
  kernel.do(
    send(A, { type: 'RELAY', to: [C, B], say: 'from a' }),
    send(B, { type: 'RELAY', to: [C], say: 'from b' }),
    send(C, { type: 'HEAR', say: 'directly' }),
  )
  t.deepEqual(kernel.tally(C).heard, ['directly', 'from a', 'from b'])
  t.deepEqual(kernel.tally(B).heard, ['relayed', 'from a'])
})

test('emits outputs in fold order', t => {
  const kernel = world(A)
  const { outputs } = kernel.do(spawn(B, 5), send(A, { type: 'ADD' }), send(B, { type: 'ADD' }))
  t.deepEqual(
    outputs.map(({ type, address, data }) => [type, address, data]),
    [
      ['tally.born', B, { name: B }],
      ['tally.added', A, { count: 1 }],
      ['tally.added', B, { count: 6 }],
    ],
  )
})

test('a message loop faults its input and changes nothing', t => {
  const kernel = world(A)
  const before = encodeState(kernel.kernel.state)
  const draft = kernel.kernel.draft()
  const { reply, outputs } = kernel.foldOn(draft, 'do', [send(A, { type: 'RUN' })])
  t.false(reply.ok)
  t.is(reply.ok ? '' : reply.refusal.code, 'KONOR_KERNEL_INPUT_FAULTED')
  t.deepEqual(outputs, [
    {
      type: 'input.faulted',
      address: 'kernel/fold' as Address,
      data: { route: 'do', actor: A, event: 'RUN', runaway: true },
    },
  ])
  t.deepEqual([...draft.changed()], [])
  kernel.kernel.commit(draft, kernel.kernel.position)
  t.deepEqual(encodeState(kernel.kernel.state), before)
})

test('accepts exactly MESSAGES_MAX messages and faults on one more', t => {
  const kernel = world(A)
  const adds = (count: number) => Array.from({ length: count }, () => send(A, { type: 'ADD' }))
  t.true(kernel.do(...adds(MESSAGES_MAX)).reply.ok)
  t.is(kernel.tally(A).count, MESSAGES_MAX)
  t.false(kernel.do(...adds(MESSAGES_MAX + 1)).reply.ok)
  t.is(kernel.tally(A).count, MESSAGES_MAX)
})

test("new actors use the newest statechart that the record's fold version supports", t => {
  const next = { ...tallyStatechart, name: 'tally@2', sinceFold: 3 }
  const registry = createStatechartRegistry([next, tallyStatechart])
  t.is(registry.newestOf('tally', 2), 'tally@1')
  t.is(registry.newestOf('tally', 3), 'tally@2')
})

test("the audit entry records the caller's outcome and precedes all other outputs", t => {
  const kernel = world(A)
  const ask = (event: string) => kernel.fold('ask', [send(A, { type: event, expectsReply: true })])
  const entryOf = ({ outputs: [first] }: ReturnType<typeof ask>) => {
    t.is(first?.type, 'audit')
    return first?.data
  }
  t.like(entryOf(ask('ADD')), { action: 'test.ask', outcome: 'accepted' })
  t.like(entryOf(ask('NOT KNOWN')), { outcome: 'refused', code: 'KONOR_ENGINE_NOT_POSSIBLE' })
  t.like(entryOf(ask('UPDATE')), { outcome: 'refused', code: 'KONOR_KERNEL_INPUT_FAULTED' })
})

for (const event of ['GUARD', 'UPDATE', 'INSTRUCT']) {
  test(`an exception in a statechart faults only its own input: ${event}`, t => {
    const kernel = world(A, B)
    const draft = kernel.kernel.draft()
    t.true(kernel.foldOn(draft, 'do', [send(A, { type: 'ADD' })]).reply.ok)
    const faulted = kernel.foldOn(draft, 'do', [send(B, { type: 'ADD' }), send(A, { type: event })])
    t.false(faulted.reply.ok)
    t.like(faulted.outputs[0], { type: 'input.faulted', data: { actor: A, event, runaway: false } })
    t.is(faulted.outputs.length, 1, "the input's effects before the throw are discarded")
    t.true(kernel.foldOn(draft, 'do', [send(A, { type: 'ADD' })]).reply.ok)
    kernel.kernel.commit(draft, kernel.next())
    t.is(kernel.tally(A).count, 2)
    t.is(kernel.tally(B).count, 0)
  })
}

test('the text of an exception appears in neither the reply nor the outputs', t => {
  const kernel = world(A)
  t.notRegex(JSON.stringify(kernel.send(A, 'UPDATE')), /an update that throws/)
})

test('a command that throws or does not exist faults its input', t => {
  const kernel = world(A)
  t.like(kernel.fold('nowhere', {}).reply, { ok: false, refusal: { code: 'KONOR_KERNEL_INPUT_FAULTED' } })
})

test('rejects an unhandled event that expects a reply, and names the state', t => {
  const kernel = world(A)
  t.like(kernel.send(A, 'DANCE', { expectsReply: true }).reply, {
    ok: false,
    refusal: {
      code: 'KONOR_ENGINE_NOT_POSSIBLE',
      message: 'tally/a is open: dance is not possible in that state',
      details: { state: 'open' },
    },
  })
  kernel.send(A, 'CLOSE')
  t.like(kernel.send(A, 'ADD', { expectsReply: true }).reply, { refusal: { details: { state: 'ended' } } })
  t.like(kernel.send('tally/zz', 'ADD', { expectsReply: true }).reply, {
    refusal: { code: 'KONOR_ENGINE_NOT_FOUND' },
  })
})

test('an unhandled event that expects no reply is not an error', t => {
  const kernel = world(A)
  t.true(kernel.send(A, 'DANCE').reply.ok)
  t.true(kernel.send('tally/zz', 'ADD').reply.ok)
})

test('a transition without effect counts as unhandled and changes nothing', t => {
  const kernel = world(A)
  t.like(kernel.send(A, 'IGNORE', { expectsReply: true }).reply, {
    refusal: { code: 'KONOR_ENGINE_NOT_POSSIBLE' },
  })
  t.is(kernel.record(A).changedSeq, 1)
})

test('the first reply wins', t => {
  const kernel = world(A, B)
  kernel.send(B, 'ADD')
  const { reply } = kernel.do(send(A, { type: 'ANSWER' }), send(B, { type: 'ANSWER' }))
  t.deepEqual(reply, { ok: true, body: 0 })
})

test('a spawned child has its own address and receives messages immediately', t => {
  const kernel = world(A)
  kernel.send(A, 'CHILD', { child: B })
  t.is(kernel.tally(B).count, 11)
})

test('spawning over a running actor faults, and spawning over a stopped one restarts it', t => {
  const kernel = world(A)
  t.false(kernel.do(spawn(A, 5)).reply.ok)
  t.is(kernel.tally(A).count, 0)
  kernel.send(A, 'CLOSE')
  t.true(kernel.do(spawn(A, 5)).reply.ok)
  t.is(kernel.tally(A).count, 5)
  t.deepEqual(kernel.kernel.state.ended('tally'), [])
})

test('stopped actors stay readable, and the oldest are evicted first', t => {
  const kernel = world(A, B, C)
  for (const address of [B, A, C]) kernel.send(address, 'CLOSE')
  t.false(kernel.has(B))
  t.deepEqual(kernel.kernel.state.ended('tally'), [A, C])
  kernel.do(spawn(A, 0), spawn(B, 0))
  kernel.send(B, 'CLOSE')
  t.true(kernel.has(A), 'it is active again and cannot be evicted')
  t.deepEqual(kernel.kernel.state.ended('tally'), [C, B])
})

test('stop and stop-below remove actors without outputs', t => {
  const kernel = world(A, B, 'tally/x/1' as Address, 'tally/x/2' as Address, 'tally/xy' as Address)
  const { outputs } = kernel.do({ do: 'stop', address: A }, { do: 'stop-below', prefix: 'tally/x/' })
  t.deepEqual(outputs, [])
  t.deepEqual(
    kernel.kernel.state.list('tally').map(({ address }) => address),
    [B, 'tally/xy' as Address],
  )
})

test('an effect is queued once per key and stays until its result arrives', t => {
  const kernel = world(A)
  kernel.send(A, 'OWE', { key: 'k1' })
  kernel.send(A, 'OWE', { key: 'k1' })
  t.deepEqual(
    [...kernel.kernel.state.effects().values()],
    [{ key: 'k1', kind: 'webhook', data: { key: 'k1' }, from: A, sinceSeq: 2 }],
  )
  const resumed = new TestKernel(encodeState(kernel.kernel.state))
  t.deepEqual([...resumed.kernel.state.effects().keys()], ['k1'], 'a new leader finds it')
  resumed.fold('effect', { key: 'k1', event: { type: 'PAID', say: 'paid' } })
  resumed.fold('effect', { key: 'k1', event: { type: 'PAID', say: 'paid again' } })
  t.deepEqual(resumed.tally(A).heard, ['paid'])
  t.is(resumed.kernel.state.effectCount(), 0)
})

test('a faulted input queues no effects', t => {
  const kernel = world(A)
  kernel.do(send(A, { type: 'OWE', key: 'k1' }), send(A, { type: 'UPDATE' }))
  t.is(kernel.kernel.state.effectCount(), 0)
})
