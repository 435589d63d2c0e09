import test from 'ava'
import { ClientError } from './index.ts'
import { dropsConnection, clientWithoutPauses, json, refusal, scripted } from './scripted-central.test.kit.ts'

const job = (state: string, more: object = {}) => json({ id: 'j1', state, createdAt: '2', ...more })
const fails = { instanceOf: ClientError }

test('waiting survives an unreachable central and reports each change once', async t => {
  const central = await scripted(
    t,
    job('queued'),
    job('running'),
    dropsConnection,
    dropsConnection,
    dropsConnection,
    job('running'),
    job('succeeded'),
  )
  const reported: string[] = []
  const { client, timeouts } = clientWithoutPauses(central.url, { retries: 0 })
  t.like(await client.waitForJob('j1', { onProgress: ({ state }) => void reported.push(state) }), {
    state: 'succeeded',
  })
  t.deepEqual(reported, ['queued', 'running', 'succeeded'])
  t.is(timeouts.size, 0)
})

test('a failed, cancelled or unknown job throws', async t => {
  const central = await scripted(
    t,
    job('failed', { reason: 'n1 refused' }),
    job('cancelled'),
    refusal('KONOR_API_NOT_FOUND'),
  )
  const { client } = clientWithoutPauses(central.url)
  for (const [state, message] of [
    ['failed', /n1 refused/],
    ['cancelled', /cancelled/],
  ] as const)
    t.like(await t.throwsAsync(client.waitForJob('j1'), { ...fails, message }), {
      code: 'KONOR_API_JOB_FAILED',
      job: { state },
    })
  await t.throwsAsync(client.waitForJob('j1'), { code: 'KONOR_API_NOT_FOUND' })
})

test("a timeout error includes the job's last state", async t => {
  const central = await scripted(t, job('paused', { reason: 'waits for a publisher' }))
  const { client, timeOut } = clientWithoutPauses(central.url)
  const error = await t.throwsAsync(client.waitForJob('j1', { onProgress: timeOut }), {
    ...fails,
    message: /publisher/,
  })
  t.like(error, { code: 'KONOR_CLI_TIMED_OUT', job: { state: 'paused' } })
  const stop = new AbortController()
  const reason = new Error('enough')
  await t.throwsAsync(
    client.waitForJob('j1', { signal: stop.signal, onProgress: () => stop.abort(reason) }),
    { is: reason },
  )
})

test('a failed output rollout fails the job that caused it, but not a later job', async t => {
  const order = job('succeeded', { deployments: [{ path: '/shop/db', outcome: 'succeeded', rollout: 'j2' }] })
  const outputs = (state: string, createdAt: string) => job(state, { id: 'j2', createdAt })
  const central = await scripted(
    t,
    order,
    outputs('running', '3'),
    outputs('failed', '3'),
    order,
    outputs('failed', '1'),
  )
  const { client } = clientWithoutPauses(central.url)
  t.like(await t.throwsAsync(client.waitForJob('j1'), { ...fails, message: /outputs of \/shop\/db/ }), {
    job: { id: 'j2' },
  })
  t.like(await client.waitForJob('j1'), { id: 'j1' })
})
