import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { ClientProgram, GROUP, PROCESS } from './client-program.test.kit.ts'
import type { Language } from './languages.test.kit.ts'
import {
  type Conversation,
  type Fields,
  ScriptedAgent,
  generation,
  pushed,
} from './scripted-agent.test.kit.ts'

export type Play = (t: ExecutionContext, language: Language) => Promise<void>

/** What a play has in hand once the program runs with its first values. */
interface Stage {
  readonly agent: ScriptedAgent
  readonly talk: Conversation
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

/** The sessions that every SDK must stand, by title. */
export const PLAYS: Readonly<Record<string, Play>> = {
  'first values, changes, refusals before and after, a clean end': takesChanges,
  'frames in pieces and several at once': readsFrames,
  'a bundle in pieces, with a push in between': fetchesBundles,
  'a restart of the agent: last good, then what was missed': survivesRestarts,
  'no agent at the start: defaults, then values': startsAlone,
  'an agent whose directory was restored, then lost: what it serves counts, whatever its numbers': countsAnew,
}

async function takesChanges(t: ExecutionContext, language: Language): Promise<void> {
  const stage = await begin(t, language)
  const { talk, program, hello } = stage
  t.like(hello, { process: PROCESS, prepare: true, groups: [{ group: GROUP }] })
  t.deepEqual(hello['protocol'], [1, 1])
  t.is(typeof hello['pid'], 'number')
  t.regex(String(hello['instance']), /^.{8,128}$/)
  t.is(await program.ask('get api-version'), '"2024-01-01"')
  t.is(await program.ask('get below'), '-70000')
  t.is(compact(await program.ask('get ratio')), '0.5')
  t.is(compact(await program.ask('get tags')), '["a",true,null,{"ü-key":"…"}]')
  t.is(await program.ask('get nothing'), 'missing')
  // On a busy machine the program may have gone on without the agent; then the first values are a change.
  t.regex(await program.ask('changes'), /^(none|added:api-version .*)$/)

  const wide = generation(2, 2, { 'rate-limit': 2000, ratio: 0.5, added: { z: 1, a: 2 } })
  talk.push('prepare', GROUP, wide.state)
  t.like(await talk.expectAck(), { phase: 'prepare', activation: 2, outcome: 'ok' })
  t.is(await program.ask('state'), '1 1 fresh', 'a candidate changes nothing')
  talk.push('change', GROUP, wide.state)
  t.like(await talk.expectAck(), { phase: 'applied', activation: 2, outcome: 'ok' })
  t.is(await program.ask('state'), '2 2 fresh')
  t.is(compact(await program.ask('get added')), '{"z":1,"a":2}', 'a map keeps the order it was written in')
  t.is(
    await program.ask('changes'),
    'added:added removed:api-version removed:below changed:rate-limit removed:tags',
  )

  talk.push('prepare', GROUP, generation(3, 3, { 'refuse-before': 'the database takes less' }).state)
  const before = await talk.expectAck()
  t.like(before, { phase: 'prepare', activation: 3, outcome: 'rejected' })
  t.regex(String(before['reason']), /the database takes less/)
  t.is(await program.ask('get rate-limit'), '2000')

  talk.push('change', GROUP, generation(4, 4, { 'refuse-after': 'the pool is broken' }).state)
  const after = await talk.expectAck()
  t.like(after, { phase: 'applied', activation: 4, outcome: 'rejected' })
  t.regex(String(after['reason']), /the pool is broken/)
  talk.push('change', GROUP, generation(2, 5, { 'rate-limit': 2000 }).state)
  t.like(await talk.expectAck(), { phase: 'applied', activation: 5, outcome: 'ok' })
  t.is(await program.ask('state'), '2 5 fresh', 'a way back has a higher activation and a lower revision')
  await end(t, stage)
}

async function readsFrames(t: ExecutionContext, language: Language): Promise<void> {
  const stage = await begin(t, language)
  const { talk, program } = stage
  const frame = pushed('change', GROUP, generation(2, 2, { 'rate-limit': 2 }).state)
  // Within the length, and within the map: an answer in between shows that the first piece was read.
  talk.write(frame.subarray(0, 2))
  t.is(await program.ask('get rate-limit'), '1000')
  talk.write(frame.subarray(2, 30))
  t.is(await program.ask('get rate-limit'), '1000')
  talk.write(frame.subarray(30))
  t.like(await talk.expectAck(), { activation: 2, outcome: 'ok' })

  const stale = pushed('stale', GROUP, { since: 1_735_689_600_000 })
  const next = pushed('change', GROUP, { ...generation(3, 3, { 'rate-limit': 3 }).state, later: 'unknown' })
  talk.write(Buffer.concat([stale, pushed('news', GROUP), next]))
  t.like(await talk.expectAck(), { activation: 3, outcome: 'ok' })
  t.is(await program.ask('get rate-limit'), '3')
  t.is(await program.ask('state'), '3 3 fresh')
  await end(t, stage)
}

async function fetchesBundles(t: ExecutionContext, language: Language): Promise<void> {
  const big = generation(7, 7, { text: 'x'.repeat(150_000), routes: { 'z/*': 1, '*': 2, a: { y: 1, b: 2 } } })
  const { values: _, ...state } = big.state
  const agent = await startAgent(t)
  const program = await ClientProgram.start(t, language, agent.path)
  const talk = await agent.accept()
  const hello = await talk.expect('hello')
  talk.welcome(hello, state)
  await servePieces(talk, big.bundle, state)
  t.is(await program.hear(), 'ready')
  t.like(await talk.expectAck(), { phase: 'applied', activation: 7, outcome: 'ok' })
  t.is((await program.ask('get text')).length, 150_002)
  t.is(compact(await program.ask('get routes')), '{"z/*":1,"*":2,"a":{"y":1,"b":2}}')
  t.is(await program.ask('get $order'), 'missing')
  await end(t, { agent, talk, program, hello })
}

async function survivesRestarts(t: ExecutionContext, language: Language): Promise<void> {
  const stage = await begin(t, language)
  const { agent, program, hello } = stage
  await agent.stop()
  await until(program, 'state', '1 1 stale')
  t.is(await program.ask('get rate-limit'), '1000')
  await agent.start()
  const talk = await agent.accept()
  const again = await talk.expect('hello')
  t.is(again['instance'], hello['instance'])
  t.deepEqual(again['groups'], [{ group: GROUP, activation: 1 }])
  talk.welcome(again, generation(3, 4, { 'rate-limit': 3000, ratio: 0.5 }).state)
  t.like(await talk.expectAck(), { phase: 'applied', activation: 4, outcome: 'ok' })
  t.is(await program.ask('state'), '3 4 fresh')
  t.is(
    await program.ask('changes'),
    'removed:api-version removed:below changed:rate-limit removed:tags',
    'what was missed comes as one change',
  )
  await end(t, { ...stage, talk })
}

async function startsAlone(t: ExecutionContext, language: Language): Promise<void> {
  const agent = new ScriptedAgent(t, join(tempDir(t), 'konor.sock'))
  const program = await ClientProgram.start(t, language, agent.path)
  t.is(await program.hear(), 'ready')
  t.is(await program.ask('get rate-limit'), 'missing')
  t.is(await program.ask('state'), '0 0 stale')
  await agent.start()
  const talk = await agent.accept()
  const hello = await talk.expect('hello')
  talk.welcome(hello, FIRST.state)
  t.like(await talk.expectAck(), { phase: 'applied', activation: 1, outcome: 'ok' })
  t.is(await program.ask('state'), '1 1 fresh')
  t.regex(await program.ask('changes'), /^added:api-version /, 'who began with defaults hears of the values')
  await end(t, { agent, talk, program, hello })
}

async function countsAnew(t: ExecutionContext, language: Language): Promise<void> {
  const stage = await begin(t, language)
  const { agent, program } = stage
  const welcomed = async (state: Fields): Promise<Conversation> => {
    await agent.stop()
    await agent.start()
    const talk = await agent.accept()
    talk.welcome(await talk.expect('hello'), state)
    return talk
  }
  const takes = async (talk: Conversation, activation: number): Promise<void> => {
    t.like(await talk.expectAck(), { phase: 'applied', activation, outcome: 'ok' })
    t.is(await program.ask('state'), `${activation} ${activation} fresh`)
    t.is(await program.ask('get number'), String(activation))
  }
  stage.talk.push('change', GROUP, generation(5, 5, { number: 5 }).state)
  await takes(stage.talk, 5)
  const restored = await welcomed(generation(4, 4, { number: 4 }).state)
  await takes(restored, 4)
  restored.push('change', GROUP, generation(5, 5, { number: 5, and: 'more' }).state)
  await takes(restored, 5)
  await takes(await welcomed(generation(5, 5, { number: 5, and: 'less' }).state), 5)
  t.is(await program.ask('get and'), '"less"', 'the same number, and other values')

  const fresh = await welcomed({ ...generation(0, 0, {}).state, stale: true, owesAck: false })
  fresh.push('prepare', GROUP, generation(1, 1, { number: 1 }).state)
  t.like(await fresh.expectAck(), { phase: 'prepare', activation: 1, outcome: 'ok' })
  t.is(await program.ask('get number'), '5', 'a node that has nothing yet takes nothing away')
  fresh.push('change', GROUP, generation(1, 1, { number: 1 }).state)
  await takes(fresh, 1)

  const refused = { number: 3, 'refuse-after': 'the pool is broken' }
  fresh.push('change', GROUP, generation(3, 3, refused).state)
  t.like(await fresh.expectAck(), { activation: 3, outcome: 'rejected' })
  const again = await welcomed(generation(3, 2, refused).state)
  const ack = await again.expectAck()
  t.like(ack, { phase: 'applied', activation: 2, outcome: 'rejected' }, 'the program has not taken it since')
  t.regex(String(ack['reason']), /the pool is broken/)
  again.push('change', GROUP, generation(4, 4, { number: 4 }).state)
  await takes(again, 4)
  await end(t, { ...stage, talk: again })
}

async function startAgent(t: ExecutionContext): Promise<ScriptedAgent> {
  const agent = new ScriptedAgent(t, join(tempDir(t), 'konor.sock'))
  await agent.start()
  return agent
}

/** A program that has its first values and has acknowledged them. */
async function begin(t: ExecutionContext, language: Language): Promise<Stage> {
  const agent = await startAgent(t)
  const program = await ClientProgram.start(t, language, agent.path)
  const talk = await agent.accept()
  const hello = await talk.expect('hello')
  talk.welcome(hello, FIRST.state)
  t.is(await program.hear(), 'ready')
  t.like(await talk.expectAck(), { group: GROUP, phase: 'applied', activation: 1, outcome: 'ok' })
  return { agent, talk, program, hello }
}

async function end(t: ExecutionContext, { talk, program }: Stage): Promise<void> {
  const closed = program.ask('close')
  talk.answer(await talk.expect('bye'))
  talk.end()
  t.is(await closed, 'closed')
  t.is(await program.ended(), 0)
  await talk.closed()
}

/** Answers `snapshot` in pieces, with a push before one of the answers. */
async function servePieces(talk: Conversation, bundle: Uint8Array, state: Fields): Promise<void> {
  for (let offset = 0; offset < bundle.length;) {
    const request = await talk.expect('snapshot')
    const asked = (request['offset'] as number | undefined) ?? 0
    const bytes = bundle.subarray(asked, asked + 60_000)
    offset = asked + bytes.length
    if (asked > 0) talk.push('fresh', GROUP)
    talk.answer(request, { ...state, offset: asked, bytes, last: offset === bundle.length })
  }
}

/** Asks until the answer is this one: the program hears of a loss when its system tells it. */
async function until(program: ClientProgram, command: string, answer: string): Promise<void> {
  while ((await program.ask(command)) !== answer);
}

/** JSON without the spaces that some languages put in. */
function compact(json: string): string {
  return JSON.stringify(JSON.parse(json))
}
