import type { RequestView } from '../../runtime/core/contract/request-views.ts'
import type { JobView } from '../../runtime/core/contract/views.ts'
import { manifest } from '../crash/crash-cluster.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { InspectorUser, openBrowser } from './browse.ts'
import { SEALED_TEXT, type Services, startServices } from './services.test.kit.ts'

const testInBrowser = testWith('chromium')

const TITLE = 'More <b>connections</b> for the sale'
const AUTHORS = 'key/ana, approved and published by key/ben'

/** Publishes a request for checkout, and then changes another service. */
async function makeChanges({
  cluster: { control },
  author,
  approver,
  apply,
}: Services): Promise<RequestView> {
  await apply(
    manifest('Namespace', { path: '/checkout/prod' }, { approvals: 1, roles: { publisher: ['everyone'] } }),
  )
  const changes = [{ path: '/checkout/prod', set: { pool: 80 } }]
  const { id } = await author.request<RequestView>('POST', 'requests', {
    title: TITLE,
    changes,
    submit: true,
  })
  await approver.request('POST', `requests/${id}/approve`)
  const published = await approver.request<RequestView>('POST', `requests/${id}/publish`)
  await control.settled(published.job ?? '')
  await apply(manifest('ConfigSet', { path: '/mail/prod' }, { entries: { batch: 50 } }))
  return published
}

testInBrowser(
  'the inspector and the CLI show what changed in the last hour for one service',
  async (t, chromium) => {
    t.timeout(5 * 60_000)
    const services = await startServices(t)
    const { id } = await makeChanges(services)
    const person = await InspectorUser.signIn(await openBrowser(t, chromium), services.approver)
    const { page } = person
    await person.waitForText(AUTHORS)

    await page.getByRole('link', { name: 'Last hour' }).click()
    await page.getByRole('row', { name: /\/mail\/prod: set batch/ }).waitFor()
    await page.getByLabel('Group', { exact: true }).fill('checkout-prod')
    await page.keyboard.press('Enter')
    await page.getByRole('row', { name: /\/mail\/prod: set batch/ }).waitFor({ state: 'detached' })
    const row = page.getByRole('row', { name: AUTHORS })
    t.regex(await row.innerText(), /pool\s+40\s+80/)
    t.is(await row.getByRole('link', { name: TITLE }).getAttribute('href'), `/requests/${id}`)
    t.notRegex(await page.locator('main').innerText(), new RegExp(`batch|${SEALED_TEXT}`))
    t.deepEqual(await person.accessibilityViolations(), [])

    await row.getByRole('link', { name: '/checkout/prod: set pool' }).click()
    await page.getByRole('heading', { name: TITLE, level: 1 }).waitFor()
    const newValue = page.getByRole('region', { name: 'Diff', exact: true }).getByText('80')
    for (const part of [newValue, page.getByRole('button', { name: 'Undo', exact: true })])
      t.true(((await part.boundingBox())?.y ?? Infinity) < 450, 'in the upper half of the first screen')

    await person.goTo('/config/checkout/prod')
    await page.getByRole('link', { name: 'History of pool' }).click()
    const version = page.getByRole('region', { name: 'History of pool' }).getByRole('listitem').first()
    t.regex(await version.innerText(), new RegExp(`${AUTHORS}[^]*${TITLE}`))
    await person.goTo('/audit?resource=group/checkout-prod')
    t.regex(await page.getByRole('row', { name: /request\.publish/ }).innerText(), /pool\s+40\s+80/)
    t.deepEqual(person.pageErrors, [])

    const konor = async (line: string) => (await services.cluster.konor(...line.split(' '))).stdout
    for (const line of ['get jobs --group checkout-prod --since 1h', 'config history /checkout/prod']) {
      const text = await konor(line)
      for (const part of [id, TITLE, 'pool 40 → 80']) t.true(text.includes(part), text)
      t.regex(text, /key\/ana(, approved by | +)key\/ben/)
      t.notRegex(text, new RegExp(`batch|${SEALED_TEXT}`))
    }
    t.regex(await konor('get audit --resource group/checkout-prod --from 1h'), /key\/ben +request\.publish/)
    t.is(await konor('get requests --state published -o name'), `request/${id}\n`)
    const completed = await services.cluster.konor('completion', 'bash', '--line', 'konor node drain prod')
    t.is(completed.stdout, 'prod-eu-1\nprod-us-1\n')
  },
)

testInBrowser(
  'the page of a live actor shows what it waits for, and the cause of each step',
  async (t, chromium) => {
    t.timeout(5 * 60_000)
    const { author, apply } = await startServices(t)
    await apply(
      manifest(
        'Policy',
        { name: 'careful' },
        { uses: 'gradual', with: { waves: [1, '100%'], bake: '1h', watchRequests: false } },
      ),
    )
    const { id } = await author.request<JobView>('PUT', 'config/checkout/prod/pool', { value: 80 })
    const revision = await pollUntil(
      'the job has a revision',
      async () => (await author.request<JobView>('GET', `jobs/${id}`)).groups[0]?.revision,
    )
    const person = await InspectorUser.signIn(await openBrowser(t, chromium), author)
    const { page } = person
    await person.goTo(`/actors/policy-run/checkout-prod/${revision}`)
    await person.waitForText(/The timer bake is due at .*\(in (59m|1h)/)
    t.regex(await page.getByRole('region', { name: 'Current state' }).innerText(), /Waiting: [^]*after bake/)
    const steps = page.getByRole('region', { name: 'Recent steps' })
    await steps.getByRole('row', { name: /report from .*prod-.* → .*baking/ }).waitFor()
    await steps.getByRole('row', { name: /by key\/ana.*created →/ }).waitFor()
    t.deepEqual(await person.accessibilityViolations(), [])

    await person.goTo('/actors')
    const records = page.getByLabel('Record', { exact: true })
    await records.waitFor()
    for (const line of await records.locator('option').allTextContents()) t.regex(line, / (by|from|of) \S/)
    t.deepEqual(person.pageErrors, [])
  },
)
