import { CrashCluster, manifest } from '../crash/crash-cluster.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { openBrowser, InspectorUser } from './browse.ts'
import { inspect } from './inspect.test.kit.ts'

const testInBrowser = testWith('chromium')

const many = Object.fromEntries(Array.from({ length: 5_000 }, (_, index) => [`shared-${index}`, index]))

function environment(name: string, entries: object, upstream?: string): string {
  const spec = {
    sets: ['/base', `/${name}`],
    policy: 'strong',
    ...(upstream && { after: { groups: [upstream] } }),
  }
  return manifest('ConfigSet', { path: `/${name}` }, { entries }) + manifest('Group', { name }, spec)
}

testInBrowser(
  'the environments page compares a chain of groups and promotes selected keys',
  async (t, chromium) => {
    t.timeout(5 * 60_000)
    const cluster = await CrashCluster.start(t, { groups: [{ name: 'test', uses: 'strong' }], nodes: 1 })
    const { control } = cluster
    const apply = (body: string) => control.run({ method: 'POST', path: '/api/v1/apply', body })
    await apply(
      manifest('ConfigSet', { path: '/base' }, { entries: many }) +
        environment('test', { limit: 5, debug: true }) +
        environment('staging', { limit: 1 }, 'test') +
        environment('prod', { limit: 1 }, 'staging') +
        environment('other', {}),
    )
    await cluster.konor('config', 'set', '/test', 'password=zq-secret', '--seal', '--wait')
    await apply(manifest('Namespace', { path: '/prod' }, { approvals: 1 }))
    const person = await InspectorUser.signIn(await openBrowser(t, chromium), cluster)
    const { page } = person
    const columns = () => page.getByRole('table').getByRole('columnheader').allInnerTexts()

    await person.goTo('/environments')
    await page.getByRole('link', { name: 'test → staging → prod' }).waitFor()
    await person.waitForText('1 to 50 of 5,003')
    t.deepEqual(await columns(), ['Key', 'test', 'staging', 'prod'])
    await page.getByRole('link', { name: 'different 3' }).click()
    t.regex(
      await page.getByRole('row', { name: /^limit/ }).innerText(),
      /5\s+\/test\s+≠\s+differs from test:\s+1\s+\/staging\s+1/,
    )
    await page.getByRole('button', { name: 'Select 3 differing keys' }).click()
    await page.getByRole('checkbox', { name: 'debug' }).uncheck()
    await inspect(t, person, 'environments-page')
    await page.getByRole('button', { name: 'Promote', exact: true }).click()
    const dialog = page.getByRole('dialog')
    t.regex(await dialog.getByRole('row', { name: /^limit/ }).innerText(), /limit\s+test\s+\w+\s+2\s+1/)
    await inspect(t, person, 'environments-dialog')
    t.false((await page.content()).includes('zq-secret'))
    await dialog.getByRole('button', { name: 'Promote 2 keys to /staging' }).click()
    await page.waitForURL(/\/jobs\//)
    await control.settled(page.url().split('/').at(-1) ?? '')
    t.like(await control.effective('staging'), { limit: 5, debug: undefined })

    await person.goTo('/environments?groups=prod,other&state=different')
    await page.getByLabel('Group to add').selectOption('test')
    await page.getByRole('button', { name: 'Add group' }).click()
    await page.getByRole('button', { name: 'Remove other' }).click()
    await page.reload()
    await page.getByRole('checkbox', { name: 'limit' }).check()
    t.deepEqual(await columns(), ['Key', 'test', 'prod'])
    t.regex(await person.clickAndConfirm('Promote'), /creates a change request/)
    await page.waitForURL(/\/requests\//)
    const evidence = page.getByRole('table', { name: 'Where the values ran' })
    t.regex(await evidence.innerText(), /limit\s+test\s+\w+\s+2\s+1/)
    await inspect(t, person, 'environments-request')
    t.deepEqual(person.pageErrors, [])
  },
)

testInBrowser(
  'a job shows its way through the environments, and a user skips the soak',
  async (t, chromium) => {
    t.timeout(5 * 60_000)
    const cluster = await CrashCluster.start(t, { groups: [], nodes: 0 })
    const { control } = cluster
    const after = { groups: ['staging'], soak: '1h' }
    const body =
      manifest('ConfigSet', { path: '/base' }, { entries: { limit: 1 } }) +
      environment('test', {}) +
      environment('staging', {}, 'test') +
      manifest('Group', { name: 'prod' }, { sets: ['/base'], policy: 'strong', after })
    await control.run({ method: 'POST', path: '/api/v1/apply', body })
    const job = await control.send<{ id: string }>('PUT', '/api/v1/config/base/limit', { value: 2 })
    const person = await InspectorUser.signIn(await openBrowser(t, chromium), cluster)
    await person.goTo(`/jobs/${job.body.id}`)
    const stages = person.page.getByRole('list', { name: 'Rollout order' })
    await stages.getByText('The soak ends at').waitFor()
    t.regex(await stages.innerText(), /test.*committed.*staging.*committed.*prod.*soaking for 1h in staging/s)
    t.regex(await person.page.locator('main').innerText(), /Earliest finish: .*\(in /)
    const table = person.page.getByRole('table', { name: 'Outcome by group' })
    t.is(await table.count(), 0)
    await person.page.getByText('Details: groups, steps and plan').click()
    await table.waitFor()
    t.deepEqual(await person.accessibilityViolations(), [])
    await stages.getByRole('button', { name: 'Skip the wait' }).click()
    await person.page.getByRole('dialog').getByRole('button', { name: 'Skip the wait of prod' }).click()
    await stages.getByRole('group', { name: 'prod' }).getByText('committed', { exact: true }).waitFor()
    t.deepEqual(await control.effective('prod'), { limit: 2 })
    t.deepEqual(person.pageErrors, [])
  },
)
