import { connect } from '../../agent/sdk/connect.ts'
import { CrashCluster } from '../crash/crash-cluster.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { InspectorUser, openBrowser } from './browse.ts'

const RETRY = 'Retry and ignore requests'

testWith('chromium')(
  'a change that requests stopped can be retried without their verdict',
  async (t, chromium) => {
    t.timeout(10 * 60_000)
    const groups = [{ name: 'shop', uses: 'guarded', with: { waves: ['100%'], bake: '10s' } }]
    const cluster = await CrashCluster.start(t, { groups, nodes: 1, processesPerNode: 0 })
    const client = await connect({ group: 'shop', process: 'web', socket: cluster.socketOf('n1') })
    let served = 0
    const traffic = setInterval(() => {
      served++
      client.countRequest(client.snapshot.values['maintenance'] !== true)
    }, 20)
    t.teardown(() => {
      clearInterval(traffic)
      return client.close()
    })
    const person = await InspectorUser.signIn(await openBrowser(t, chromium), cluster)
    const { page } = person
    await pollUntil('the process has a baseline', () => served > 1_000, { timeoutMs: 120_000 })
    const failed = await cluster.konor(
      ...'config set /shop maintenance=true --wait --timeout=5m -o json'.split(' '),
    )
    t.regex(failed.stderr, /--ignore-requests/)
    for (const path of ['/', '/groups/shop', `/jobs/${JSON.parse(failed.stdout).id}`]) {
      await person.goTo(path)
      await page.getByRole('button', { name: RETRY }).waitFor()
      t.deepEqual(await person.accessibilityViolations(), [], path)
    }
    await page.getByRole('button', { name: RETRY }).click()
    await person.waitForText('konor rollout retry shop --ignore-requests')
    await page
      .getByRole('dialog')
      .getByRole('button', { name: /^Retry/ })
      .click()
    await person.waitForText('failed requests are intended')
    const isCommitted = async () =>
      (await cluster.control.group('shop')).held.length === 0 &&
      (await cluster.control.group('shop')).state === 'steady'
    await pollUntil('the retry commits', isCommitted, { timeoutMs: 120_000 })
    t.is(client.snapshot.values['maintenance'], true)
    t.is(await page.getByRole('button', { name: RETRY }).count(), 0)
    t.deepEqual(person.pageErrors, [])
  },
)
