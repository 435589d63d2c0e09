import { readFileSync } from 'node:fs'
import type { RecordsView } from '../../runtime/core/contract/record-views.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { openBrowser, InspectorUser } from './browse.ts'
import { startFleet } from './fleet.ts'

const testInBrowser = testWith('chromium')

const HASTY = `apiVersion: konorkestra/v1
kind: Policy
metadata: { name: hasty }
spec:
  machine:
    initial: begin
    on: { ABORT: { target: .undone, actions: { type: rollback, params: { reason: aborted } } } }
    states:
      begin: { entry: [stage, activate], after: { 10m: baking } }
      baking: { after: { 5m: { target: settled, actions: commit } } }
      settled: { type: final, entry: finish }
      undone: { type: final }
  scenarios:
    - { name: it takes a quarter of an hour, given: 2, steps: [{ when: 15m pass, then: it commits }] }
`

testInBrowser(
  "an author sees a rollout's current state and finds the mistake in a draft policy",
  async (t, chromium) => {
    t.timeout(4 * 60_000)
    // Only an operator can rehearse a draft policy.
    const fleet = await startFleet(t, { isOperator: true, nodes: 4, stepMs: 10, policy: { bake: '1s' } })
    await fleet.change(150)
    const person = await InspectorUser.signIn(await openBrowser(t, chromium), fleet)
    const { page } = person
    const state = (name: string) => page.getByRole('img', { name: `state ${name}`, exact: true })
    const isLit = (name: string) => state(name).and(page.locator('[aria-current]')).waitFor()
    const press = (name: string) => page.getByRole('button', { name, exact: true }).click()

    await page.setViewportSize({ width: 375, height: 800 })
    const step = page.getByRole('list', { name: 'Policy steps' }).locator('[aria-current]')
    await person.goTo('/policies/careful')
    await step.getByText('promote (checkout)').waitFor()
    await isLit('waiting')
    const sizes = await page.evaluate<number[]>(`[...document.querySelectorAll('.statechart text')]
    .map(text => parseFloat(getComputedStyle(text).fontSize) * text.getScreenCTM().a)`)
    t.true(Math.min(...sizes) >= 11.99)
    await state('baking').getByText('PAUSE / pause').waitFor()
    await state('baking').focus()
    await page.locator('.statechart').getByText('PAUSE', { exact: true }).waitFor()
    t.deepEqual(await person.accessibilityViolations(), [])

    await page.setViewportSize({ width: 1440, height: 900 })
    await page.getByRole('link', { name: 'Edit a draft' }).click()
    const draft = page.getByLabel('Policy YAML')
    await draft.fill((await draft.inputValue()).replace('manual', 'automatic'))
    await state('waiting').waitFor({ state: 'detached' })
    await press('Rehearse')
    // A rehearsal runs at the lowest priority, so one run can take long on a loaded machine.
    await page.getByText(/[1-9]\d* of 20 runs/).waitFor({ timeout: 150_000 })

    await draft.fill(HASTY.replace('10m: baking', '10m: bakin'))
    await person.waitForText('The diagram shows the last valid version')
    await draft.fill(HASTY)
    await press('Check')
    await isLit('begin')
    await press('Next')
    await isLit('baking')
    await press('Play')
    await isLit('settled')
    await person.waitForText(/passed\s+scenario: it takes a quarter of an hour/)
    t.deepEqual(await person.accessibilityViolations(), [])

    await page.getByRole('link', { name: 'Back to the policy' }).click()
    await page.getByRole('link', { name: 'Edit a draft' }).click()
    const download = page.waitForEvent('download')
    await page.getByRole('link', { name: 'Download hasty.yaml' }).click()
    t.is(readFileSync(await (await download).path(), 'utf8'), HASTY)
    t.deepEqual(person.pageErrors, [])
  },
)

testInBrowser(
  'a journal record is traced across actors, and an actor is compared with its past state',
  async (t, chromium) => {
    t.timeout(4 * 60_000)
    // Only an operator can read actors and journal records.
    const fleet = await startFleet(t, { isOperator: true, nodes: 12, stepMs: 10, policy: { bake: '1s' } })
    await fleet.change(150)
    const person = await InspectorUser.signIn(await openBrowser(t, chromium), fleet)
    const { page } = person
    const { items } = await fleet.request<RecordsView>('GET', 'records?limit=500')
    const begun = items.findLast(({ events }) =>
      events.some(({ address }) => address === 'rollout/checkout/2'),
    )
    await page.emulateMedia({ reducedMotion: 'reduce' })
    await person.goTo(`/actors?record=${begun?.seq}`)
    const messages = page.getByRole('region', { name: 'Messages', exact: true })
    await messages.locator('.under-way').waitFor({ state: 'attached' })
    t.regex(await messages.getByRole('listitem').first().innerText(), /^input → /)
    await messages.getByRole('button', { name: 'Next' }).click()
    await person.waitForText(/step 2 of/)
    t.is(await page.evaluate(`getComputedStyle(document.querySelector('.under-way')).animationName`), 'none')
    t.deepEqual(await person.accessibilityViolations(), [])

    await person.goTo('/actors/group/checkout')
    await page.getByRole('button', { name: 'Since yesterday' }).click()
    await person.waitForText('The journal covers less than one day')
    await person.waitForText('The actor did not exist.')
    // A day later the same click finds the newest record.
    await page.clock.setFixedTime(Date.now() + 86_400_000)
    await page.getByRole('button', { name: 'Since yesterday' }).click()
    await person.waitForText('The context did not change.')
    t.deepEqual([await person.accessibilityViolations(), person.pageErrors], [[], []])
  },
)
