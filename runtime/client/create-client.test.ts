import { readFileSync } from 'node:fs'
import test from 'ava'
import { GOOD_KEY } from '../server/api/memory-control.test.kit.ts'
import { startTestApi } from '../server/api/start-test-api.test.kit.ts'
import { createClient } from './index.ts'

test('the API routes accept what the client sends', async t => {
  const { url, callers, finish } = await startTestApi(t)
  const konor = createClient({ url, apiKey: `${GOOD_KEY}\n` })
  const since = await konor.position()

  const path = '/shop/staging/db'
  const keys = ['a/b', '50% ü?#', 'plain']
  for (const key of keys) {
    await konor.putConfigPathKey({ path, key, body: { value: [key] } }, { ifVersion: 0, message: 'für dich' })
    t.like(await konor.getConfigPathKey({ path, key }), { path, key, value: [key] })
  }
  t.is(callers[0]?.message, 'für dich')
  const stale = konor.putConfigPathKey({ path, key: 'plain', body: { value: 1 } }, { ifVersion: 1 })
  t.like(await t.throwsAsync(stale), { problem: { details: { expected: 1 } } })

  const manifest = { apiVersion: 'konorkestra/v1', kind: 'Group', metadata: {}, spec: {} } as const
  for (const body of ['kind: Group', manifest, [manifest], { sources: [{ file: 'a.yaml', text: 'a: 1' }] }])
    t.is((await konor.apply(body)).kind, 'apply')

  const ids: string[] = []
  for await (const job of konor.list('getJobs', { limit: 2 })) ids.push(job.id)
  t.deepEqual(ids, ['j1', 'j2', 'j3', 'j4', 'j5', 'j6', 'j7'])
  t.like(await konor.waitForJob('j1', { onProgress: () => finish('j1', 'succeeded') }), {
    state: 'succeeded',
  })

  for await (const event of konor.events({ since })) {
    t.like(event, { kind: 'event', address: 'job/j1' })
    break
  }
  for await (const message of konor.stream('getEvents', { since })) {
    t.like(message, { data: { address: 'job/j1' } })
    break
  }
  t.regex(await konor.getMetrics(), /^# HELP/)
  await konor.postFreeze()
  t.like(await konor.getHealthReady(), { ready: false })
})

test('the guide shows the example that is compiled and run', t => {
  const read = (path: string) => readFileSync(new URL(`../../../docs/${path}`, import.meta.url), 'utf8')
  const example = read('examples/client/set-limit.ts').replace(/'[./]+runtime.*'/, "'konorkestra/client'")
  t.true(read('guides/develop/api-clients.md').includes(example))
})
