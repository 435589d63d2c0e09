import { readFileSync } from 'node:fs'
import test from 'ava'
import { createClient } from './index.ts'
import { serveApi, startTestCentral } from '../../simulations/kit/central.test.kit.ts'
import { runPayments, withLimit } from '../../simulations/kit/payments.test.kit.ts'

test('the API routes accept what the client sends', async t => {
  const central = await startTestCentral(t)
  const { url, rootKey, root, control } = central
  const konor = createClient({ url, apiKey: `${rootKey}\n` })
  const since = await konor.position()

  const path = '/shop/staging/db'
  const keys = ['a/b', '50% ü?#', 'plain']
  for (const key of keys) {
    await konor.putConfigPathKey({ path, key, body: { value: [key] } }, { ifVersion: 0, message: 'für dich' })
    t.like(await konor.getConfigPathKey({ path, key }), { path, key, value: [key] })
  }
  t.like((await root('GET', `audit?resource=configset${path}`)).body.items, [{ message: 'für dich' }])
  const stale = konor.putConfigPathKey({ path, key: 'plain', body: { value: 1 } }, { ifVersion: 1 })
  t.like(await t.throwsAsync(stale), { problem: { details: { expected: 1 } } })

  const spec = { entries: { a: 1 } }
  const manifest = {
    apiVersion: 'konorkestra/v1',
    kind: 'ConfigSet',
    metadata: { path: '/a' },
    spec,
  } as const
  const text = JSON.stringify(manifest)
  for (const body of [withLimit(1), manifest, [manifest], { sources: [{ file: 'a.yaml', text }] }])
    t.is((await konor.apply(body)).kind, 'apply')

  const ids: string[] = []
  for await (const job of konor.list('getJobs', { limit: 2 })) ids.push(job.id)
  t.is(ids.length, 7)
  t.deepEqual(
    ids,
    control.jobs({ limit: 10 }).items.map(({ id }) => id),
  )
  const { accept } = await runPayments(t, central)
  const held = await konor.apply(withLimit('held'))
  t.like(await konor.waitForJob(held.id, { onProgress: accept }), { state: 'succeeded' })

  const address = `configset${path}`
  for await (const event of konor.events({ since })) {
    t.like(event, { kind: 'event', address })
    break
  }
  for await (const message of konor.stream('getEvents', { since })) {
    t.like(message, { data: { address } })
    break
  }
  t.regex(await konor.getMetrics(), /^# HELP/)
  await konor.postFreeze()
  t.true(control.frozen())
  const health = () => ({ ...control.health(), ready: false })
  const unready = await serveApi(t, central, { control: { ...control, health } })
  t.like(await createClient({ url: unready.url, apiKey: rootKey }).getHealthReady(), { ready: false })
})

test('the guide shows the example that is compiled and run', t => {
  const read = (path: string) => readFileSync(new URL(`../../../docs/${path}`, import.meta.url), 'utf8')
  const example = read('examples/client/set-limit.ts').replace(/'[./]+runtime.*'/, "'konorkestra/client'")
  t.true(read('guides/develop/api-clients.md').includes(example))
})
