import type { Locator, Page } from 'playwright-core'
import type { GroupView } from '../../runtime/core/contract/views.ts'
import { paste } from '../kit/paste-line.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { openBrowser, InspectorUser } from './browse.ts'
import { type Fleet, REJECTION_REASON, startFleet } from './fleet.ts'

const testInBrowser = testWith('chromium')

interface Scene {
  readonly page: Page
  readonly fleet: Fleet
  /** Clicks an element and counts the click. */
  click(role: 'link' | 'button', name: string | RegExp, within?: Locator): Promise<void>
  paste(line: string): void
}

/** Each task starts at the overview page. The guide quotes these click counts. */
const TASKS: readonly (readonly [
  title: string,
  clicksMax: number,
  task: (scene: Scene) => Promise<unknown>,
])[] = [
  [
    'advance a wave',
    2,
    async ({ page, click }) => {
      await click('button', 'Promote')
      await click('button', /^Promote /, page.getByRole('dialog'))
      await page.getByRole('dialog').waitFor({ state: 'detached' })
    },
  ],
  [
    'find the node that refused, and why',
    0,
    async ({ page, fleet }) => {
      const node = await pollUntil('a node refuses', () => fleet.refusing[0])
      await page
        .getByRole('region', { name: 'Needs attention' })
        .getByText(new RegExp(`${node}.*${REJECTION_REASON}`))
        .waitFor()
    },
  ],
  [
    'who changed this value',
    2,
    async ({ page, click }) => {
      await click('link', 'checkout')
      await click('link', 'History of rate-limit')
      await page
        .getByRole('region', { name: 'History of rate-limit' })
        .getByText(/key\/ana/)
        .first()
        .waitFor()
    },
  ],
  [
    'undo',
    3,
    async ({ page, click, fleet }) => {
      await click('link', 'checkout')
      await click('button', 'Undo')
      await click('button', /^Undo /, page.getByRole('dialog'))
      await pollUntil(
        'it has rolled back',
        async () => (await fleet.request<GroupView>('GET', 'groups/checkout')).rollout === undefined,
      )
    },
  ],
  [
    'add a machine',
    4,
    async ({ page, click, paste: run }) => {
      await click('link', 'Nodes', page.getByRole('navigation', { name: 'Main' }))
      await click('link', 'Add a node')
      await click('button', 'Create join command')
      await click('button', 'Show the command')
      run(await page.locator('.secret-text code').innerText())
      await page.getByText(/joined and received revision/).waitFor({ timeout: 90_000 })
    },
  ],
]

testInBrowser('six on-call tasks stay within their click budgets', async (t, chromium) => {
  t.timeout(10 * 60_000)
  const fleet = await startFleet(t, {
    nodes: 200,
    stepMs: 20,
    refuses: turn => turn === 7,
    policy: { bake: '1s' },
  })
  const person = await InspectorUser.signIn(await openBrowser(t, chromium), fleet)
  const { page } = person
  // A test journal has no history from yesterday, so the lookup uses the moment before the change.
  const noon = Math.ceil(Date.now() / 1_000) * 1_000
  await pollUntil('that moment is over', () => Date.now() > noon + 1_000)
  await fleet.change(250)
  const lookUpPastValue = async ({ click }: Scene): Promise<void> => {
    await click('link', 'Groups', page.getByRole('navigation', { name: 'Main' }))
    await click('link', 'checkout')
    await click('link', 'Point-in-time lookup')
    const local = new Date(noon - new Date(noon).getTimezoneOffset() * 60_000)
    await page.getByLabel(/^Time \(/).fill(local.toISOString().slice(0, 19).replace(/:00$/, ''))
    await click('button', 'Show')
    await page.getByRole('row', { name: /rate-limit\s+100/ }).waitFor()
    await person.waitForText('Processes had applied it on 200 nodes.')
  }
  for (const [title, clicksMax, task] of [
    ...TASKS,
    ['prove what ran at noon', 4, lookUpPastValue] as const,
  ]) {
    let clicks = 0
    await person.goTo('/')
    await task({
      page,
      fleet,
      paste: line => paste(t, line),
      async click(role, name, within = page.getByRole('main')) {
        clicks++
        await within.getByRole(role, { name, exact: true }).first().click()
      },
    })
    t.log(`${title}: ${clicks} clicks`)
    t.true(clicks <= clicksMax, title)
  }
  t.deepEqual(person.pageErrors, [])
})
