import type { JobView } from '../../runtime/core/contract/views.ts'
import { CentralsCluster } from '../end-to-end/centrals-cluster.ts'
import { needSystemProgram } from '../kit/system-program.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { openBrowser, InspectorUser } from './browse.ts'

const MANIFEST = `
apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: /web }
spec: { entries: { limit: 1 } }
`
const ARRIVAL_MS_MAX = 60_000

const testInBrowser = testWith('chromium')
const nats = needSystemProgram('nats-server')

testInBrowser(
  'pages fail over to another central, stay signed in and retain unsent changes',
  async (t, chromium) => {
    t.timeout(6 * 60_000)
    if (nats.path === undefined) return t.fail(nats.missing)
    // Cookies are scoped by host and not by port, so centrals on one host would share a session. The others use IPv6
    // addresses, which a Content Security Policy cannot name.
    const cluster = await CentralsCluster.start(t, nats.path, number =>
      number === 1 ? '127.0.0.1' : '[::1]',
    )
    await cluster.leader()
    const [first] = cluster.centrals
    if (first === undefined) return t.fail()
    const type = { 'Content-Type': 'application/yaml' }
    const { body } = await first.control.send<JobView>('POST', '/api/v1/apply', MANIFEST, type)
    t.is((await first.control.settled(body.id)).state, 'succeeded')

    const person = await InspectorUser.signIn(await openBrowser(t, chromium), first)
    await person.goTo('/config/web?at=4')
    await person.waitForText(/the state at journal record 4/)
    const other = await person.context.newPage()
    await other.goto(`${person.url}/config/web`)
    await other.getByRole('button', { name: 'Edit limit' }).click()
    await other.getByLabel('Value of limit').fill('2')
    await first.member.kill()

    const { page } = person
    await page.getByText(/This page failed over to/).waitFor({ timeout: ARRIVAL_MS_MAX })
    await person.waitForText(/the state at journal record 4/)
    const url = new URL(page.url())
    t.is(url.hostname, '[::1]')
    t.is(`${url.pathname}${url.search}${url.hash}`, '/config/web?at=4')

    await other
      .getByText(/will not fail over, because it has unsaved changes/)
      .waitFor({ timeout: ARRIVAL_MS_MAX })
    t.is(await other.getByLabel('Value of limit').inputValue(), '2')
    await other.getByRole('button', { name: 'Discard the edit of limit' }).click()
    await other.getByText(/This page failed over to/).waitFor({ timeout: ARRIVAL_MS_MAX })
    t.is(new URL(other.url()).origin, url.origin, 'the tabs of a browser meet again')
    await other.getByRole('button', { name: 'Edit limit' }).click()
    await other.getByLabel('Value of limit').fill('3')
    await other.getByRole('button', { name: 'Apply', exact: true }).click()
    await other
      .getByRole('dialog')
      .getByRole('button', { name: /^Apply / })
      .click()
    await other.waitForURL(/\/jobs\//, { timeout: ARRIVAL_MS_MAX })
    await other.getByText('3', { exact: true }).first().waitFor({ timeout: ARRIVAL_MS_MAX })
    t.deepEqual(person.pageErrors, [])
  },
)
