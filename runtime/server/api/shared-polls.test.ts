import test from 'ava'
import { SharedRuns } from './shared-polls.ts'

test('callers that arrive during a run share the next one, also after a failure', async t => {
  const runs = new SharedRuns()
  const ends: ((failure?: Error) => void)[] = []
  let version = 1
  const call = (key: string): Promise<number> =>
    runs.run(key, () => {
      const seen = version
      return new Promise((resolve, reject) =>
        ends.push(failure => (failure ? reject(failure) : resolve(seen))),
      )
    })
  const settle = () => new Promise(setImmediate)
  const first = call('a')
  await settle()
  version = 2
  const later = [call('a'), call('a'), call('b')]
  await settle()
  t.is(ends.length, 2)
  ends[0]?.(new Error('lost'))
  await t.throwsAsync(first, { message: 'lost' })
  await settle()
  t.is(ends.length, 3)
  for (const end of ends) end()
  t.deepEqual(await Promise.all(later), [2, 2, 2])
})
