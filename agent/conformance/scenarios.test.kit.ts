import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { ClientProgram, GROUP, PROCESS } from './client-program.test.kit.ts'
import type { Language } from './languages.test.kit.ts'
import {
  type ScriptedConnection,
  type Fields,
  ScriptedAgent,
  type Generation,
  deltaBetween,
  deltaWithChecksum,
  generation,
  pushed,
  stateWith,
} from './scripted-agent.test.kit.ts'
import { failsOnFirstSecret, resolvesSecrets } from './secret-scenario.test.kit.ts'
import { START_SCENARIOS } from './start-scenarios.test.kit.ts'

export type ConformanceScenario = (t: ExecutionContext, language: Language) => Promise<void>

/** The context of a scenario once the client has its initial values. */
interface ScenarioContext {
  readonly agent: ScriptedAgent
  readonly session: ScriptedConnection
  readonly program: ClientProgram
  readonly hello: Fields
}

const FIRST = generation(1, 1, {
  'api-version': '2024-01-01',
  'rate-limit': 1000,
  ratio: 0.5,
  below: -70_000,
  tags: ['a', true, null, { 'ü-key': '…' }],
})

/** The scenarios that every SDK must pass, by title. */
export const CONFORMANCE_SCENARIOS: Readonly<Record<string, ConformanceScenario>> = {
  'receives values and changes, rejects in both phases, and exits cleanly': appliesChanges,
  'is passive until it adds a prepare listener': (t, language) => withdrawsPassive(t, language, 'listener'),
  'is passive until it adds a binding': (t, language) => withdrawsPassive(t, language, 'binding'),
  'does not repeat a passive acknowledgement on a new connection': forgetsPassive,
  'reads split and coalesced frames': readsFrames,
  'fetches a bundle in chunks while a push arrives': fetchesBundles,
  'applies deltas across candidates, key orders and a reconnect': appliesDeltas,
  'keeps the exact bytes and values through a long run of deltas': appliesManyDeltas,
  'fetches the bundle when a delta does not fit': survivesBadDeltas,
  'keeps its last good values across an agent restart, then catches up': survivesRestarts,
  'reports changes of its health, again after a reconnect, and tolerates an older agent': reportsHealth,
  'counts requests by revision only while the agent asks, also behind a hung listener': countsRequests,
  'counts by route if the agent asks for that, and leaves room for names': countsRoutes,
  ...START_SCENARIOS,
  'starts without an agent if it opts out, then receives values': startsWithoutAgent,
  'follows an agent whose data was restored and then lost, regardless of its numbers':
    survivesActivationReset,
  'resolves secret references, masks them, and restores them on a rollback': resolvesSecrets,
  'fails to connect if a secret of the first revision cannot be resolved': failsOnFirstSecret,
}

