import test, { type ExecutionContext } from 'ava'
import { manifests } from '../../../../../simulations/kit/central.test.kit.ts'
import { ADMIN } from '../../core.test.kit.ts'
import { MINUTE, Pipeline } from '../../pipeline.test.kit.ts'
import { prepareEntries } from '../prepare-apply.ts'

const CALLER = { ...ADMIN, message: 'why' }
const NEEDS = 'dependentRequired: { tls: [certificate], hsts: [tls] }'

function schema(rules: string, team = 'everyone'): string {
  return manifests(
    'Team bank { members: [admin] }',
    `Schema /schemas/app { schema: { type: object, ${rules} } }`,
    ...['/base', '/prod'].map(
      path => `Namespace ${path} { roles: { admin: [${team}] }, approvals: 0, schema: /schemas/app }`,
    ),
  )
}

async function start(t: ExecutionContext, team?: string): Promise<Pipeline> {
  const pipeline = await Pipeline.start(t)
  await pipeline.core.apply(schema(NEEDS, team))
  return pipeline
}

/** `certificate` soaks, and `tls` waits for it in production. */
async function blocked(t: ExecutionContext, team?: string) {
  const pipeline = await start(t, team)
  const first = await pipeline.set('/base', { certificate: 'a.pem', pool: 2 })
  await pipeline.accept('dev', 'staging')
  const { id, warnings = [] } = await pipeline.writes.changeEntries(
    { path: '/prod', set: { tls: 1 }, remove: [] },
    CALLER,
  )
  await pipeline.core.quiet()
  t.is((await pipeline.values('prod'))['tls'], undefined)
  return { pipeline, first, second: id, warning: warnings.join() }
}

async function endSoak(pipeline: Pipeline): Promise<void> {
  await pipeline.writes.skipWait('prod', CALLER, false)
  await pipeline.core.quiet()
  await pipeline.accept('prod', 'prod', 'prod')
}

test('a change waits for the job that it needs, names it, and lets other changes pass', async t => {
  const { pipeline, first, second, warning } = await blocked(t)
  for (const text of [warning, pipeline.view(second).reason ?? ''])
    t.regex(text, new RegExp(`for job ${first} .*/schemas/app.*certificate`))
  const third = await pipeline.set('/prod', { hsts: 1 })
  const other = await pipeline.set('/prod', { name: 'eu' })
  await pipeline.accept('prod')
  t.is(pipeline.view(other).state, 'succeeded')
  t.deepEqual(await pipeline.values('prod'), { pool: 1, color: 'red', name: 'eu' })
  await endSoak(pipeline)
  for (const job of [first, second, third]) t.is(pipeline.view(job).state, 'succeeded')
})

for (const [how, stop] of Object.entries({
  undone: (pipeline: Pipeline, job: string) => pipeline.undo(job),
  canceled: (pipeline: Pipeline, job: string) => pipeline.writes.cancelJob(job, 'stop-after-current', CALLER),
  narrowed: (pipeline: Pipeline) =>
    pipeline.set('/base', {}, { remove: ['certificate'], isRollback: true, urgent: true }),
}))
  test(`a change and its repeat fail if the job that they need is ${how}`, async t => {
    const { pipeline, first, second } = await blocked(t)
    await stop(pipeline, first)
    await pipeline.accept('dev', 'staging', 'prod')
    const repeat = await pipeline.set('/prod', { tls: 1 })
    for (const job of [second, repeat])
      t.regex(pipeline.reason(job, 'prod') ?? '', /certificate.*konor rollout retry prod/)
    await pipeline.set('/prod', { certificate: 'own.pem', tls: 1 })
    t.like(await pipeline.values('prod'), { tls: 1 })
  })

test('a change waits for the job that takes over its blocker, and that wait cannot be skipped', async t => {
  const { pipeline, second } = await blocked(t)
  const next = await pipeline.set('/base', { certificate: 'b.pem' })
  await pipeline.accept('dev', 'staging')
  t.regex(pipeline.view(second).reason ?? '', new RegExp(next))
  await pipeline.writes.skipWait('prod', CALLER, false)
  await pipeline.core.quiet()
  await t.throwsAsync(pipeline.writes.skipWait('prod', CALLER, false), { message: /cannot be skipped/ })
  await pipeline.accept('prod')
  t.like(await pipeline.values('prod'), { tls: 1, certificate: 'b.pem' })
})

