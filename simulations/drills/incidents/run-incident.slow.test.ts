import test from 'ava'
import { duringOutage, harmfulUrgentValue, MITIGATIONS, type Script } from './incident-scripts.ts'
import { runIncident } from './run-incident.ts'

async function failureOf(script: Script): Promise<string> {
  const { failure } = await runIncident({ name: 'test', policy: { uses: 'eventual', with: {} }, script })
  return failure ?? ''
}

test.serial('a drill fails if a value does not arrive', async t => {
  t.regex(
    await failureOf(stage => stage.expectValues({ checkout: 'off' })),
    /has not reached prod1 prod2 prod3 prod4/,
  )
})

test.serial('a drill fails if a process loses a value, even briefly', async t => {
  const failure = await failureOf(async stage => {
    await MITIGATIONS['kill-switch'](stage)
    await stage.write('a mistake', { checkout: 'on' })
    await stage.cluster.admin.wait(200)
    await stage.write('its correction', { checkout: 'off' })
    await stage.wait(5)
  })
  t.regex(failure, /loaded checkout="on"/)
})

test.serial('a drill fails if a stopped service starts without the value', async t => {
  const script = duringOutage('stopped', 4, stage => stage.expectValues({ checkout: 'off' }))
  t.regex(await failureOf(script), /loaded checkout=\(unset\), 0 s after the end of the outage/)
})

test.serial('a drill fails if a harmful value stays and its job succeeds', async t => {
  t.regex(await failureOf(harmfulUrgentValue('errors', 4)), /still on prod1 .* succeeded/)
})