async function appliesChanges(t: ExecutionContext, language: Language): Promise<void> {
  const context = await begin(t, language)
  const { session: connection, program, hello } = context
  t.like(hello, { process: PROCESS, prepare: true, groups: [{ group: GROUP }] })
  t.deepEqual(hello['protocol'], [1, 1])
  t.is(typeof hello['pid'], 'number')
  t.regex(String(hello['instance']), /^.{8,128}$/)
  t.is(await program.request('get api-version'), '"2024-01-01"')
  t.is(await program.request('get below'), '-70000')
  t.is(compact(await program.request('get ratio')), '0.5')
  t.is(compact(await program.request('get tags')), '["a",true,null,{"ü-key":"…"}]')
  t.is(await program.request('get nothing'), 'missing')
  // On a busy machine, the client may start without the agent. The initial values then arrive as a change.
  t.regex(await program.request('changes'), /^(none|added:api-version .*)$/)

  const wide = generation(2, 2, { 'rate-limit': 2000, ratio: 0.5, added: { z: 1, a: 2 } })
  connection.push('prepare', GROUP, wide.state)
  t.like(await connection.expectAck(), { phase: 'prepare', activation: 2, outcome: 'ok' })
  t.is(await program.request('state'), '1 1 fresh', 'a candidate changes nothing')
  connection.push('change', GROUP, wide.state)
  t.like(await connection.expectAck(), { phase: 'applied', activation: 2, outcome: 'ok' })
  t.is(await program.request('state'), '2 2 fresh')
  t.is(
    compact(await program.request('get added')),
    '{"z":1,"a":2}',
    'a map keeps the order it was written in',
  )
  t.is(
    await program.request('changes'),
    'added:added removed:api-version removed:below changed:rate-limit removed:tags',
  )

  connection.push('prepare', GROUP, generation(3, 3, { 'refuse-before': 'the database takes less' }).state)
  const before = await connection.expectAck()
  t.like(before, { phase: 'prepare', activation: 3, outcome: 'rejected' })
  t.regex(String(before['reason']), /the database takes less/)
  t.is(await program.request('get rate-limit'), '2000')

  connection.push('change', GROUP, generation(4, 4, { 'refuse-after': 'the pool is broken' }).state)
  const after = await connection.expectAck()
  t.like(after, { phase: 'applied', activation: 4, outcome: 'rejected' })
  t.regex(String(after['reason']), /the pool is broken/)
  connection.push('change', GROUP, generation(2, 5, { 'rate-limit': 2000 }).state)
  t.like(await connection.expectAck(), { phase: 'applied', activation: 5, outcome: 'ok' })
  t.is(await program.request('state'), '2 5 fresh', 'a rollback has a higher activation and a lower revision')
  await end(t, context)
}

async function withdrawsPassive(t: ExecutionContext, language: Language, validator: string): Promise<void> {
  const context = await begin(t, language, 'passive')
  const { session, program } = context
  session.push('change', GROUP, generation(2, 2, { n: 2 }).state)
  const applied = { group: GROUP, phase: 'applied', activation: 2, outcome: 'ok' }
  t.like(await session.expectAnyAck(), { ...applied, passive: true })
  const { state } = generation(3, 3, { n: 3 })
  session.push('prepare', GROUP, state)
  t.like(await session.expectAnyAck(), { phase: 'prepare', outcome: 'ok', passive: undefined })

  await program.request(`add ${validator}`)
  t.like(await session.expectAnyAck(), { ...applied, passive: undefined })
  // A second validator has nothing to withdraw.
  await program.request(`add ${validator}`)
  session.push('change', GROUP, state)
  t.like(await session.expectAnyAck(), { ...applied, activation: 3, passive: undefined })
  await end(t, context)
}

async function forgetsPassive(t: ExecutionContext, language: Language): Promise<void> {
  const context = await begin(t, language, 'passive')
  context.session.destroy()
  const session = await context.agent.accept()
  session.welcome(await session.expect('hello'), { ...FIRST.state, owesAck: false })
  await until(context.program, 'state', '1 1 fresh')
  await context.program.request('add listener')
  session.push('prepare', GROUP, generation(2, 2, { 'refuse-before': 'no' }).state)
  t.like(await session.expectAnyAck(), { phase: 'prepare', activation: 2, outcome: 'rejected' })
  await end(t, { ...context, session })
}

