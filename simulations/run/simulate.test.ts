import test from 'ava'
import { simulate } from './simulate.ts'
import { optionsOfSeed } from './simulation-options.ts'

test('a run is the same when started by a message from another process', async t => {
  const options = optionsOfSeed(8, { stormMs: 5_000 })
  const direct = await simulate(options)
  const deferred = await new Promise<typeof direct>(resolve =>
    process.nextTick(() => resolve(simulate(options))),
  )
  t.is(deferred.traceHash, direct.traceHash)
})
