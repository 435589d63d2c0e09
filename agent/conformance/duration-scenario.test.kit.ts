import { performance } from 'node:perf_hooks'
import type { ExecutionContext } from 'ava'
import { bucketOf, countFrom } from '../../actors/domain/durations.ts'
import { GROUP } from './client-program.test.kit.ts'
import type { Language } from './languages.test.kit.ts'
import { begin } from './scenarios.test.kit.ts'
import { type Fields, generation } from './scripted-agent.test.kit.ts'

export async function timesSuccesses(t: ExecutionContext, language: Language): Promise<void> {
  const { agent, program, session: first } = await begin(t, language)
  let session = first
  const countsAfter = async (lines: readonly string[], asked: Fields = {}): Promise<Fields[]> => {
    for (const line of lines) t.is(await program.request(line), 'done')
    session.push('count', GROUP, { routes: true, ...asked })
    return (await session.expect('requests'))['counts'] as Fields[]
  }
  const durationsAfter = async (...lines: string[]): Promise<number[] | undefined> =>
    (await countsAfter(lines))[0]?.['durations'] as number[] | undefined
  const expectUntimed = async (message: string): Promise<void> => {
    await countsAfter([])
    t.like(await countsAfter(['took 2 ok', 'respond 200']), [{ total: 2, durations: undefined }], message)
  }
  await expectUntimed('an older agent never asks')

  await countsAfter([], { durations: true })
  t.deepEqual(await durationsAfter('took 1 ok', 'took 2 ok', 'took 2 ok'), [1, 0, 0, 0, 2])
  const buckets = { 0: 0, 0.5: 0, 1.1: 1, 8: 12, 100: 27, 1_024: 40, 1_025: 41, 180_000: 70, 86_400_000: 71 }
  for (const [durationMs, bucket] of Object.entries(buckets))
    t.deepEqual(
      await durationsAfter(`took ${durationMs} ok`),
      [...Array<number>(bucket).fill(0), 1],
      durationMs,
    )
  const untimed = [
    'request ok',
    'took -1 ok',
    'took 2 failed',
    'took 2 ok mail',
    'respond 404',
    'respond 500',
  ]
  t.like(await countsAfter(untimed), [{ total: 5, failed: 2, refused: 1, durations: undefined }])

  const startMs = performance.now()
  const durations = (await durationsAfter('respond 200 / 300', 'took 1 ok')) ?? []
  t.deepEqual([durations[0], countFrom(durations), countFrom(durations, bucketOf(280))], [1, 2, 1])
  t.true(durations.length - 1 <= bucketOf(performance.now() - startMs), 'the response ended before its count')

  await program.request('took 1 ok')
  const { state } = generation(2, 2, {})
  session.push('change', GROUP, state)
  await session.expectAck()
  t.like(await countsAfter(['took 2 ok']), [
    { revision: 1, durations: [1] },
    { revision: 2, durations: [0, 0, 0, 0, 1] },
  ])

  session.push('count', GROUP, { stop: true })
  await expectUntimed('a stop ends the timing')
  await countsAfter([], { durations: true })
  session.destroy()
  session = await agent.accept()
  session.welcome(await session.expect('hello'), { ...state, owesAck: false })
  await expectUntimed('the next agent may be older')
}
