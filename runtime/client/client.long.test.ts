import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import test from 'ava'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { spawnKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'
import { MANIFEST, startCluster } from '../../simulations/kit/cluster.test.kit.ts'
import { createClient, type EventOrGap } from './index.ts'
import { scripted } from './scripted-central.test.kit.ts'

const EXAMPLE = fileURLToPath(new URL('../../docs/examples/client/set-limit.js', import.meta.url))
const path = '/teams/payments'

test('a write applies once and no event is lost across kill -9, and a restore is reported as a gap', async t => {
  const { home, url, up, key, konor: cli, journalOf, restore } = await startCluster(t)
  let central = await up()
  const konor = createClient({ url, apiKey: key(), timeoutMs: 120_000, retries: 100 })
  await konor.waitForJob(await konor.apply(MANIFEST))
  const env = { KONOR_URL: url, KONOR_API_KEY: key() }
  const example = await promisify(execFile)(process.execPath, [EXAMPLE], { env })
  t.regex(example.stdout, /^payments committed\npayments steady\n.*job\.accepted.*job\.ended \S+\n$/s)

  const since = await konor.position()
  const stop = new AbortController()
  t.teardown(() => stop.abort())
  const follow = (from: string): EventOrGap[] => {
    const seen: EventOrGap[] = []
    void (async () => {
      for await (const one of konor.events({ since: from, signal: stop.signal })) seen.push(one)
    })()
    return seen
  }
  const hasEnd = (seen: readonly EventOrGap[], job: string): boolean =>
    seen.some(one => one.kind === 'event' && one.type === 'job.ended' && one.data['job'] === job)
  const followed = follow(since)
  const watch = spawnKonor(t, ['watch', '--since', since], { cwd: home, env })
  await konor.putConfigPathKey({ path, key: 'before', body: { value: 1 } })
  await watch.waitForOutput(/job\.ended/)
  await central.kill()
  t.is((await cli(['backup', 'early.backup', '--data', await journalOf()])).code, 0)
  central = await up()

  // The first address forwards the write, and central is killed before the response reaches the client.
  let lostJob: unknown
  const proxy = await scripted(t, response => {
    const [received] = proxy.received
    const headers = received?.headers as Record<string, string>
    void fetch(`${url}${received?.url.pathname}`, {
      method: 'PUT',
      headers,
      body: received?.body ?? '',
    }).then(async answer => {
      lostJob = await answer.json()
      await central.kill()
      response.destroy()
      proxy.close()
      central = await up()
    })
  })
  const writer = createClient({ url: [proxy.url, url], apiKey: key(), timeoutMs: 120_000, retries: 100 })
  const job = await writer.putConfigPathKey({ path, key: 'once', body: { value: 2 } }, { ifVersion: 0 })
  t.like(lostJob, { id: job.id })
  await writer.waitForJob(job)

  const unbroken = follow(since)
  await pollUntil(
    'both readers have the end of the job',
    () => hasEnd(followed, job.id) && hasEnd(unbroken, job.id),
  )
  const count = Math.min(followed.length, unbroken.length)
  t.deepEqual(followed.slice(0, count), unbroken.slice(0, count))
  await watch.waitForOutput(new RegExp(`job\\.ended.*${job.id}`))
  t.regex(watch.stderr, /connection lost.*reconnected/s)

  await konor.getConfigPathKey({ path, key: 'once' })
  await central.kill()
  t.is((await restore('early.backup', 'restored')).code, 0)
  await up('restored', ['--take-over'])
  await t.throwsAsync(konor.getConfigPathKey({ path, key: 'once' }), { code: 'KONOR_ENGINE_NOT_FOUND' })
  const gap = await pollUntil('the gap is reported', () => followed.find(one => one.kind === 'gap'))
  t.like(gap, { reason: 'other-history', groups: [{ name: 'payments' }] })
  const later = await konor.putConfigPathKey({ path, key: 'after', body: { value: 3 } })
  await pollUntil('the events resume', () => hasEnd(followed, later.id))
})
