import process from 'node:process'
import test from 'ava'
import { INCIDENTS } from './incidents.ts'
import { runIncident } from './run-incident.ts'

/** The step shares no factor with the sizes of the matrix, so the sample has each outage and each extent. */
const STEP = process.env['KONOR_TEST'] === 'full' ? 1 : 7

for (const incident of INCIDENTS.filter((_, index) => index % STEP === 0))
  test.serial(incident.name, async t => {
    const { failure } = await runIncident(incident)
    t.is(failure, undefined, `rerun: konor simulate --incidents ${incident.name} --trace`)
  })