test('a change continues when a third job supplies what it needs', async t => {
  const { pipeline } = await blocked(t)
  await pipeline.set('/prod', { certificate: 'own.pem' })
  await pipeline.accept('prod')
  t.like(await pipeline.values('prod'), { tls: 1, pool: 1 })
})

/** One job writes `certificate` and `tls`, and staging pauses it. `tls` in production then gets another value. */
async function interdependent(t: ExecutionContext, options: readonly [first: object, second: object]) {
  const pipeline = await start(t)
  await pipeline.core.apply(
    manifests(
      'Group staging { sets: [/base, /staging], policy: eventual }',
      'Group prod { sets: [/base, /prod], policy: eventual }',
    ),
  )
  const documents = manifests(
    'ConfigSet /base { entries: { pool: 1, color: red, certificate: a.pem } }',
    'ConfigSet /prod { entries: { name: prod, tls: 1 } }',
  )
  const first = await pipeline.core.apply(documents, options[0])
  await pipeline.writes.rollout('staging', 'pause', CALLER)
  const text = manifests('ConfigSet /prod { entries: { name: prod, tls: 2 } }')
  const { id: second, warnings = [] } = await pipeline.writes.apply(
    [{ file: 'prod.yaml', text }],
    options[1],
    CALLER,
  )
  await pipeline.core.quiet()
  t.notRegex(warnings.join(), /will fail/)
  return { pipeline, first, second }
}

const ATOMIC = { onFailure: 'rollback-all' }

for (const [kind, options] of Object.entries({
  ordinary: [{}, {}],
  'an earlier rollback-all': [ATOMIC, {}],
  'a later rollback-all': [{}, ATOMIC],
} as const))
  test(`a write that needs a value of the paused job that it replaces arrives with it: ${kind}`, async t => {
    const { pipeline, first, second } = await interdependent(t, options)
    await pipeline.accept('dev', 'prod', 'prod')
    t.like(await pipeline.committed('prod'), { certificate: 'a.pem', tls: 2 })
    t.is((await pipeline.committed('staging'))['certificate'], undefined)
    await pipeline.writes.rollout('staging', 'resume', CALLER)
    await pipeline.finish()
    for (const job of [first, second]) t.is(pipeline.view(job).state, 'succeeded')
  })

test('a canceled change leaves its blocker, and its stored cause names no hidden key', async t => {
  const { pipeline, first, second, warning } = await blocked(t, 'bank')
  t.regex(warning, /certificate/)
  t.regex(pipeline.view(second).reason ?? '', /would not match their schema$/)
  await pipeline.writes.cancelJob(second, 'stop-after-current', CALLER)
  t.is(pipeline.reason(second, 'prod'), 'cancelled')
  t.is(pipeline.core.job(first).blocks, undefined)
})

test('a queued change and its retry fail if the change before it is rejected', async t => {
  const pipeline = await start(t)
  await pipeline.core.apply(manifests('Group prod { sets: [/base, /prod], policy: strong }'))
  await pipeline.set('/prod', { certificate: 'a.pem' })
  const { id, warnings } = await pipeline.writes.changeEntries(
    { path: '/prod', set: { tls: 1 }, remove: [] },
    CALLER,
  )
  t.is(warnings, undefined)
  await pipeline.reject('prod')
  await pipeline.accept('prod')
  const retry = await pipeline.writes.skipWait('prod', CALLER, true)
  await pipeline.core.quiet()
  for (const job of [id, retry.id]) t.regex(pipeline.reason(job, 'prod') ?? '', /would not match schema/)
})

test('an urgent change interrupts its blocker only once, and waits in each group', async t => {
  const pipeline = await start(t)
  await pipeline.core.apply(manifests('Group dev { sets: [/base, /dev], policy: strong }'))
  await pipeline.set('/base', { certificate: 'a.pem' })
  const urgent = await pipeline.set('/base', { tls: 1 }, { urgent: true })
  t.deepEqual(await pipeline.valuesOf('tls'), [undefined, undefined, undefined])
  await pipeline.accept('dev', 'dev', 'dev', 'staging', 'staging')
  t.deepEqual(await pipeline.valuesOf('tls'), [1, 1, undefined])
  await endSoak(pipeline)
  t.is(pipeline.view(urgent).state, 'succeeded')
})

