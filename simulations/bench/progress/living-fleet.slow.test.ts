import test from 'ava'
import { LivingFleet } from './living-fleet.ts'

for (const situation of ['stopped-service', 'full-disk', 'cron-job', 'pod-move', 'pod-deploy'] as const)
  test.serial(`a harmless change finishes under the checklist's policy: ${situation}`, async t => {
    const fleet = new LivingFleet({ situation, nodes: 3, seed: 1 })
    const { problem } = await fleet.run(() => fleet.change('v1'))
    t.is(problem, undefined)
    t.regex(fleet.trace(), new RegExp(`n\\d+ +${situation}\n`))
  })
