import { once } from 'node:events'
import { createServer, request as ask } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { ExecutionContext } from 'ava'
import { startCluster } from '../kit/cluster.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { openBrowser, InspectorUser } from './browse.ts'

const testInBrowser = testWith('chromium')
const PATH = '/tools/konor'

/** A proxy for a host with many tools. Outside `PATH` it returns 404 and records the request. */
async function proxyTo(t: ExecutionContext, central: string, way: { strips: boolean; sendsHeader: boolean }) {
  const astray: string[] = []
  const server = createServer((request, response) => {
    const { url = '', method } = request
    if (!url.startsWith(`${PATH}/`)) {
      astray.push(url)
      response.writeHead(404).end()
      return
    }
    const headers = { ...request.headers, ...(way.sendsHeader && { 'x-forwarded-prefix': PATH }) }
    const passed = ask(
      `${central}${way.strips ? url.slice(PATH.length) : url}`,
      { method, headers },
      answer => {
        response.writeHead(answer.statusCode ?? 502, answer.headers).flushHeaders()
        answer.pipe(response)
      },
    )
    request.pipe(passed).on('error', () => response.destroy())
    response.on('close', () => passed.destroy())
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => server.close().closeAllConnections())
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}${PATH}`, astray }
}

for (const [title, way, label] of [
  ['strips the prefix and sends it in a header', { strips: true, sendsHeader: true }, 'yellow'],
  ['strips the prefix', { strips: true, sendsHeader: false }, 'navy'],
  ['keeps the prefix', { strips: false, sendsHeader: false }, '#7777'],
] as const)
  testInBrowser(`the inspector works behind a proxy that ${title}`, async (t, chromium) => {
    t.timeout(5 * 60_000)
    const { up, konor, key, url } = await startCluster(t)
    const proxy = await proxyTo(t, url, way)
    await up('central', [
      '--label',
      `production=${label}`,
      ...(way.sendsHeader ? [] : ['--public-url', `${proxy.url}/`]),
    ])
    await konor(['apply', '-f', 'payments.yaml', '--url', proxy.url])
    const person = await InspectorUser.signIn(await openBrowser(t, chromium), {
      control: { url: proxy.url, apiKey: key },
    })
    const { page } = person
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme })
      t.deepEqual(await person.accessibilityViolations(['color-contrast']), [])
    }
    await page.getByRole('navigation').getByRole('link', { name: 'Config', exact: true }).click()
    await page.getByRole('main').getByRole('link', { name: '/teams/payments' }).first().click()
    await person.waitForText('rate-limit')
    t.is(page.url(), `${proxy.url}/config/teams/payments`)
    await konor(['config', 'set', '/teams/payments', 'heard=[1]'])
    await person.waitForText('heard')
    await person.openEditor('heard')
    await page.getByRole('button', { name: 'Discard changes' }).click()
    await person.goTo('/policies/eventual')
    await page.locator('main svg').getByText('settled').first().waitFor()
    const links = await page
      .locator('a[href]')
      .evaluateAll(all => all.map(one => one.getAttribute('href') ?? ''))
    t.deepEqual(
      links.filter(href => !href.startsWith('#') && !href.startsWith(proxy.url)),
      [],
    )
    t.deepEqual([...proxy.astray, ...person.pageErrors], [])
  })
