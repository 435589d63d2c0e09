import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import test, { type ExecutionContext } from 'ava'
import type { Page } from 'playwright-core'
import { startCluster } from '../kit/cluster.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { InspectorUser, openBrowser } from './browse.ts'

const BLOCKED = 'blocked by the browser'

async function serveEmptyPage(t: ExecutionContext): Promise<string> {
  const server = createServer((_, response) => response.end()).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => server.close().closeAllConnections())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

const fetchIn = (page: Page, url: string, init: object) =>
  page.evaluate(
    ([to, given, blocked]) =>
      fetch(to, given).then(
        async response => ({
          status: response.status,
          location: response.headers.get('location'),
          body: await response.json(),
        }),
        () => blocked,
      ),
    [url, init, BLOCKED] as const,
  )

testWith('chromium')(
  'only a page of an allowed origin calls the API, and never with a session',
  async (t, chromium) => {
    t.timeout(3 * 60_000)
    const [portal, other] = [await serveEmptyPage(t), await serveEmptyPage(t)]
    const { up, key, url } = await startCluster(t)
    await up('central', ['--cors-origin', `${portal}/`])
    const { page } = await InspectorUser.signIn(await openBrowser(t, chromium), {
      control: { url, apiKey: key },
    })
    const limit = `${url}/api/v1/config/web/limit`
    const put = (value: number, headers: object, more: object = {}) =>
      fetchIn(page, limit, {
        method: 'PUT',
        headers: { 'Content-Type': 'application/json', ...headers },
        body: JSON.stringify({ value }),
        ...more,
      })
    const bearer = { Authorization: `Bearer ${key()}` }

    await page.goto(portal)
    const written = await put(1, bearer)
    t.like(written, { status: 202 })
    t.regex(JSON.stringify(written), /"location":"\/api\/v1\/jobs\//, 'the page reads response headers')
    t.like(await put(2, {}), { status: 401 }, 'the page reads errors')
    // All three origins have one host, so the browser would send the session's cookie.
    t.is(await fetchIn(page, limit, { credentials: 'include' }), BLOCKED)
    t.is(await put(3, {}, { credentials: 'include' }), BLOCKED)

    await page.goto(other)
    t.is(await put(4, bearer), BLOCKED)

    await page.goto(portal)
    t.like(await fetchIn(page, limit, { headers: { 'X-Api-Key': key() } }), { body: { value: 1 } })
  },
)

test('no origin is allowed by default, and an inexact origin is refused', async t => {
  const { up, konor, url } = await startCluster(t)
  await up('central')
  const { headers } = await fetch(`${url}/api/v1/health`, { headers: { Origin: 'https://portal.example' } })
  t.is(headers.get('access-control-allow-origin'), null)
  for (const origin of [
    '*',
    'null',
    'https://*.example',
    'https://portal.example/app',
    'https://a:secret@b.example',
  ]) {
    const { err } = await konor(['up', '--cors-origin', origin])
    t.regex(err, /--cors-origin: expected an exact origin/)
    t.notRegex(err, /secret/)
  }
})
