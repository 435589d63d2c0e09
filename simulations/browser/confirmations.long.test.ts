import type { ExecutionContext } from 'ava'
import type { AppView } from '../../runtime/core/contract/fleet-views.ts'
import type { EffectiveView, GroupView, JobView } from '../../runtime/core/contract/views.ts'
import { flagEntry, splitEntry } from '../../runtime/core/manifest/flags/flag.test.kit.ts'
import { DB, startPlatform } from '../end-to-end/platform.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { InspectorUser, openBrowser } from './browse.ts'
import { startFleet } from './fleet.ts'
import { inspect } from './inspect.test.kit.ts'

const testInBrowser = testWith('chromium')

const [ON, OFF] = [flagEntry({ defaultVariant: 'on' }), flagEntry()]
/** A real application needs Docker, so the browser gets this one in place of central's response. */
const FIRST_RELEASE = {
  node: 'r1',
  name: 'blog',
  liveness: 'alive',
  state: 'healthy',
  wanted: 'a'.repeat(40),
  applied: 'a'.repeat(40),
  reason: '',
  services: [],
  lastSeenAt: '2026-01-01T00:00:00.000Z',
  noRollback: true,
} satisfies AppView

function controlsOf({ page }: InspectorUser) {
  const dialog = page.getByRole('dialog')
  return {
    dialog,
    /** Opens a dialog, and returns its text once it has loaded. */
    async open(label: string, within = page.locator('main')): Promise<string> {
      await within.getByRole('button', { name: label, exact: true }).last().click()
      await dialog.waitFor()
      await pollUntil('the dialog has loaded', async () => !(await dialog.innerText()).includes('Loading…'))
      return dialog.innerText()
    },
    cancel: () => dialog.getByRole('button', { name: 'Cancel' }).click(),
    text: () => page.locator('main').innerText(),
    /** Passes if the button states this reason instead of opening its dialog. */
    refuses: (t: ExecutionContext, name: RegExp) =>
      t.notThrowsAsync(page.getByRole('button', { name }).waitFor(), String(name)),
  }
}

testInBrowser(
  'a kill switch changes only its flag, and dialogs show their whole effect',
  async (t, chromium) => {
    t.timeout(3 * 60_000)
    const fleet = await startFleet(t, { nodes: 3, policy: { waves: [1, '100%'], bake: '10m' } })
    const staging = { metadata: { name: 'staging' }, spec: { sets: ['/shop/checkout'], policy: 'eventual' } }
    await fleet.request('POST', 'apply', { apiVersion: 'konorkestra/v1', kind: 'Group', ...staging })
    const person = await InspectorUser.signIn(await openBrowser(t, chromium), fleet)
    const { page } = person
    const { dialog, open } = controlsOf(person)
    const row = (name: string) => page.getByRole('row').filter({ hasText: name })
    const group = () => fleet.request<GroupView>('GET', 'groups/checkout')
    const baking = () =>
      pollUntil('it bakes', async () => (await group()).rollout?.phase.startsWith('baking'))
    const change = async (set: object): Promise<string> => {
      const { id } = await fleet.request<JobView>('PATCH', 'config/shop/checkout/', { set })
      await baking()
      return id
    }
    const finish = () =>
      pollUntil('the rollout ends', async () => {
        const { rollout } = await group()
        if (rollout?.phase.startsWith('baking') || rollout?.needsPerson)
          await fleet.request('POST', 'groups/checkout/rollout/promote')
        return rollout === undefined
      })
    const values = async (name: string) =>
      (await fleet.request<EffectiveView>('GET', `groups/${name}/effective`)).entries
    const succeeds = () => page.locator('.heading').getByText('succeeded').waitFor()
    const turnOff = async (): Promise<void> => {
      await dialog.getByLabel('Reason').fill('incident')
      await dialog.getByRole('button', { name: /^Turn off/, disabled: false }).waitFor()
      await dialog.getByLabel('Reason').press('Enter')
      await succeeds()
    }

    const anonymous = flagEntry({ ...splitEntry(0).$flag, defaultVariant: 'on' })
    await change({ anonymous, ignored: flagEntry({ state: 'DISABLED' }), pay: splitEntry(10), search: OFF })
    await finish()
    await person.goTo('/flags')
    t.regex(await row('anonymous').locator('[data-title=Partial]').innerText(), /checkout.*Turn off now/)
    t.regex(await row('ignored').innerText(), /Turn off now/)
    await inspect(t, person, 'flags')
    await page.setViewportSize({ width: 390, height: 900 })
    t.is(await row('search').locator('td:visible').count(), 2, 'a phone shows no empty status')
    await page.setViewportSize({ width: 1440, height: 900 })

    // The row that opened a dialog disappears.
    const banner = await change({ banner: ON })
    await person.goTo('/flags')
    const rolling = row('banner')
      .locator('div', { hasText: /^checkout \(rolling out\)/ })
      .last()
    t.regex(await open('Turn off now', rolling), new RegExp(`replaces job ${banner}`))
    await finish()
    await page.getByText('(rolling out)').waitFor({ state: 'detached' })
    t.is(await dialog.count(), 1, 'the kill switch stays open')
    await turnOff()
    await change({ currency: 'USD' })
    await person.goTo('/groups/checkout')
    t.regex(await open('Promote'), /skips the rest of the bake of wave 1/)
    await inspect(t, person, 'promote')
    await finish()
    await page.getByRole('button', { name: 'Promote', exact: true }).waitFor({ state: 'detached' })
    t.is(await dialog.count(), 1, 'Promote stays open')
    await page.keyboard.press('Escape')

    // The undo of a kill switch stops the job that shared its flag.
    const both = await change({ pay: ON, search: ON })
    await person.goTo('/flags')
    await open('Turn off now', row('pay'))
    await turnOff()
    await baking()
    const undo = await person.clickAndConfirm('Undo')
    t.regex(undo, new RegExp(`stops job ${both}`))
    t.regex(undo, /\ncheckout\n[^]*search[^]*\nstaging\n/)
    await person.waitForText('Undoes job')
    await succeeds()
    t.is((await fleet.request<JobView>('GET', `jobs/${both}`)).state, 'failed')

    // Staging is ahead of checkout.
    await person.goTo('/flags')
    const again = await open('Turn off now', row('pay'))
    t.notRegex(again, /Base version/)
    t.notRegex(again, /Protection/)
    t.notRegex(again, /repeats an undone change/)
    await inspect(t, person, 'turn-off')
    await turnOff()
    t.like(await values('staging'), { pay: { $flag: { defaultVariant: 'off' } }, search: ON })
    t.like(await values('checkout'), { pay: (await values('staging'))['pay'], search: OFF })
    t.deepEqual(person.pageErrors, [])
  },
)

