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
  // An excused node used to fall back for its old crash loop, after the commit or during the bake.
  'guarded/excused/crashing-fast/10s',
  'guarded/excused/crashing-slowly/2m',
  // The pods of a deploy used to count as nodes that the kill switch had broken.
  'guarded/new-nodes/kill-switch/deploy',
  // A restarted agent used to forget the crash loop.
  'guarded/agent-restart/undo/crashing-fast/just-before',
  'guarded/agent-restart/kill-switch/crashing-fast/during',
]

for (const incident of INCIDENTS.filter(
  ({ name }, index) => index % STEP === 0 || REGRESSIONS.includes(name),
))
  test.serial(incident.name, async t => {
    const { failure } = await runIncident(incident)
    t.is(failure, undefined, `rerun: konor simulate --incidents ${incident.name} --trace`)
  })
