import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, type IncomingHttpHeaders } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import test, { type ExecutionContext } from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { signedHeaders } from '../lib/webhook/delivery.ts'
import { Hooks } from './hooks.ts'
import type { FetchedRepository } from './fetch-repositories.ts'
import type { Step } from './plan-pass.ts'
import type { Receiver } from './settings.ts'
import { type AppState, NEW_APP } from './state.ts'
import { readState, StateStore } from './state-file.ts'
import { sendNotifications } from './notifications.ts'

const SECRET = 'sixteen characters or more'
const good = { content: '1', commit: 'c', images: {} }

/** Each sync reads the state from disk, as after a restart of konta. */
async function server(t: ExecutionContext, receivers: readonly Receiver[] = []) {
  const dataDir = tempDir(t)
  const logged: string[] = []
  const log = (line: string): void => void logged.push(line)
  const hooks = new Hooks(dataDir, {}, log)
  const write = async (_tree: string, folder: string): Promise<void> => {
    for (const name of ['success.sh', 'failure.sh'])
      writeFileSync(join(folder, name), 'echo $KONTA_REASON $KONTA_APPS')
  }
  await hooks.keep({
    name: '',
    commit: 'c',
    hooks: 'tree',
    source: { write },
  } as unknown as FetchedRepository)
  return async (apps: Record<string, AppState['state']>, changed: readonly string[] = [], isRead = true) => {
    const state = new StateStore(dataDir, await readState(dataDir), () => undefined)
    const before = state.now
    await state.save({ hooks: { '': 'tree' } })
    for (const [app, now] of Object.entries(apps))
      await state.saveApp(app, { ...NEW_APP, good, state: now, reason: '<!channel>' })
    const steps = Object.keys(apps).map((app): Step => ({ do: 'keep', app, reason: '' }))
    const unread = new Map(isRead ? [] : [['', new Error('away')]])
    const done = { steps, newlyFailed: [], done: changed }
    await sendNotifications(
      { state, hooks, receivers, log: log },
      { before, done, unread, read: isRead ? [''] : [] },
    )
    return logged.splice(0)
  }
}

test('hooks run once per failure, update and recovery, and for an unreachable repository', async t => {
  const pass = await server(t)
  t.deepEqual(await pass({ a: 'failed', b: 'healthy' }, ['b']), ['failure: commit a', 'success: commit b'])
  t.deepEqual(await pass({ a: 'failed', b: 'healthy' }, ['a']), [], 'its old release was healed')
  t.deepEqual(await pass({ a: 'healthy', b: 'blocked' }), ['failure: commit b', 'success: commit a'])
  t.deepEqual(await pass({}, [], false), ['failure: repository'])
  t.deepEqual(await pass({}, [], false), [])
  t.deepEqual(await pass({}), ['success: repository'])
})

test('webhooks get each notification once, signed and in order, even after an outage', async t => {
  const got: { path: string | undefined; headers: IncomingHttpHeaders; body: string }[] = []
  let status = 503
  const http = createServer((request, response) => {
    void text(request).then(body => {
      if (status === 200) got.push({ path: request.url, headers: request.headers, body })
      return response.writeHead(status).end()
    })
  }).listen(0, '127.0.0.1')
  await once(http, 'listening')
  t.teardown(() => http.close())
  const url = `http://127.0.0.1:${(http.address() as AddressInfo).port}`
  const forms = ['json', 'slack'] as const
  const pass = await server(
    t,
    forms.map(form => ({ id: form, url: `${url}/${form}`, form, secrets: [SECRET] })),
  )
  t.regex(
    (await pass({ a: 'failed' }))[0] ?? '',
    /^delivery to the webhook at [\d.:]+ failed: it returned 503/,
  )
  status = 200
  for (let time = 0; time < 2; time++) await pass({ a: 'healthy' })
  const bodies = (path: string) => got.filter(one => one.path === path).map(({ body }) => JSON.parse(body))
  t.like(bodies('/json'), [{ event: 'app.failed', app: 'a' }, { event: 'app.recovered' }])
  t.regex(bodies('/slack')[0].text, /: a failed: &lt;!channel&gt;$/)
  t.is(got.length, 4)
  for (const { headers, body } of got)
    t.like(
      headers,
      signedHeaders(
        [SECRET],
        String(headers['webhook-id']),
        body,
        Number(headers['webhook-timestamp']) * 1_000,
      ),
    )
})
