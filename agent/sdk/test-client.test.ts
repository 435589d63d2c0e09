import test from 'ava'
import type { Change } from './snapshot.ts'
import { createTestClient } from './test-client.ts'

test('a push swaps the snapshot, runs the listeners and returns their outcome', async t => {
  await using konor = createTestClient({ 'rate-limit': 100 })
  t.is(konor.get('rate-limit', 1), 100)
  konor.onChange(({ previous, next }) => {
    t.is(previous.values['rate-limit'], 100)
    t.is(next, konor.snapshot)
    if (konor.get('rate-limit', 1) < 0) throw new Error('negative')
  })
  t.deepEqual(await konor.push({ 'rate-limit': -1 }), { outcome: 'rejected', reason: 'negative' })
  t.is(konor.get('rate-limit', 1), -1)
})

test('a candidate is validated and not activated', async t => {
  const konor = createTestClient({ a: 1 })
  konor.onPrepare(({ changes }) => (changes.length > 1 ? { reject: 'too much at once' } : undefined))
  t.deepEqual(await konor.prepare({ a: 2 }), { outcome: 'ok' })
  t.deepEqual(await konor.prepare({ a: 2, b: 3 }), { outcome: 'rejected', reason: 'too much at once' })
  t.is(konor.get('a', 0), 1)
})

test('each push is validated in order, and a rejected one changes nothing', async t => {
  const konor = createTestClient<{ n: number }>({ n: 1 })
  const applied: unknown[] = []
  konor.onPrepare(({ previous, next }) =>
    Number(next.values.n) < Number(previous.values.n) ? { reject: 'lower' } : undefined,
  )
  konor.onChange(({ next }) => void applied.push(next.values.n))
  const [ok, rejected] = [{ outcome: 'ok' }, { outcome: 'rejected', reason: 'lower' }]
  t.deepEqual(await Promise.all([3, 2, 5, 4].map(n => konor.push({ n }))), [ok, rejected, ok, rejected])
  t.deepEqual(applied, [3, 5])
  t.is(konor.get('n', 0), 5)
  t.deepEqual(await Promise.all([konor.prepare({ n: 6 }), konor.push({ n: 0 })]), [ok, rejected])
})

test('listeners run one change at a time, in order, and a get never waits for them', async t => {
  const konor = createTestClient({ n: 0 })
  const calls: string[] = []
  konor.onChange(async ({ previous, next }) => {
    calls.push(`begin ${previous.values['n']} to ${next.values['n']}`)
    await new Promise<void>(resolve => setImmediate(resolve))
    calls.push(`end ${next.values['n']}`)
  })
  const pushes = [1, 2, 3].map(n => konor.push({ n }))
  t.is(konor.get('n', 0), 3)
  t.deepEqual(await Promise.all(pushes), [{ outcome: 'ok' }, { outcome: 'ok' }, { outcome: 'ok' }])
  t.deepEqual(calls, ['begin 0 to 1', 'end 1', 'begin 1 to 2', 'end 2', 'begin 2 to 3', 'end 3'])
})

test('listeners that fall far behind receive coalesced changes without gaps', async t => {
  const konor = createTestClient({ n: 0 })
  const calls: [unknown, unknown][] = []
  konor.onChange(async ({ previous, next }) => {
    await new Promise<void>(resolve => setImmediate(resolve))
    calls.push([previous.values['n'], next.values['n']])
  })
  for (let n = 1; n < 100; n++) void konor.push({ n })
  await konor.push({ n: 100 })
  t.true(calls.length < 20)
  for (const [index, [previous]] of calls.entries()) t.is(previous, index === 0 ? 0 : calls[index - 1]?.[1])
  t.is(calls.at(-1)?.[1], 100)
})

test('every listener is called, the first rejection wins, and a removed listener is skipped', async t => {
  const konor = createTestClient({})
  const calls: string[] = []
  konor.onChange(() => {
    calls.push('first')
    throw new Error('first')
  })
  konor.onChange(() => {
    calls.push('second')
    throw new Error('second')
  })
  const off = konor.onChange(() => void calls.push('third'))
  off()
  t.deepEqual(await konor.push({ a: 1 }), { outcome: 'rejected', reason: 'first' })
  t.deepEqual(calls, ['first', 'second'])
})

test('values are copied when they are pushed', async t => {
  const values = { list: [1] }
  const konor = createTestClient(values)
  values.list.push(2)
  t.deepEqual(konor.get('list', [0]), [1])
  konor.setStale(true)
  t.true(konor.snapshot.stale)
  await konor.close()
  await t.throwsAsync(konor.push({}), { message: /closed/ })
})

test('a late listener receives what it missed once, and the others only later changes', async t => {
  interface Config {
    limit: number
  }
  const konor = createTestClient<Config>({ limit: 1 })
  const received: string[] = []
  const listenerNamed = (name: string) => (change: Change<Config>) =>
    void received.push(`${name} ${change.previous.values.limit}-${change.next.values.limit}`)
  konor.onChange(listenerNamed('early'))
  await konor.push({ limit: 2 })
  await konor.push({ limit: 3 })
  konor.onChange(listenerNamed('late'))
  await konor.push({ limit: 4 })
  t.deepEqual(received, ['early 1-2', 'early 2-3', 'late 1-3', 'early 3-4', 'late 3-4'])
  const limit: number = konor.get('limit', 0)
  t.is(limit, 4)
})

test('the test client lists the keys that need a restart', async t => {
  const konor = createTestClient({ port: 1 })
  konor.onChange(change => change.requireRestart('port'))
  await konor.push({ port: 2 })
  t.deepEqual(konor.restartRequired, ['port'])
  await konor.push({ port: 1 })
  t.deepEqual(konor.restartRequired, [])
})

test('the test client records the last reported health', t => {
  const konor = createTestClient()
  konor.reportHealth(false, 'no database')
  t.is(konor.unhealthy, 'no database')
  konor.reportHealth(true)
  t.is(konor.unhealthy, undefined)
})
