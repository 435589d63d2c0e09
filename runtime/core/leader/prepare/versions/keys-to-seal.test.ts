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
