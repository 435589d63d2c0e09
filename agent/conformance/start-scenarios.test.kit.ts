import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { ClientProgram, GROUP } from './client-program.test.kit.ts'
import type { Language } from './languages.test.kit.ts'
import { ScriptedAgent, generation } from './scripted-agent.test.kit.ts'

const FIRST = generation(1, 1, { checkout: false }).state
const NO_REVISION = { ...generation(0, 0, {}).state, stale: true, owesAck: false }

/** The scenarios of a start with the default of `require`, by title. */
export const START_SCENARIOS = {
  'does not start without an agent, and names the ways out': failsWithoutAgent,
  'does not start without a revision, and leaves without a crash': failsWithoutRevision,
  'waits for a first revision, and starts with it': awaitsFirstRevision,
  'starts with the stale values of an agent whose central is down': startsStale,
  'starts without an agent if KONOR_REQUIRE is false': optsOutByVariable,
}

async function failsWithoutAgent(t: ExecutionContext, language: Language): Promise<void> {
  const socket = join(tempDir(t), 'konor.sock')
  await expectFailure(t, await ClientProgram.start(t, language, socket, 'plain'), socket, 'konor agent')
}

async function failsWithoutRevision(t: ExecutionContext, language: Language): Promise<void> {
  const { agent, program, session, hello } = await connectAs(t, language, 'plain')
  session.welcome(hello, NO_REVISION)
  session.respond(await session.expect('bye'))
  session.end()
  await expectFailure(t, program, agent.path, 'the group has no revision on this node yet')
}

async function awaitsFirstRevision(t: ExecutionContext, language: Language): Promise<void> {
  const { program, session, hello } = await connectAs(t, language, 'with-secrets')
  session.welcome(hello, NO_REVISION)
  session.push('prepare', GROUP, FIRST)
  t.like(await session.expectAck(), { phase: 'prepare', activation: 1, outcome: 'ok' })
  session.push('change', GROUP, FIRST)
  t.is(await program.readLine(), 'ready')
  t.like(await session.expectAck(), { phase: 'applied', activation: 1, outcome: 'ok' })
  t.is(await program.request('get checkout'), 'false')
  t.is(await program.request('changes'), 'none', 'the program never ran without the values')
}

async function startsStale(t: ExecutionContext, language: Language): Promise<void> {
  const { program, session, hello } = await connectAs(t, language, 'plain')
  session.welcome(hello, { ...FIRST, stale: true })
  t.is(await program.readLine(), 'ready')
  t.is(await program.request('state'), '1 1 stale')
  t.is(await program.request('get checkout'), 'false')
}

async function optsOutByVariable(t: ExecutionContext, language: Language): Promise<void> {
  const optedOut = { ...language, command: ['env', 'KONOR_REQUIRE=false', ...language.command] }
  const program = await ClientProgram.start(t, optedOut, join(tempDir(t), 'konor.sock'), 'plain')
  t.is(await program.readLine(), 'ready')
  t.is(await program.request('state'), '0 0 stale')
}

async function connectAs(t: ExecutionContext, language: Language, name: string) {
  const agent = new ScriptedAgent(t, join(tempDir(t), 'konor.sock'))
  await agent.start()
  const program = await ClientProgram.start(t, language, agent.path, name)
  const session = await agent.accept()
  return { agent, program, session, hello: await session.expect('hello') }
}

async function expectFailure(
  t: ExecutionContext,
  program: ClientProgram,
  socket: string,
  cause: string,
): Promise<void> {
  t.is(await program.ended(), 1)
  const error =
    program.stderr.split('\n').find(line => line.includes(`group ${GROUP} from ${socket}: `)) ?? ''
  for (const part of [cause, 'konor dev', 'KONOR_REQUIRE=false']) t.true(error.includes(part), program.stderr)
}
