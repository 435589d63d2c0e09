import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import process from 'node:process'
import test, { type ExecutionContext } from 'ava'
import { decodeCanonical } from '../../../actors/domain/canonical/decode-cbor.ts'
import { testWithout } from '../../../simulations/kit/test-with.test.kit.ts'
import { engineConformance, failureOf, runnerOf } from '../conformance.test.kit.ts'
import { findOnPath } from '../engine-process.ts'
import type { worldOf } from '../modules.test.kit.ts'
import { recordingPlans } from '../plans.test.kit.ts'
import { stackOf } from './backends.ts'
import { PROJECT, PULUMI_MODULE } from './module.test.kit.ts'
import { pulumiEngine } from './pulumi.ts'
import { recordScenario } from './scenario.test.kit.ts'

const pulumi = findOnPath('pulumi')
const withPulumi =
  pulumi === undefined ? testWithout('the engine pulumi needs pulumi on the PATH') : test.serial
const DB = 'world:index:Database::db'
const engine = pulumiEngine(pulumi ?? '')

engineConformance(withPulumi, PULUMI_MODULE, engine)

function start(t: ExecutionContext, project = PROJECT) {
  const plans = recordingPlans(engine)
  const runner = runnerOf(t, PULUMI_MODULE, plans.engine, { 'db/Pulumi.yaml': project })
  const withProject = (text: string) => ({ files: { ...runner.files, 'db/Pulumi.yaml': Buffer.from(text) } })
  return { ...runner, ...plans, withProject, stateFile: join(runner.site(), `${stackOf('/db')}.json`) }
}

async function kill(world: ReturnType<typeof worldOf>): Promise<void> {
  process.kill((await world.inEffect()).engine, 'SIGKILL')
}

withPulumi('the scenario of the default suite also passes with real Pulumi', async t => {
  const keep = await recordScenario(t, pulumi ?? '', kill)
  if (process.env['KONOR_ACCEPT'] === '1') keep()
})

withPulumi('a plan shows a manual change and does not modify the state', async t => {
  const { plan, apply, world, stateFile } = start(t)
  await plan()
  await apply()
  const before = readFileSync(stateFile, 'utf8')
  world.set('tampered')
  const found = await plan()
  t.like(found, { result: { counts: { change: 1 } } })
  t.regex(found.log.join('\n'), /note: "by hand" -> "none"/)
  t.is(readFileSync(stateFile, 'utf8'), before)
  t.like(await apply(), { result: { is: 'done' } })
  t.like(await plan(), { result: { counts: { change: 0 } } })
})

withPulumi('an apply rejects changes outside its plan, and a changed state', async t => {
  const { plan, apply, world, stateFile } = start(t)
  await plan()
  await apply()
  await plan()
  world.set('tampered')
  t.regex(failureOf(await apply()), /violates plan|not allowed by the plan/)
  await plan({}, { isDestroy: true })
  appendFileSync(stateFile, ' ')
  t.regex(failureOf(await apply()), /the state changed after the plan/)
  t.deepEqual(world.effects(), ['made'])
})

withPulumi("after a kill, the engine releases its own lock but not a user's", async t => {
  const { plan, apply, world, site, lastPlan } = start(t)
  world.set('hold')
  await plan()
  await Promise.all([apply(), kill(world)])
  world.unset('hold')
  await plan()
  t.regex(lastPlan().notes?.[0]?.text ?? '', /interrupted during "add world:index:Database::db"/)
  t.like(await apply(), { result: { is: 'done' } })
  await plan()
  t.deepEqual(lastPlan().notes, [])
  const lock = join(site(), 'cache/backend/.pulumi/locks/organization/db', stackOf('/db'), 'other.json')
  mkdirSync(dirname(lock), { recursive: true })
  writeFileSync(lock, JSON.stringify({ pid: 7, hostname: 'laptop' }))
  t.regex(failureOf(await plan()), /locked by process 7 on laptop.*other\.json/)
})

