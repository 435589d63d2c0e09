import { PASSWORD } from '../../agent/engines/modules.test.kit.ts'
import { DB, startPlatform } from '../end-to-end/platform.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { openBrowser, InspectorUser } from './browse.ts'

const FORM = {
  required: ['world'],
  properties: {
    world: { type: 'string' },
    size: { enum: ['small', 'large'], default: 'small' },
    replicas: { type: 'integer', minimum: 1 },
  },
}
const HANG_MS = 120_000

const testInBrowser = testWith('chromium')

testInBrowser(
  'a user deploys from the form, then reviews and promotes a replacement',
  async (t, chromium) => {
    const platform = await startPlatform(t, 'script')
    const { world, url, key } = platform
    await platform.apply('Offer', { name: 'postgres' }, { ...platform.offer, form: FORM })
    await platform.runner('r1', 'runners')
    const person = await InspectorUser.signIn(await openBrowser(t, chromium), {
      control: { url, apiKey: key },
    })
    const { page } = person
    page.setDefaultTimeout(HANG_MS)
    const field = (name: string) => page.getByLabel(name, { exact: true })
    const button = (name: string) => page.getByRole('button', { name, exact: true })

    // Validation errors appear at their fields.
    await person.goTo('/catalog')
    await page.getByRole('link', { name: 'postgres' }).click()
    await field('Path').fill(DB)
    await field('replicas').fill('0')
    await person.clickAndConfirm('Deploy')
    for (const name of ['world', 'replicas'])
      await field(name).and(page.locator('[aria-invalid=true]')).waitFor()
    t.deepEqual(await person.accessibilityViolations(), [])

    await field('world').fill(world.folder)
    await field('replicas').fill('2')
    await field('shop').check()
    await button('Preview plan').click()
    await person.waitForText('1 to add')
    await person.waitForText(`konor deploy postgres ${DB} world=${world.folder} replicas=2 --for shop`)
    t.deepEqual(world.effects(), [])
    world.set('hold')
    await person.clickAndConfirm('Deploy')
    await page.getByRole('region', { name: 'Log' }).getByText('making db').waitFor()
    world.unset('hold')
    await person.waitForText('small.db.example')
    await platform.inState('ready')

    // A new deployment cannot replace one at the same path.
    await person.goTo('/catalog/postgres')
    await field('Path').fill(DB)
    await page.getByRole('button', { name: `unavailable, ${DB} already exists` }).waitFor()
    await page.getByRole('link', { name: 'edit that deployment' }).click()
    await field('size').selectOption({ label: 'large' })
    await person.clickAndConfirm('Deploy')
    const paused = await platform.inState('paused')
    t.deepEqual([paused.with, paused.for], [{ world: world.folder, size: 'large', replicas: 2 }, ['shop']])

    await person.goTo(`/jobs/${paused.job}`)
    await page.getByRole('region', { name: 'Deployments' }).getByRole('link', { name: DB }).waitFor()
    await person.goTo('/')
    // The confirmation dialog on the overview also shows the plan.
    await button('Promote').click()
    await page.getByRole('dialog').getByText('This plan destroys or replaces 1 resource').waitFor()
    await button('Cancel').click()
    await page.getByRole('region', { name: 'Needs attention' }).getByRole('link', { name: DB }).click()
    await person.waitForText('This plan destroys or replaces 1 resource')
    t.deepEqual(await person.accessibilityViolations(), [])
    const [asked, text] = await Promise.all([
      page.waitForRequest('**/rollout/promote'),
      person.clickAndConfirm('Promote'),
    ])
    t.regex(text, /replace db: size cannot be changed in place/)
    t.deepEqual(asked.postDataJSON(), { plan: paused.planDigest })
    await person.waitForText('large.db.example')
    t.deepEqual(world.effects(), ['made', 'destroyed', 'made'])
    t.false((await page.content()).includes(PASSWORD))
    t.deepEqual(person.pageErrors, [])
  },
)
