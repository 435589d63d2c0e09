import test, { type ExecutionContext } from 'ava'
import { manifests } from '../../../../../simulations/kit/central.test.kit.ts'
import { Pipeline } from '../../pipeline.test.kit.ts'

function files(base: string, dev = 'name: test') {
  return manifests(`ConfigSet /base { entries: { ${base} } }`, `ConfigSet /dev { entries: { ${dev} } }`)
}

async function afterRejection(t: ExecutionContext): Promise<Pipeline> {
  const pipeline = await Pipeline.start(t)
  await pipeline.core.apply(files('pool: 2, color: typo'))
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  return pipeline
}

test('an apply that corrects one file of a rejected job also delivers its unchanged file', async t => {
  const pipeline = await afterRejection(t)
  const job = await pipeline.core.apply(files('pool: 2, color: blue'))
  await pipeline.finish()
  t.deepEqual(await pipeline.committed('dev'), { pool: 2, color: 'blue', name: 'test' })
  t.deepEqual(await pipeline.valuesOf('pool'), [2, 2, 2])
  await pipeline.undo(job)
  t.deepEqual(await pipeline.committed('dev'), { pool: 1, color: 'red', name: 'dev' })
})

test('the unchanged file also comes along if the correction replaces every value of the other', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.core.apply(files('pool: 1, color: typo'))
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  await pipeline.core.apply(files('pool: 1, color: blue'))
  await pipeline.finish()
  t.deepEqual(await pipeline.committed('dev'), { pool: 1, color: 'blue', name: 'test' })
})

test('a correction passes a schema with the value of its unchanged file', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.core.apply(
    manifests(
      'Schema /schemas/app { schema: { type: object, dependentRequired: { tls: [certificate] } } }',
      ...['/base', '/dev'].map(
        path => `Namespace ${path} { roles: { admin: [everyone] }, approvals: 0, schema: /schemas/app }`,
      ),
    ),
  )
  const base = 'pool: 1, color: red, certificate: a.pem'
  await pipeline.core.apply(files(base, 'name: dev, tls: typo'))
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  await pipeline.core.apply(files(base, 'name: dev, tls: on'))
  await pipeline.finish()
  t.like(await pipeline.committed('dev'), { certificate: 'a.pem', tls: 'on' })
  t.deepEqual(await pipeline.valuesOf('certificate'), ['a.pem', 'a.pem', 'a.pem'])
})

test('a correction for one group does not retry the file that only another group rejected', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.core.apply(manifests('Group prod { sets: [/base, /prod], policy: eventual }'))
  const both = (name: string) =>
    manifests(`ConfigSet /dev { entries: { name: ${name} } }`, 'ConfigSet /prod { entries: { name: typo } }')
  await pipeline.core.apply(both('typo'))
  for (const group of ['dev', 'prod']) await pipeline.reject(group)
  await pipeline.accept('dev', 'prod')
  await pipeline.core.apply(both('test'))
  await pipeline.core.quiet()
  t.deepEqual(await pipeline.valuesOf('name'), ['test', 'staging', 'prod'])
})

test('a correction for one group does not retry a shared file that another group rejected', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.core.apply(manifests('Group prod { sets: [/base, /prod], policy: eventual }'))
  await pipeline.core.apply(files('pool: 666, color: red', 'name: typo'))
  for (const group of ['dev', 'prod']) await pipeline.reject(group)
  await pipeline.accept('dev', 'prod')
  await pipeline.core.apply(files('pool: 666, color: red'))
  await pipeline.core.quiet()
  t.is((await pipeline.values('prod'))['pool'], 1)
})

test('an apply that corrects nothing does not retry a rejected job', async t => {
  const pipeline = await afterRejection(t)
  await pipeline.core.apply(files('pool: 2, color: typo, other: 1'))
  await pipeline.core.quiet()
  t.deepEqual(await pipeline.values('dev'), { pool: 1, color: 'red', name: 'dev' })
})

async function afterDrop(t: ExecutionContext): Promise<Pipeline> {
  const pipeline = await afterRejection(t)
  await pipeline.set('/base', { ttl: 1 })
  await pipeline.finish()
  return pipeline
}

for (const [file, ttl] of Object.entries({ unchanged: 1, changed: 2 }))
  test(`a queued apply corrects values that an edit has dropped, in a file that is ${file}`, async t => {
    const pipeline = await afterDrop(t)
    await pipeline.set('/base', { other: 1 })
    const job = await pipeline.core.apply(
      files(`pool: 1, color: red, other: 1, ttl: ${ttl}`, 'name: test, port: 1'),
    )
    await pipeline.finish()
    t.is(pipeline.view(job).state, 'succeeded')
    t.like(await pipeline.committed('dev'), { pool: 1, ttl, name: 'test', port: 1 })
  })

test('an apply without the file of the dropped values does not deliver the rest of their job', async t => {
  const pipeline = await afterDrop(t)
  const job = await pipeline.core.apply(manifests('ConfigSet /dev { entries: { name: test, port: 1 } }'))
  await pipeline.core.quiet()
  t.regex(pipeline.reason(job, 'dev') ?? '', /only some of the values.*konor job undo/)
})

test('an undo keeps a value of a rejected job that a user had set again on its own', async t => {
  const pipeline = await afterRejection(t)
  await pipeline.set('/dev', { name: 'test' })
  await pipeline.accept('dev')
  const job = await pipeline.set('/base', { color: 'blue' })
  await pipeline.accept('dev')
  await pipeline.undo(job)
  t.deepEqual(await pipeline.committed('dev'), { pool: 1, color: 'red', name: 'test' })
})

for (const [name, state] of [
  ['dev', 'succeeded'],
  ['other', 'running'],
] as const)
  test(`a correction skips the bake only if nodes already run its value: ${name}`, async t => {
    const pipeline = await Pipeline.start(t)
    await pipeline.core.apply(
      manifests(
        'Policy slow { uses: gradual, with: { waves: [100%], bake: 10m } }',
        'Group dev { sets: [/base, /dev], policy: slow }',
      ),
    )
    await pipeline.set('/dev', { name: 'typo' })
    await pipeline.reject('dev')
    await pipeline.accept('dev')
    const job = await pipeline.set('/dev', { name })
    await pipeline.accept('dev')
    t.is(pipeline.view(job).state, state)
  })