async function countsRequests(t: ExecutionContext, language: Language): Promise<void> {
  const { agent, program, hello, session: first } = await begin(t, language)
  let session = first
  let activation = 1
  const counts = async (): Promise<Fields[]> => {
    session.push('count', GROUP)
    const answer = await session.expect('requests')
    t.is(answer['group'], GROUP)
    return answer['counts'] as Fields[]
  }
  const serve = async (revision: number, ...outcomes: string[]): Promise<void> => {
    session.push('change', GROUP, generation(revision, ++activation, { revision }).state)
    await session.expectAck()
    for (const outcome of outcomes) await program.request(`request ${outcome}`)
  }
  t.is(hello['requests'], true)
  await serve(2, 'failed')
  t.deepEqual(await counts(), [], 'counting starts with the first event')
  await serve(3, 'ok', 'failed', 'ok')
  await serve(4, 'failed')
  t.deepEqual(await counts(), [
    { revision: 3, total: 3, failed: 1 },
    { revision: 4, total: 1, failed: 1 },
  ])
  t.deepEqual(await counts(), [])

  for (const status of [200, 299, 304, 300, 302, 401, 499, 500]) await program.request(`respond ${status}`)
  await program.request('request failed')
  t.deepEqual(await counts(), [{ revision: 4, total: 9, failed: 2, refused: 4 }])

  for (let revision = 5; revision <= 13; revision++) await serve(revision, 'ok')
  t.deepEqual(
    (await counts()).map(count => count['revision']),
    [6, 7, 8, 9, 10, 11, 12, 13],
  )

  await program.request('request failed')
  session.push('count', GROUP, { stop: true })
  await serve(14, 'failed')
  t.deepEqual(await counts(), [], 'a stop drops the counts')

  await program.request('request failed')
  session.destroy()
  session = await agent.accept()
  const { state } = generation(14, activation, { revision: 14 })
  session.welcome(await session.expect('hello'), { ...state, owesAck: false })
  t.deepEqual(await counts(), [], 'a lost connection drops the counts')

  session.push('change', GROUP, generation(15, ++activation, { [PROCESS]: 'hang' }).state)
  await until(program, 'state', `15 ${activation} fresh`)
  await program.request('request ok')
  t.deepEqual(await counts(), [{ revision: 15, total: 1, failed: 0 }])
}

async function countsRoutes(t: ExecutionContext, language: Language): Promise<void> {
  const { program, session } = await begin(t, language)
  const countsAfter = async (
    lines: readonly string[],
    fields: object = { routes: true },
  ): Promise<Fields[]> => {
    for (const line of lines) await program.request(line)
    session.push('count', GROUP, { ...fields })
    return (await session.expect('requests'))['counts'] as Fields[]
  }
  const routesAfter = async (lines: readonly string[]): Promise<Fields[]> => {
    const routes = (await countsAfter(lines))[0]?.['routes'] as Fields[]
    return routes.toSorted((a, b) =>
      String(a['route'] ?? a['path']) < String(b['route'] ?? b['path']) ? -1 : 1,
    )
  }
  await countsAfter([], {})
  t.deepEqual(await countsAfter(['respond 200', 'request failed mail']), [
    { revision: 1, total: 1, failed: 0 },
  ])
  t.deepEqual(await countsAfter(['request failed mail', 'request ok mail'], {}), [
    { revision: 1, total: 0, failed: 0, routes: [{ route: 'mail', total: 2, failed: 1 }] },
  ])
  const urls = ['200 /carts/17/pay?card=1', '500 /carts/a9f3/pay/', '404 /v2/app.min.js/c/d/e/f', '200 /']
  t.deepEqual(await routesAfter(urls.map(one => `respond ${one}`)), [
    { path: 'GET /', total: 1, failed: 0 },
    { path: 'GET /carts/*/pay', total: 2, failed: 1 },
    { path: 'GET /v2/app.min.js/c/d/e', total: 1, failed: 0, refused: 1 },
  ])
  const words = Array.from({ length: 70 }, (_, index) =>
    index.toString(9).replaceAll(/\d/g, digit => 'abcdefghi'[Number(digit)] ?? ''),
  )
  const crawled = await routesAfter([...words.map(word => `respond 404 /${word}`), 'respond 200 /shop'])
  t.deepEqual([crawled.length, crawled.at(-1)], [65, { path: 'GET /shop', total: 1, failed: 0 }])
}