testInBrowser('a deployment shows who gets its outputs, and what is only requested', async (t, chromium) => {
  const platform = await startPlatform(t, 'script')
  const { apply, ask, world, url, key } = platform
  const [browser] = await Promise.all([openBrowser(t, chromium), platform.runner('r1', 'runners')])
  const person = await InspectorUser.signIn(browser, { control: { url, apiKey: key } })
  const { page } = person
  const { open, cancel, text, refuses } = controlsOf(person)
  const field = (name: string) => page.getByLabel(name, { exact: true })
  const spec = { uses: 'postgres', with: { world: world.folder, size: 'small' } }
  await apply('Deployment', { path: DB }, spec)
  await platform.inState('ready')
  await apply('Group', { name: 'orders' }, { sets: [DB], policy: 'eventual' })

  await person.goTo('/catalog/postgres')
  await field('Path').fill('/base')
  await page.getByRole('button', { name: 'Use a deployment output: note' }).click()
  await page.getByRole('navigation').getByRole('link', { name: 'Jobs' }).click()
  await page.goBack()
  t.is(await field('Path').inputValue(), '/base', 'the form outlives a navigation')
  await t.notThrowsAsync(page.locator(`datalist option[value="${DB}#host"]`).waitFor({ state: 'attached' }))
  await field('Path').fill('/base')
  t.regex(await open('Deploy'), /ConfigSet \/base already exists/)
  await inspect(t, person, 'order')
  t.is((await apply('Deployment', { path: '/base' }, spec)).status, 422)

  for (const path of ['/deployments', `/deployments${DB}`, `/dependencies${DB}`]) {
    await person.goTo(path)
    t.is(
      await page
        .locator('main')
        .getByText(/^orders$/)
        .count(),
      1,
      path,
    )
  }
  await person.goTo(`/deployments${DB}?change=1`)
  await field('size').selectOption({ label: 'large' })
  t.regex(await open('Deploy'), /outputs roll out to orders[^]*with\.size\s*"?small"?\s*"?large/)

  await apply('Deployment', { path: '/user' }, { ...spec, with: { note: { $output: `${DB}#host` } } })
  const editor = await ask<{ key: string }>('POST', 'keys', { name: 'eve', teams: ['shop'] })
  await apply('Namespace', { path: '/shop' }, { approvals: 1, roles: { editor: ['shop'] } })
  await apply('Deployment', { path: DB }, { ...spec, share: ['shop'], prefix: 'db-' })
  await platform.inState('paused')
  await person.goTo(`/deployments${DB}`)
  await refuses(t, /^Delete.*unavailable.*use its outputs/)
  t.notRegex(await text(), /Shared with/)
  await inspect(t, person, 'deployment')
  const approval = await open('Promote')
  t.notRegex(approval, /No changes\./)
  t.regex(approval, /Requested settings[^]*share[^]*shop/)
  t.regex(approval, /Requested settings[^]*prefix[^]*db-/)
  await inspect(t, person, 'approval')
  await cancel()

  const eve = await InspectorUser.signIn(browser, { control: { url, apiKey: key } }, editor.key)
  await eve.goTo(`/deployments${DB}`)
  await controlsOf(eve).refuses(t, /^Promote.*unavailable.*publisher/)
  await eve.context.close()

  await platform.rolloutAction('abort')
  await apply('Deployment', { path: DB }, { ...spec, with: { ...spec.with, size: 'large' } })
  await platform.inState('paused')
  await person.goTo(`/deployments${DB}`)
  t.regex(await open('Promote'), /Requested settings[^]*with\.size\s*"?small"?\s*"?large/)
  await platform.rolloutAction('abort')
  await person.goTo(`/deployments${DB}`)
  t.regex(await page.getByRole('table', { name: 'Inputs' }).innerText(), /small/)

  await page.route('**/api/v1/apps/r1/blog', route => route.fulfill({ json: FIRST_RELEASE }))
  await person.goTo('/apps/r1/blog')
  await refuses(t, /^Roll back.*unavailable.*no earlier release/)
  t.deepEqual(person.pageErrors, [])
})
