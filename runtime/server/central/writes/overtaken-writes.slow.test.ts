import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { open } from 'node:fs/promises'
import { request } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import test, { type ExecutionContext } from 'ava'
import {
  type ApiCall,
  fakeCentrals,
  manifests,
  serveApi,
  startTestCentral,
  type TestCentral,
} from '../../../../simulations/kit/central.test.kit.ts'
import { runKonor } from '../../../../simulations/kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../../../simulations/kit/temp-dir.test.kit.ts'
import { createRequester, jsonOf } from '../../../client/requester.ts'
import { WHEN_BUSY } from '../../../client/retry-rules.ts'
import { nodeRandom } from '../../../lib/ports/node/node-random.ts'
import { nodeClock } from '../../../lib/ports/node/node-clock.ts'

const shop = (entries = 'limit: 5'): string =>
  manifests(
    'Namespace /shop { approvals: 0 }',
    `ConfigSet /shop/app { entries: { ${entries} } }`,
    'Group app@/shop { sets: [/shop/app], policy: eventual }',
  )

async function start(t: ExecutionContext) {
  const central = await startTestCentral(t)
  t.is((await central.root('POST', 'apply', shop())).status, 202)
  return central
}

const INCIDENT = { 'konor-message': 'incident' }
const setLimit = (root: ApiCall, query = '') =>
  root('PUT', `config/shop/app/limit${query}`, { value: 0 }, INCIDENT)

/** An apply that would end a kill switch. */
const RESET = 'apply?keepEdits=false'

const KILL_SWITCHES: Readonly<Record<string, (root: ApiCall) => ReturnType<ApiCall>>> = {
  'an urgent edit': root => setLimit(root, '?urgent=true'),
  'an urgent repeat of an edit': root => setLimit(root).then(() => setLimit(root, '?urgent=true')),
  'an urgent apply': root =>
    root('POST', 'apply?urgent=true', manifests('ConfigSet /shop/app { entries: { limit: 0 } }'), INCIDENT),
}