async function readsFrames(t: ExecutionContext, language: Language): Promise<void> {
  const context = await begin(t, language)
  const { session: connection, program } = context
  const frame = pushed('change', GROUP, generation(2, 2, { 'rate-limit': 2 }).state)
  // Split inside the length prefix and inside the map. The response in between shows that the first part was read.
  connection.write(frame.subarray(0, 2))
  t.is(await program.request('get rate-limit'), '1000')
  connection.write(frame.subarray(2, 30))
  t.is(await program.request('get rate-limit'), '1000')
  connection.write(frame.subarray(30))
  t.like(await connection.expectAck(), { activation: 2, outcome: 'ok' })

  const stale = pushed('stale', GROUP, { since: 1_735_689_600_000 })
  const next = pushed('change', GROUP, { ...generation(3, 3, { 'rate-limit': 3 }).state, later: 'unknown' })
  connection.write(Buffer.concat([stale, pushed('news', GROUP), next]))
  t.like(await connection.expectAck(), { activation: 3, outcome: 'ok' })
  t.is(await program.request('get rate-limit'), '3')
  t.is(await program.request('state'), '3 3 fresh')
  await end(t, context)
}

async function fetchesBundles(t: ExecutionContext, language: Language): Promise<void> {
  const big = generation(7, 7, { text: 'x'.repeat(150_000), routes: { 'z/*': 1, '*': 2, a: { y: 1, b: 2 } } })
  const { values: _, ...state } = big.state
  const agent = await startAgent(t)
  const program = await ClientProgram.start(t, language, agent.path)
  const connection = await agent.accept()
  const hello = await connection.expect('hello')
  connection.welcome(hello, state)
  await serveChunks(connection, big.bundle, state)
  t.is(await program.readLine(), 'ready')
  t.like(await connection.expectAck(), { phase: 'applied', activation: 7, outcome: 'ok' })
  t.is((await program.request('get text')).length, 150_002)
  t.is(compact(await program.request('get routes')), '{"z/*":1,"*":2,"a":{"y":1,"b":2}}')
  t.is(await program.request('get $order'), 'missing')
  await end(t, { agent, session: connection, program, hello })
}

async function appliesDeltas(t: ExecutionContext, language: Language): Promise<void> {
  const context = await begin(t, language)
  const { agent, program, hello } = context
  let { session } = context
  t.is(hello['deltas'], true)
  let last = generation(2, 2, { kept: [1], n: 2, gone: null })
  session.push('change', GROUP, stateWith(last, { bundle: last.bundle }))
  t.like(await session.expectAck(), { activation: 2, outcome: 'ok' })
  const after = (activation: number, values: Fields): Fields => {
    const base = last
    last = generation(activation, activation, { kept: [1], ...values })
    return stateWith(last, { delta: deltaWithChecksum(base, last) })
  }
  const expectApplied = async (changes: string, routes: string): Promise<void> => {
    t.like(await session.expectAck(), {
      phase: 'applied',
      activation: last.state['activation'],
      outcome: 'ok',
    })
    t.is(await program.request('changes'), changes)
    t.is((await program.request('get routes')).replaceAll(' ', ''), routes)
    t.is(await program.request('get kept'), '[1]')
    t.is(await program.request('get $order'), 'missing')
  }

  session.push('prepare', GROUP, after(3, { n: 3, ['__proto__']: 'own', routes: { z: 1, a: 2 } }))
  t.like(await session.expectAck(), { phase: 'prepare', outcome: 'ok' })
  t.is(await program.request('get n'), '2')
  session.push('change', GROUP, stateWith(last))
  await expectApplied('added:__proto__ removed:gone changed:n added:routes', '{"z":1,"a":2}')
  t.is(await program.request('get __proto__'), '"own"')

  session.push('prepare', GROUP, after(4, { n: 4, 'refuse-before': 'no', routes: { z: 1, a: 2 } }))
  t.like(await session.expectAck(), { phase: 'prepare', outcome: 'rejected' })
  session.push('change', GROUP, after(4, { n: 3, routes: { z: 1, a: 3 } }))
  await expectApplied('removed:__proto__ changed:routes', '{"z":1,"a":3}')
  session.push('change', GROUP, after(5, { n: 3, routes: { a: 3, z: 1 } }))
  await expectApplied('changed:routes', '{"a":3,"z":1}')

  await agent.stop()
  await agent.start()
  session = await agent.accept()
  session.welcome(await session.expect('hello'), after(9, { n: 3, routes: { z: 1, a: 3 } }))
  await expectApplied('changed:routes', '{"z":1,"a":3}')
  await end(t, { ...context, session })
}

