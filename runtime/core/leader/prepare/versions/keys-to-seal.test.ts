import test from 'ava'
import { isSealed } from '../../../../lib/sealing/sealed-value.ts'
import { Pipeline } from '../../pipeline.test.kit.ts'

test('a guess seals only new keys, and none in a path that kube-sync delivers', async t => {
  const pipeline = await Pipeline.start(t)
  const sync = { process: 'kube-sync', instance: '1', revision: 1, state: 'running', sinceMs: 0 } as const
  pipeline.core.programs.set('prod', [{ ...sync, slow: true }])
  await pipeline.core.applied('prod', 1, 'prod')
  const sealedAfterEdit = async (path: string): Promise<readonly string[]> => {
    await pipeline.set(path, { name: 'other', token: 'tiger' }, { sealNew: ['name', 'token'] })
    const entries = await pipeline.declared(path)
    return Object.keys(entries).filter(key => isSealed(entries[key]))
  }
  t.deepEqual(await sealedAfterEdit('/dev'), ['token'])
  t.deepEqual(await sealedAfterEdit('/prod'), [])
})

const sealedKeys = async (pipeline: Pipeline, path: string): Promise<readonly string[]> =>
  Object.entries(await pipeline.declared(path)).flatMap(([key, value]) => (isSealed(value) ? key : []))

test('an edit seals a copy of a secret that another layer of its group has sealed', async t => {
  const pipeline = await Pipeline.start(t)
  const secrets = {
    pw: 'Xk29skdLqP0',
    url: 'amqp://app:Zt41mmqR7a@queue',
    word: 'postgres',
    password: 'correct-horse-battery',
  }
  await pipeline.set('/base', secrets, { seal: Object.keys(secrets) })
  await pipeline.finish()
  const copies = {
    name: 'app/Xk29skdLqP0@db',
    login: 'app Zt41mmqR7a',
    open: 'Xk29skdLqP0',
    kind: 'postgres',
    note: 'x-correct-horse-battery',
  }
  await pipeline.set('/dev', copies, { unseal: ['open'] })
  t.deepEqual((await sealedKeys(pipeline, '/dev')).toSorted(), ['login', 'name', 'note'])
  await pipeline.set('/dev', { open: 'Xk29skdLqP0 again' })
  t.false((await sealedKeys(pipeline, '/dev')).includes('open'), 'the choice of plain text holds')
})

test('an edit seals a text that gains a second secret, or the new value of a sealed key', async t => {
  const pipeline = await Pipeline.start(t)
  const values = { a: 'Xk29skdLqP0', b: 'Zt41mmqR7a', one: 'uses Xk29skdLqP0', two: 'uses nothing' }
  await pipeline.set('/dev', values, { seal: ['a', 'b'], unseal: ['one'] })
  await pipeline.finish()
  t.deepEqual((await sealedKeys(pipeline, '/dev')).toSorted(), ['a', 'b'])
  await pipeline.set('/dev', { one: 'uses Xk29skdLqP0 and Zt41mmqR7a' })
  t.true((await sealedKeys(pipeline, '/dev')).includes('one'))
  await pipeline.set('/dev', { a: 'Qw77nnbV3c', two: 'uses Qw77nnbV3c' })
  t.true((await sealedKeys(pipeline, '/dev')).includes('two'))
})
