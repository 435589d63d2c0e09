import process from 'node:process'
import test from 'ava'
import { INCIDENTS } from './incidents.ts'
import { runIncident } from './run-incident.ts'

/** The step shares no factor with the sizes of the matrix, so the sample has each outage and each extent. */
const STEP = process.env['KONOR_TEST'] === 'full' ? 1 : 7
const REGRESSIONS = [
  // The abort follows a single crash. The agents used to fall back to the aborted values.
  'guarded/rollback/aborted/crashing-fast',
  // The second node is over a third of the group. Its slower probe used to revert the kill switch.
  'guarded/slow-probe/kill-switch/two-nodes',
]

for (const incident of INCIDENTS.filter(
  ({ name }, index) => index % STEP === 0 || REGRESSIONS.includes(name),
))
  test.serial(incident.name, async t => {
    const { failure } = await runIncident(incident)
    t.is(failure, undefined, `rerun: konor simulate --incidents ${incident.name} --trace`)
  })
