import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import test, { type ExecutionContext } from 'ava'
import { testWithout } from '../../simulations/kit/test-with.test.kit.ts'
import { runnerOf } from './conformance.test.kit.ts'
import { PASSWORD } from './modules.test.kit.ts'
import { scriptEngine } from './script.ts'
import { findTerraform, terraformEngine } from './terraform/terraform.ts'

const terraform = findTerraform()
const withTerraform = terraform === undefined ? testWithout('this test needs tofu or terraform') : test

function withScripts(t: ExecutionContext, programs: Readonly<Record<string, string>>) {
  const files = Object.entries(programs).map(([name, text]) => [`db/${name}`, `#!/bin/sh\n${text}\n`])
  return runnerOf(t, 'script', scriptEngine, Object.fromEntries(files))
}

test('a plan that crashes is a failure, not an empty plan', async t => {
  t.like(await withScripts(t, { plan: 'if true; then' }).plan(), { result: { is: 'failed' } })
})

test('a password stays redacted when the outputs program that would mark it fails', async t => {
  const { plan, apply, reports } = withScripts(t, { outputs: 'exit 1' })
  await plan()
  t.like(await apply(), { result: { is: 'failed' } })
  t.false(JSON.stringify(reports).includes(PASSWORD))
})

test('an old secret is redacted in the log of the apply that replaces it', async t => {
  const { plan, apply, reports } = withScripts(t, {
    apply: `echo "> drops ${PASSWORD}"; echo new >"$KONOR_STATE"`,
    outputs: `echo '{ "p": { "sensitive": true, "value": "'$(cat "$KONOR_STATE" || echo ${PASSWORD})'" } }'`,
  })
  await plan()
  t.deepEqual((await apply()).log, ['drops (sensitive)'])
  t.false(JSON.stringify(reports).includes(PASSWORD))
})

test('an output that contains a secret is sealed whole, and an invalid output is named', async t => {
  const resultOf = async (json: string) => {
    const { plan, apply } = withScripts(t, { outputs: `echo '${json}'` })
    await plan()
    return (await apply()).result
  }
  const nested = await resultOf(`{ "db": { "password": { "value": "${PASSWORD}", "sensitive": true } } }`)
  t.true(nested?.is === 'done' && !Buffer.from(nested.outputs).includes(PASSWORD))
  t.regex(JSON.stringify(await resultOf('{ "big": 1e999 }')), /"failed".*but output big/)
})

test('a state that is too large for central neither hides a killed apply nor prevents a destroy', async t => {
  const { plan, apply, world } = withScripts(t, {
    plan: 'echo add db',
    apply: `W=$KONOR_WITH_WORLD; head -c 7000000 /dev/urandom >"$KONOR_STATE"; echo $$ >$W/engine; echo $$ >$W/child
while :; do sleep 1; done`,
  })
  await plan()
  const applying = apply()
  process.kill((await world.inEffect()).engine, 'SIGKILL')
  t.like(await applying, { result: { is: 'cut-off', unknown: [{ address: 'db' }] } })
  t.regex((await plan({}, { isDestroy: true })).log.join(), /warning: the state is too large/)
  t.like(await apply(), { result: { is: 'done' } })
})

test('a deployment that a restored central has forgotten is not created twice', async t => {
  const { plan, apply, world } = withScripts(t, {})
  await plan()
  await apply()
  t.regex(
    JSON.stringify((await plan({}, { born: 'second' })).result),
    /"failed".*state from an earlier deployment at \/db/,
  )
  t.deepEqual(world.effects(), ['made'])
})

test('a runner that crashed after it recorded a destroy still removes the state', async t => {
  const { plan, apply, site } = withScripts(t, {})
  await plan()
  await apply()
  await plan({}, { isDestroy: true })
  await apply()
  // The crash left this file behind, and central repeats the task.
  writeFileSync(join(site(), 'state'), 'destroyed')
  t.like(await apply(), { result: { is: 'done' } })
  t.like(await plan({}, { born: 'second', isDestroy: false }), { result: { is: 'planned' } })
})

withTerraform('a module cannot redirect its state with an override file', async t => {
  const own = { 'db/zzz_override.tf': 'terraform {\n  backend "local" { path = "mine" }\n}\n' }
  const { plan } = runnerOf(t, 'terraform', terraformEngine(terraform ?? ''), own)
  t.regex(JSON.stringify((await plan()).result), /"failed".*its own backend/)
})