withPulumi('fields reach the program unchanged, and a secret field stays secret', async t => {
  const { plan, apply, reports } = start(
    t,
    `name: db
runtime: yaml
config:
  text: { type: string }
  count: { type: integer }
  isOn: { type: boolean }
  zones: { type: array, items: { type: string } }
  key: { type: string, secret: true }
  konor_path: { type: string }
outputs: { text: "\${text}", count: "\${count}", isOn: "\${isOn}", zones: "\${zones}", path: "\${konor_path}", both: { key: "\${key}" } }
`,
  )
  const plain = { text: '${pulumi.stack} "x": #y\n--é', count: 3, isOn: true, zones: ['a', 'no'] }
  t.like(await plan({ ...plain, key: 'open sesame' }), { result: { is: 'planned' } })
  const { result } = await apply()
  const outputs = result?.is === 'done' ? decodeCanonical(result.outputs) : result
  t.like(outputs, { ...plain, path: '/db' })
  t.regex(JSON.stringify(outputs), /"both":\{"\$sealed"/)
  t.false(JSON.stringify([reports, outputs]).includes('open sesame'))
  t.regex(failureOf(await plan({ 'aws:region': 'x' })), /aws:region cannot be a Pulumi config key/)
})

withPulumi('a string stays a string, even if it resembles a number, a boolean or JSON', async t => {
  const texts = { version: '1.10', isOn: 't', json: '{"a": 1}', quoted: '"x"', id: '12345678901234567890' }
  const each = (line: (name: string) => string) => [...Object.keys(texts), 'pin'].map(line).join('')
  const config = each(name => `  ${name}: { type: string, secret: ${name === 'pin'} }\n`)
  const outputs = each(name => `  ${name}: \${${name}}\n`)
  const { plan, apply } = start(t, `name: db\nruntime: yaml\nconfig:\n${config}outputs:\n${outputs}`)
  await plan({ ...texts, pin: '1e10' })
  const { result } = await apply()
  t.like(result?.is === 'done' ? decodeCanonical(result.outputs) : result, texts)
})

withPulumi('an error in the program includes its location', async t => {
  t.regex(
    failureOf(await start(t, PROJECT.replace('${note}', '${nowhere}')).plan()),
    /Pulumi\.yaml.*nowhere|nowhere.*Pulumi\.yaml/,
  )
})

function withOptions(options: string): string {
  return PROJECT.replace('outputs:', `    options: ${options}\noutputs:`)
}

withPulumi('a refresh and a deletion use the provider token that the program currently sets', async t => {
  const project = withOptions('{ provider: "${cloud}" }').replace(
    'resources:',
    `resources:
  cloud: { type: "pulumi:providers:world", properties: { token: { fn::readFile: "\${world}/token" } } }`,
  )
  const { plan, apply, world } = start(t, project)
  const rotate = (token: string): void => writeFileSync(join(world.folder, 'token'), token)
  rotate('first')
  await plan()
  t.like(await apply(), { result: { is: 'done' } })
  rotate('second')
  t.like(await plan({ note: 'x' }), { result: { changes: [{ address: DB, action: 'change' }] } })
  t.like(await apply(), { result: { is: 'done' } })
  rotate('third')
  t.like(await plan({}, { isDestroy: true }), { result: { counts: { destroy: 1 } } })
  t.like(await apply(), { result: { is: 'done' } })
  t.deepEqual(world.effects(), ['made', 'destroyed'])
})

withPulumi('a resource that was deleted by hand is created again', async t => {
  const { plan, apply, world } = start(t)
  await plan()
  await apply()
  writeFileSync(join(world.folder, 'gone'), '')
  t.like(await plan(), { result: { changes: [{ address: DB, action: 'add' }] } })
  t.like(await apply(), { result: { is: 'done' } })
  t.deepEqual(world.effects(), ['made', 'made'])
})

withPulumi('a deployment whose program fails can be deleted', async t => {
  const { plan, apply, world, withProject, lastPlan } = start(t)
  await plan()
  await apply()
  const broken = withProject(PROJECT.replace('${note}', '${nowhere}'))
  t.like(await plan({}, { ...broken, isDestroy: true }), { result: { counts: { destroy: 1 } } })
  t.regex(lastPlan().notes?.[0]?.text ?? '', /^The program failed.*nowhere/)
  t.like(await apply(), { result: { is: 'done' } })
  t.deepEqual(world.effects(), ['made', 'destroyed'])
})

withPulumi('--replace accepts an address or a URN, and rejects one that matches nothing', async t => {
  const { plan, apply, world } = start(t)
  const replacing = (address: string) => plan({}, { flags: { replace: [address] } })
  t.regex(failureOf(await replacing(DB)), /no resources yet/)
  await plan()
  await apply()
  t.regex(failureOf(await replacing('db')), /matches no resource.*Use one of: world:index:Database::db$/)
  for (const address of [`urn:pulumi:${stackOf('/db')}::db::${DB}`, DB])
    t.like(await replacing(address), { result: { changes: [{ address: DB, action: 'replace' }] } })
  t.like(await apply(), { result: { is: 'done' } })
  t.deepEqual(world.effects(), ['made', 'made', 'destroyed'])
})

withPulumi('a plan lists the future outputs, whether or not their values are known', async t => {
  const { plan, apply, withProject, lastPlan } = start(t)
  await plan()
  t.deepEqual(lastPlan().outputNames, ['host', 'password'])
  await apply()
  await plan({ size: 'large' })
  t.deepEqual(lastPlan().outputNames, ['host', 'password'])
  await plan({}, withProject(PROJECT.replace('  host:', '  address:')))
  t.deepEqual(lastPlan().outputNames, ['address', 'password'])
  await plan({}, withProject(PROJECT.replace(/outputs:[^]*/, '')))
  t.deepEqual(lastPlan().outputNames, [])
})

withPulumi('imports, renames, retained resources and warnings are notes instead of changes', async t => {
  const { plan, apply, world, withProject, lastPlan } = start(t)
  const step = async (project: string) => {
    t.like(await plan({}, withProject(project)), { result: { counts: { add: 0, replace: 0, destroy: 0 } } })
    t.like(await apply(), { result: { is: 'done' } })
    return lastPlan().notes
  }
  t.like(await step(withOptions(`{ import: "${world.folder}" }`)), [{ kind: 'import', address: DB }])
  const renamed = withOptions(
    `{ retainOnDelete: true, aliases: ["urn:pulumi:${stackOf('/db')}::db::${DB}"] }`,
  )
  t.like(await step(renamed.replace('  db:', '  db:\n    name: main')), [{ kind: 'move' }])
  t.like(await step(PROJECT.replace(/resources:[^]*/, '')), [{ kind: 'forget' }])
  await plan({ size: 'tiny' })
  t.deepEqual(lastPlan().notes, [{ kind: 'warning', text: 'tiny is deprecated' }])
  t.deepEqual(world.effects(), [])
})
