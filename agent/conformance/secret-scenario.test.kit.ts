import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { ClientProgram, GROUP } from './client-program.test.kit.ts'
import type { Language } from './languages.test.kit.ts'
import { deltaBetween, type Fields, generation, ScriptedAgent, stateWith } from './scripted-agent.test.kit.ts'

const secret = (name: string): Fields => ({ $secret: `test:${name}` })

/** The client's resolver numbers its results, so each value shows when it was read. It fails after the seventh. */
export async function resolvesSecrets(t: ExecutionContext, language: Language): Promise<void> {
  const agent = new ScriptedAgent(t, join(tempDir(t), 'agent.sock'))
  await agent.start()
  const program = await ClientProgram.start(t, language, agent.path, 'with-secrets')
  const session = await agent.accept()
  const first = { db: { users: [secret('db')] }, password: secret('db'), n: 1 }
  let last = generation(1, 1, first)
  session.welcome(await session.expect('hello'), stateWith(last, { bundle: last.bundle }))
  t.is(await program.readLine(), 'ready')
  t.like(await session.expectAnyAck(), { activation: 1, outcome: 'ok', passive: undefined })
  await program.request('add listener')
  t.is((await program.request('get db')).replaceAll(' ', ''), '{"users":["secret-db-1"]}')
  // The scripted agent serves no fetch, so each delta must fit the unresolved bundle.
  const push = (event: string, activation: number, values: Fields): Promise<Fields> => {
    const base = last
    last = generation(activation, activation, values)
    session.push(event, GROUP, stateWith(last, { delta: deltaBetween(base, last) }))
    return session.expectAck()
  }

  t.like(await push('change', 2, { ...first, n: 2 }), { outcome: 'ok' })
  t.is(await program.request('get password'), '"secret-db-2"', 'a new revision reads again')
  t.is(await program.request('changes'), 'changed:db changed:n changed:password')
  t.like(await push('change', 3, first), { outcome: 'ok' })
  t.is(await program.request('get password'), '"secret-db-3"', 'earlier content reads again')

  for (const [event, phase, activation] of [
    ['prepare', 'prepare', 4],
    ['change', 'applied', 5],
  ] as const) {
    const failed = await push(event, activation, { password: secret('missing'), n: activation })
    t.like(failed, { phase, activation, outcome: 'rejected' })
    t.regex(
      String(failed['reason']),
      /^cannot resolve the secret password \(test:missing\): .*no such secret/,
    )
    t.is(await program.request('get password'), '"secret-db-3"')
  }

  for (const [event, key, activation] of [
    ['prepare', 'refuse-before', 6],
    ['change', 'refuse-after', 7],
  ] as const) {
    const refused = await push(event, activation, { [key]: secret('quoted') })
    t.regex(String(refused['reason']), /•••$/)
    t.notRegex(String(refused['reason']), /secret-quoted/)
  }
  t.is(await program.request('get refuse-after'), '"secret-quoted-5"')
  t.like(await push('change', 8, { 'refuse-after': secret('quoted') }), { outcome: 'rejected' })
  t.is(await program.request('get refuse-after'), '"secret-quoted-6"', 'a rejected revision reads again')

  t.like(await push('change', 9, first), { outcome: 'ok' })
  t.like(await push('change', 10, { n: 10 }), { outcome: 'ok' })
  t.like(await push('change', 11, first), { outcome: 'ok' })
  t.is(await program.request('get password'), '"secret-db-7"', 'a rollback without the store uses memory')
}

export async function failsOnFirstSecret(t: ExecutionContext, language: Language): Promise<void> {
  const agent = new ScriptedAgent(t, join(tempDir(t), 'agent.sock'))
  await agent.start()
  const program = await ClientProgram.start(t, language, agent.path, 'with-secrets')
  const session = await agent.accept()
  session.welcome(await session.expect('hello'), generation(1, 1, { password: secret('missing') }).state)
  t.like(await session.expectAck(), { activation: 1, outcome: 'rejected' })
  session.respond(await session.expect('bye'))
  session.end()
  t.is(await program.ended(), 1)
}