test('a removal waits for the removal of the key that needs it', async t => {
  const pipeline = await start(t)
  await pipeline.set('/base', { certificate: 'a.pem', tls: 1 })
  await pipeline.accept('dev', 'staging')
  await endSoak(pipeline)
  await pipeline.set('/base', { pool: 3 }, { remove: ['tls'] })
  await pipeline.accept('dev', 'staging')
  await pipeline.set('/base', { color: 'blue' }, { remove: ['certificate'], urgent: true })
  await pipeline.accept('dev', 'staging')
  t.deepEqual(await pipeline.valuesOf('certificate'), [undefined, undefined, 'a.pem'])
  await endSoak(pipeline)
  t.deepEqual(await pipeline.values('prod'), { pool: 3, color: 'blue', name: 'prod' })
})

test('an undo only warns, and the violation that it leaves blocks no other change', async t => {
  const pipeline = await start(t)
  const first = await pipeline.set('/prod', { certificate: 'a.pem' })
  await pipeline.set('/prod', { tls: 1 })
  await pipeline.accept('prod', 'prod')
  await pipeline.soaking()
  const { warnings = [] } = await pipeline.writes.undoJob(first, CALLER)
  t.regex(warnings.join(), /\/prod does not match .* after this undo.*proceeds in group prod/)
  await pipeline.accept('prod')
  await pipeline.set('/prod', { name: 'eu' })
  t.deepEqual(await pipeline.values('prod'), { pool: 1, color: 'red', name: 'eu', tls: 1 })
})

test('a stricter schema does not stop a change that was accepted before it', async t => {
  const pipeline = await start(t)
  await pipeline.soaking()
  await pipeline.core.apply(
    schema('properties: { pool: { maximum: 1 } }'),
    {},
    { ...ADMIN, principal: 'key/first' },
  )
  await pipeline.set('/prod', { name: 'eu' })
  await pipeline.accept('prod')
  await pipeline.wait(31 * MINUTE)
  t.like(await pipeline.values('prod'), { pool: 2, name: 'eu' })
})

test('groups that differ only in keys that no schema sees share their evaluations', async t => {
  const pipeline = await start(t)
  const names = Array.from({ length: 40 }, (_, index) => `edge${index}`)
  await pipeline.core.apply(
    manifests(
      ...names.flatMap(name => [
        `ConfigSet /${name} { entries: { site: ${name} } }`,
        `Group ${name} { sets: [/base, /${name}], policy: eventual, after: { groups: [staging] } }`,
      ]),
    ),
  )
  await pipeline.set('/base', { certificate: 'a.pem' })
  let count = 0
  const request = { id: 'wide', caller: CALLER, action: 'config.change', options: {} }
  await pipeline.core.leader.dryRun(preparation => {
    count = 0
    const evaluate: typeof preparation.evaluate = task => {
      count++
      return preparation.evaluate(task)
    }
    return prepareEntries({ ...preparation, evaluate }, request, {
      path: '/base',
      set: { pool: 2 },
      remove: [],
    })
  })
  t.true(count > 0 && count < names.length / 2, `${count} evaluations`)
})

test('a group past the work limit of one plan is checked in its own plan', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.core.apply(schema(`${NEEDS}, properties: { certificate: {} }`))
  const names = Array.from({ length: 10 }, (_, index) => `edge${index}`)
  await pipeline.core.apply(
    manifests(
      `ConfigSet /large { entries: { text: ${'x'.repeat(1024 * 1024)} } }`,
      ...names.flatMap(name => [
        `ConfigSet /${name} { entries: { name: ${name}${name === 'edge8' ? ', certificate: own.pem' : ''} } }`,
        `Group ${name} { sets: [/base, /large, /prod, /${name}], policy: eventual, after: { groups: [staging] } }`,
      ]),
    ),
  )
  await pipeline.set('/base', { certificate: 'a.pem' })
  await pipeline.set('/prod', { tls: 1 })
  t.is((await pipeline.values('edge8'))['tls'], 1)
  t.is((await pipeline.values('edge9'))['tls'], undefined)
})