/** Edits enough keys to fill an overlay. Every tenth delta has no checksum, so the client hashes all its bytes. */
async function appliesManyDeltas(t: ExecutionContext, language: Language): Promise<void> {
  const context = await begin(t, language)
  const { session, program } = context
  const values = new Map<string, Fields[string]>()
  let last = generation(2, 2, {})
  session.push('change', GROUP, stateWith(last, { bundle: last.bundle }))
  await session.expectAck()
  for (let n = 3; n <= 50; n++) {
    const keys = Array.from({ length: 14 }, (_, at) => `k${((n * 14 + at) * 37) % 331}`).sort()
    const changes = keys.map((key, at) => {
      const kind = !values.has(key) ? 'added' : at % 3 === 0 ? 'removed' : 'changed'
      if (kind === 'removed') values.delete(key)
      else values.set(key, at === 1 ? { z: n, a: null } : `${n}`.repeat(1 + ((n * at) % 20)))
      return `${kind}:${key}`
    })
    const next = generation(n, n, Object.fromEntries(values))
    const delta = (n % 10 === 0 ? deltaBetween : deltaWithChecksum)(last, next)
    session.push('change', GROUP, stateWith(next, { delta }))
    t.like(await session.expectAck(), { activation: n, outcome: 'ok' })
    t.is(await program.request('changes'), changes.join(' '))
    last = next
  }
  for (let at = 0; at < 331; at += 5) {
    const text = await program.request(`get k${at}`)
    t.is(text.replaceAll(' ', ''), JSON.stringify(values.get(`k${at}`)) ?? 'missing')
  }
  await end(t, context)
}

async function survivesBadDeltas(t: ExecutionContext, language: Language): Promise<void> {
  const context = await begin(t, language)
  const { session, program } = context
  const numbered = (n: number): Generation => generation(n, n, { n })
  const withSteps = (n: number, steps: Fields[string]): Fields => ({
    delta: { ...deltaBetween(numbered(n - 1), numbered(n)), steps },
  })
  const faults: readonly ((n: number) => Fields)[] = [
    n => ({ delta: deltaBetween(FIRST, numbered(n)) }),
    n => ({ delta: deltaBetween(numbered(99), numbered(n)) }),
    n => ({ delta: deltaBetween(numbered(n - 1), numbered(99)) }),
    n => ({ delta: deltaWithChecksum(numbered(n - 1), numbered(23)) }),
    // The agent skipped other bytes than the client holds, as after a wrong splice.
    n => ({
      delta: {
        ...deltaBetween(numbered(n - 1), numbered(n)),
        checksum: deltaWithChecksum(numbered(23), numbered(n))['checksum'] ?? null,
      },
    }),
    () => ({ bundle: numbered(99).bundle }),
    n => withSteps(n, [0, 1_000, new Uint8Array()]),
    n => withSteps(n, [0, -1, new Uint8Array()]),
    n => withSteps(n, [0, 'text']),
    n => withSteps(n, null),
    // These steps give the right bytes, but they split an entry.
    n => withSteps(n, [0, 1, Uint8Array.of(0xa1), 2, 1, Uint8Array.of(n)]),
  ]
  for (const [index, fault] of faults.entries()) {
    const n = index + 2
    session.push('change', GROUP, stateWith(numbered(n), fault(n)))
    await serveChunks(session, numbered(n).bundle, stateWith(numbered(n)))
    t.like(await session.expectAck(), { phase: 'applied', activation: n, outcome: 'ok' })
    t.is(await program.request('get n'), String(n))
    t.is(await program.request('state'), `${n} ${n} fresh`)
  }
  const n = faults.length + 2
  session.push('change', GROUP, stateWith(numbered(n), { delta: deltaBetween(numbered(n - 1), numbered(n)) }))
  t.like(await session.expectAck(), { activation: n, outcome: 'ok' }, 'the fetched bundle is the next base')
  await end(t, context)
}