/** Returns the response to an apply of `shop`, whose body follows the kill switch. */
async function uploadAround(
  { url, rootKey }: { url: string; rootKey: string },
  route: string,
  killSwitch: () => Promise<unknown>,
): Promise<string> {
  const headers = { 'x-api-key': rootKey, 'content-type': 'application/yaml', expect: '100-continue' }
  const upload = request(`${url}/api/v1/${route}`, { method: 'POST', headers })
  await once(upload, 'continue')
  await killSwitch()
  upload.end(`${shop('limit: 5, other: 1')}\n${`#${' '.repeat(999)}\n`.repeat(1_100)}`)
  const [response] = await once(upload, 'response')
  return text(response)
}

for (const [name, killSwitch] of Object.entries(KILL_SWITCHES))
  test(`an apply does not end ${name} that arrives during its upload`, async t => {
    const central = await start(t)
    const { root } = central
    t.regex(
      await uploadAround(central, RESET, () => killSwitch(root)),
      /urgent job \w+ changed limit in \/shop\/app after this write began/,
    )
    t.like((await root('GET', 'config/shop/app/limit')).body, { value: 0 })
    t.is((await root('POST', RESET, shop())).status, 202)
  })

test('an apply that keeps edits passes a kill switch that arrives during its upload', async t => {
  const central = await start(t)
  const { root } = central
  await uploadAround(central, 'apply', () => setLimit(root, '?urgent=true'))
  t.like((await root('GET', 'config/shop/app/limit')).body, { value: 0 })
  t.like((await root('GET', 'config/shop/app/other')).body, { value: 1 })
})

test('an apply does not prune a kill switch that arrives during its upload', async t => {
  const central = await start(t)
  const { root } = central
  await root('POST', 'apply', manifests('ConfigSet /shop/flags { entries: { checkout: true } }'))
  const killSwitch = () =>
    root('PUT', 'config/shop/flags/checkout?urgent=true&force=true', { value: false }, INCIDENT)
  t.regex(
    await uploadAround(central, `${RESET}&prune=/shop`, killSwitch),
    /urgent job \w+ changed checkout in \/shop\/flags/,
  )
  t.like((await root('GET', 'config/shop/flags/checkout')).body, { value: false })
  t.regex(await uploadAround(central, `${RESET}&prune=/shop`, async () => {}), /prune deletes ConfigSet/)
})

test('an apply does not end an undo that arrives during its upload', async t => {
  const central = await start(t)
  const { root } = central
  const wait = { prefer: 'wait=30' }
  await root('POST', 'apply', shop('limit: 0'), wait)
  const { body: bad } = await root('POST', 'apply', shop(), wait)
  t.regex(
    await uploadAround(central, RESET, () => root('POST', `jobs/${bad.id}/undo`)),
    /undo job \w+ changed limit/,
  )
  t.like((await root('GET', 'config/shop/app/limit')).body, { value: 0 })
})

/** A follower's API over the leader's state. `index` is its position, and only `advance` moves its clock. */
async function startFollower(
  t: ExecutionContext,
  central: TestCentral,
  index = () => central.control.index(),
) {
  const { rootKey } = central
  const leader = await serveApi(t, central, { centrals: fakeCentrals() })
  let nowMs = 0
  const clock = { ...nodeClock, monotonicMs: () => nowMs }
  const control = { ...central.control, index }
  const { url } = await serveApi(t, { control, rootKey }, { clock, centrals: fakeCentrals(leader.url) })
  return { url, rootKey, advance: async (ms: number) => (nowMs += ms) }
}

for (const route of [RESET, `${RESET}&request=true`])
  test(`${route} does not end a kill switch that arrives during its upload to a follower`, async t => {
    const central = await start(t)
    const { root } = central
    const follower = await startFollower(t, central)
    const slowUpload = () => follower.advance(200)
    t.regex(
      await uploadAround(follower, route, () => setLimit(root, '?urgent=true').then(slowUpload)),
      /urgent job \w+ changed limit/,
    )
    t.like((await root('GET', 'config/shop/app/limit')).body, { value: 0 })

    // The follower now has the kill switch before the upload.
    await uploadAround(follower, route, slowUpload)
    t.like((await root('GET', 'config/shop/app/limit')).body, { value: 5 })
  })

test('a follower without an index, as between two roles, still forwards an apply', async t => {
  const central = await start(t)
  const follower = await startFollower(t, central, () => '0-0')
  await uploadAround(follower, 'apply', () => follower.advance(200))
  t.like((await central.root('GET', 'config/shop/app/other')).body, { value: 1 })
})

test('a quick apply through a lagging follower ends a kill switch that preceded it', async t => {
  const central = await start(t)
  const { root } = central
  const index = central.control.index()
  const follower = await startFollower(t, central, () => index)
  t.is((await setLimit(root, '?urgent=true')).status, 202)
  await uploadAround(follower, RESET, async () => {})
  t.like((await root('GET', 'config/shop/app/limit')).body, { value: 5 })
})

/** Applies `shop` with the CLI's retries. `outage` runs before the first connection breaks, and returns its length. */
function applyWithRetry({ url, rootKey }: { url: string; rootKey: string }, outage: () => Promise<number>) {
  let [attempts, nowMs] = [0, 0]
  return createRequester({
    url,
    apiKey: rootKey,
    timeoutMs: 600_000,
    retries: WHEN_BUSY,
    clock: { ...nodeClock, monotonicMs: () => nowMs },
    random: nodeRandom,
    trace: () => {},
    async transport(address, sent) {
      if (attempts++ > 0) return fetch(address, sent)
      nowMs = await outage()
      throw new Error('fetch failed', { cause: Object.assign(new Error('reset'), { code: 'ECONNRESET' }) })
    },
  }).request(
    {
      method: 'POST',
      path: '/api/v1/apply',
      query: { keepEdits: false },
      body: { type: 'application/yaml', text: shop() },
    },
    jsonOf,
  )
}

for (const role of ['leader', 'follower'])
  test(`a retry at a ${role} ends only a kill switch that preceded the first attempt`, async t => {
    const central = await start(t)
    const { root } = central
    const target = role === 'leader' ? central : await startFollower(t, central)
    await t.throwsAsync(
      applyWithRetry(target, () => setLimit(root, '?urgent=true').then(() => 60_000)),
      { message: /urgent job \w+ changed limit/ },
    )
    t.like((await root('GET', 'config/shop/app/limit')).body, { value: 0 })
    await applyWithRetry(target, async () => 0)
    t.like((await root('GET', 'config/shop/app/limit')).body, { value: 5 })
  })

test('a retry of an accepted apply returns its job, and leaves a later kill switch', async t => {
  const { root } = await start(t)
  const key = { 'idempotency-key': 'one' }
  const first = await root('POST', 'apply', shop('limit: 6'), key)
  await setLimit(root, '?urgent=true')
  const retry = await root('POST', 'apply', shop('limit: 6'), { ...key, 'konor-elapsed-ms': '60000' })
  t.like(retry.body, { id: first.body.id })
  t.like((await root('GET', 'config/shop/app/limit')).body, { value: 0 })
})

test('a malformed age of a retry is refused', async t => {
  const { root } = await start(t)
  const { body } = await root('POST', 'apply', shop(), { 'konor-elapsed-ms': '5s' })
  t.regex(body.detail, /Konor-Elapsed-Ms: expected whole milliseconds/)
})

test('the retry of an edit does not end a kill switch, and names it', async t => {
  const { root } = await start(t)
  const { body: killSwitch } = await setLimit(root, '?urgent=true')
  const retry = (query: string) =>
    root('PUT', `config/shop/app/limit${query}`, { value: 7 }, { ...INCIDENT, 'konor-elapsed-ms': '60000' })
  t.like(await retry(''), { status: 412, body: { details: { mitigation: killSwitch.id } } })
  t.like(await retry('?urgent=true'), { status: 202 }, 'a mitigation always arrives')
})

test('a caller who may not write learns nothing about a kill switch', async t => {
  const { root, person } = await start(t)
  const outsider = await person('outsider', 'others')
  await setLimit(root, '?urgent=true')
  const age = { 'konor-elapsed-ms': '60000' }
  t.like(await outsider('PUT', 'config/shop/app/limit', { value: 7 }, age), { status: 403 })
})

test('a write of the CLI begins with its command', async t => {
  const central = await start(t)
  const { root, rootKey } = central
  // The age of a write omits its time in transit, so this API's clock stops when the command gets its file.
  let stoppedMs: number | undefined
  const clock = { ...nodeClock, wallMs: () => stoppedMs ?? nodeClock.wallMs() }
  const { url } = await serveApi(t, central, { clock })
  const directory = tempDir(t)
  const fifo = join(directory, 'shop.yaml')
  execFileSync('mkfifo', [fifo])
  const env = { KONOR_URL: url, KONOR_API_KEY: rootKey }
  const applied = runKonor(directory, ['apply', '-f', fifo, '--no-keep-edits'], { env })
  // This returns once the command has opened its file.
  const file = await open(fifo, 'w')
  await setLimit(root, '?urgent=true')
  stoppedMs = nodeClock.wallMs()
  await file.writeFile(shop())
  await file.close()
  const { code, err } = await applied
  t.regex(err, /urgent job \w+ changed limit in \/shop\/app after this write began/)
  t.is(code, 4)
})
