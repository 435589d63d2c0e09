import test from 'ava'
import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import { Pipeline } from '../../../core/leader/pipeline.test.kit.ts'
import { RequestPoll } from './request-poll.ts'
import { watchRoutes } from './watch-routes.ts'

test('each round visits every group once, and only ten at a time', async t => {
  const { core } = await Pipeline.start(t)
  const names = Array.from({ length: 22 }, (_, at) => `g${at}`)
  await core.apply(manifests(...names.map(name => `Group ${name} { sets: [/base], policy: eventual }`)))
  const requests = new RequestPoll(core.clock)
  Object.assign(requests.routes.memory, { hasRoutes: () => true, isDue: () => true })
  let visited: string[] = []
  const policiesOf = ({ name }: { name: string }) => (visited.push(name), [])
  t.teardown(watchRoutes({ ...core, requests, policiesOf, logger: { warn: t.fail } } as never))
  for (const untilRoundMs of [5_000, 4_900]) {
    visited = []
    const counts = []
    for (const ms of [untilRoundMs, 50, 50]) {
      core.clock.advanceBy(ms)
      await new Promise(setImmediate)
      counts.push(visited.length)
    }
    t.deepEqual([...counts, new Set(visited).size], [10, 20, 25, 25])
  }
})
