import { kontaServer, testWithDocker } from '../../runtime/konta/server.test.kit.ts'
import { startCluster } from '../kit/cluster.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { needSystemProgram } from '../kit/system-program.test.kit.ts'
import { InspectorUser, openBrowser } from './browse.ts'
import { createRequester } from './fleet.ts'
import { inspect } from './inspect.test.kit.ts'

const chromium = needSystemProgram('chromium')

testWithDocker('a healthy Compose application is shown, and rolls back from its page', async t => {
  t.timeout(4 * 60_000)
  if (chromium.path === undefined) return t.fail(chromium.missing)
  const { app, write, commit, served, config, data } = kontaServer(t)
  const name = app('web')
  write(name)
  const first = commit()
  const { up, konor, agent, key, url } = await startCluster(t)
  await up()
  await konor(['apply', '-f', 'payments.yaml'])
  const { token } = await createRequester(url, key())<{ token: string }>('POST', 'groups/payments/tokens', {})
  await agent('vps', token, ['--apps', config, '--apps-data', data])
  const person = await InspectorUser.signIn(await openBrowser(t, chromium.path), {
    control: { url, apiKey: key },
  })
  const { page } = person
  const runs = (id: string) =>
    page.getByText(`Running commit: ${id.slice(0, 7)}`).waitFor({ timeout: 60_000 })

  await person.goTo('/apps')
  const row = page.getByRole('row').filter({ hasText: name })
  await row.getByText('healthy', { exact: true }).waitFor({ timeout: 60_000 })
  await row.getByRole('link', { name }).click()
  await runs(first)
  t.regex(await page.getByRole('table', { name: 'Services' }).innerText(), /main\s+healthy/)
  await page.getByRole('button', { name: /^Roll back.*unavailable.*no earlier release/ }).waitFor()
  await inspect(t, person, 'app')

  write(name, { site: 'ok 2' })
  await runs(commit())
  await pollUntil('the new release serves', () => served(name) === 'ok 2')
  await person.clickAndConfirm('Roll back')
  await page.getByRole('button', { name: 'Unpin' }).waitFor({ timeout: 60_000 })
  await runs(first)
  t.is(served(name), 'ok')
  t.deepEqual(person.pageErrors, [])
})