async function survivesRestarts(t: ExecutionContext, language: Language): Promise<void> {
  const context = await begin(t, language)
  const { agent, program, hello } = context
  await agent.stop()
  await until(program, 'state', '1 1 stale')
  t.is(await program.request('get rate-limit'), '1000')
  await agent.start()
  const connection = await agent.accept()
  const again = await connection.expect('hello')
  t.is(again['instance'], hello['instance'])
  t.deepEqual(again['groups'], [{ group: GROUP, activation: 1 }])
  connection.welcome(again, generation(3, 4, { 'rate-limit': 3000, ratio: 0.5 }).state)
  t.like(await connection.expectAck(), { phase: 'applied', activation: 4, outcome: 'ok' })
  t.is(await program.request('state'), '3 4 fresh')
  t.is(
    await program.request('changes'),
    'removed:api-version removed:below changed:rate-limit removed:tags',
    'what was missed comes as one change',
  )
  await end(t, { ...context, session: connection })
}

async function reportsHealth(t: ExecutionContext, language: Language): Promise<void> {
  const context = await begin(t, language)
  const { agent, session, program } = context
  const unhealthy = { group: GROUP, state: 'running', unhealthy: 'no-database' }
  for (const word of ['ok', 'no-database', 'no-database']) await program.request(`health ${word}`)
  const first = await session.expect('status')
  t.like(first, unhealthy)
  session.fail(first, 'KONOR_SOCKET_OP_UNKNOWN')
  session.push('change', GROUP, generation(2, 2, { 'rate-limit': 2 }).state)
  t.like(await session.expectAck(), { activation: 2, outcome: 'ok' })

  session.destroy()
  const connection = await agent.accept()
  connection.welcome(await connection.expect('hello'), generation(3, 3, { 'rate-limit': 3 }).state)
  const again = await connection.expect('status')
  t.like(again, unhealthy, 'the health precedes the acknowledgement')
  connection.respond(again)
  await connection.expectAck()
  await program.request('health ok')
  const last = await connection.expect('status')
  t.like(last, { state: 'running', unhealthy: undefined })
  connection.respond(last)
  await end(t, { ...context, session: connection })
}

async function startsWithoutAgent(t: ExecutionContext, language: Language): Promise<void> {
  const agent = new ScriptedAgent(t, join(tempDir(t), 'konor.sock'))
  const program = await ClientProgram.start(t, language, agent.path)
  t.is(await program.readLine(), 'ready')
  t.is(await program.request('get rate-limit'), 'missing')
  t.is(await program.request('state'), '0 0 stale')
  await agent.start()
  const connection = await agent.accept()
  const hello = await connection.expect('hello')
  connection.welcome(hello, FIRST.state)
  t.like(await connection.expectAck(), { phase: 'applied', activation: 1, outcome: 'ok' })
  t.is(await program.request('state'), '1 1 fresh')
  t.regex(
    await program.request('changes'),
    /^added:api-version /,
    'a process that started with defaults receives the values',
  )
  await end(t, { agent, session: connection, program, hello })
}

