import { missingForArgo, startArgoCluster } from '../../agent/engines/deliver/argo.test.kit.ts'
import { FILE, startDelivery } from '../end-to-end/deliver.test.kit.ts'
import { DB } from '../end-to-end/platform.test.kit.ts'
import { testWith, testWithout } from '../kit/test-with.test.kit.ts'
import { openBrowser, InspectorUser } from './browse.ts'

const HANG_MS = 120_000
const missing = missingForArgo()
const testInBrowser: Awaited<ReturnType<typeof testWith>> =
  missing === undefined ? testWith('chromium') : testWithout(missing)

testInBrowser(
  "a delivery's page shows its commit, the Argo CD status and a conflict",
  async (t, chromium) => {
    await startArgoCluster(t)
    const { repository, order, ended, url, key } = await startDelivery(t)
    await ended(await order('small'))
    const commit = repository.head()
    repository.edit({ [FILE]: 'mine\n' })
    await ended(await order('large'))
    const person = await InspectorUser.signIn(await openBrowser(t, chromium), {
      control: { url, apiKey: key },
    })
    person.page.setDefaultTimeout(HANG_MS)
    await person.goTo(`/deployments${DB}`)
    const panel = person.page.getByRole('region', { name: 'GitOps delivery' })
    t.regex(
      await panel.innerText(),
      new RegExp(`team\\.git[^]*${commit}[^]*as Synced at \\w+ and Healthy\\. Last seen: \\w`),
    )
    await person.page.getByRole('region', { name: 'Errors' }).getByText(FILE).waitFor()
    t.deepEqual(await person.accessibilityViolations(), [])
  },
)