async function survivesActivationReset(t: ExecutionContext, language: Language): Promise<void> {
  const context = await begin(t, language)
  const { agent, program } = context
  const welcomed = async (state: Fields): Promise<ScriptedConnection> => {
    await agent.stop()
    await agent.start()
    const connection = await agent.accept()
    connection.welcome(await connection.expect('hello'), state)
    return connection
  }
  const expectApplied = async (connection: ScriptedConnection, activation: number): Promise<void> => {
    t.like(await connection.expectAck(), { phase: 'applied', activation, outcome: 'ok' })
    t.is(await program.request('state'), `${activation} ${activation} fresh`)
    t.is(await program.request('get number'), String(activation))
  }
  context.session.push('change', GROUP, generation(5, 5, { number: 5 }).state)
  await expectApplied(context.session, 5)
  const restored = await welcomed(generation(4, 4, { number: 4 }).state)
  await expectApplied(restored, 4)
  restored.push('change', GROUP, generation(5, 5, { number: 5, and: 'more' }).state)
  await expectApplied(restored, 5)
  await expectApplied(await welcomed(generation(5, 5, { number: 5, and: 'less' }).state), 5)
  t.is(await program.request('get and'), '"less"', 'the same number, and other values')

  const fresh = await welcomed({ ...generation(0, 0, {}).state, stale: true, owesAck: false })
  fresh.push('prepare', GROUP, generation(1, 1, { number: 1 }).state)
  t.like(await fresh.expectAck(), { phase: 'prepare', activation: 1, outcome: 'ok' })
  t.is(await program.request('get number'), '5', 'a node without a revision does not clear the values')
  fresh.push('change', GROUP, generation(1, 1, { number: 1 }).state)
  await expectApplied(fresh, 1)

  const refused = { number: 3, 'refuse-after': 'the pool is broken' }
  fresh.push('change', GROUP, generation(3, 3, refused).state)
  t.like(await fresh.expectAck(), { activation: 3, outcome: 'rejected' })
  const again = await welcomed(generation(3, 2, refused).state)
  const ack = await again.expectAck()
  t.like(
    ack,
    { phase: 'applied', activation: 2, outcome: 'rejected' },
    'the process has not acknowledged it since',
  )
  t.regex(String(ack['reason']), /the pool is broken/)
  again.push('change', GROUP, generation(4, 4, { number: 4 }).state)
  await expectApplied(again, 4)
  await end(t, { ...context, session: again })
}

async function startAgent(t: ExecutionContext): Promise<ScriptedAgent> {
  const agent = new ScriptedAgent(t, join(tempDir(t), 'konor.sock'))
  await agent.start()
  return agent
}

/** Starts a client and waits until it has acknowledged its initial values. */
export async function begin(
  t: ExecutionContext,
  language: Language,
  name: string = PROCESS,
): Promise<ScenarioContext> {
  const agent = await startAgent(t)
  const program = await ClientProgram.start(t, language, agent.path, name)
  const connection = await agent.accept()
  const hello = await connection.expect('hello')
  connection.welcome(hello, FIRST.state)
  t.is(await program.readLine(), 'ready')
  const ack = await (name === 'passive' ? connection.expectAnyAck() : connection.expectAck())
  t.like(ack, { group: GROUP, phase: 'applied', activation: 1, outcome: 'ok' })
  return { agent, session: connection, program, hello }
}

export async function end(
  t: ExecutionContext,
  { session: connection, program }: ScenarioContext,
): Promise<void> {
  const closed = program.request('close')
  connection.respond(await connection.expect('bye'))
  connection.end()
  t.is(await closed, 'closed')
  t.is(await program.ended(), 0)
  await connection.closed()
}

/** Responds to `snapshot` in chunks, with a push between them. */
async function serveChunks(connection: ScriptedConnection, bundle: Uint8Array, state: Fields): Promise<void> {
  for (let offset = 0; offset < bundle.length;) {
    const request = await connection.expect('snapshot')
    const requestedOffset = (request['offset'] as number | undefined) ?? 0
    const bytes = bundle.subarray(requestedOffset, requestedOffset + 60_000)
    offset = requestedOffset + bytes.length
    if (requestedOffset > 0) connection.push('fresh', GROUP)
    connection.respond(request, { ...state, offset: requestedOffset, bytes, last: offset === bundle.length })
  }
}

/** Polls until the response matches. The client only notices a lost connection when the operating system reports it. */
async function until(program: ClientProgram, command: string, answer: string): Promise<void> {
  while ((await program.request(command)) !== answer);
}

/** Removes the whitespace that some languages add to JSON. */
function compact(json: string): string {
  return JSON.stringify(JSON.parse(json))
}
