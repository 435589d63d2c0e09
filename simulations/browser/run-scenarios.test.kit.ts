import type { ExecutionContext } from 'ava'
import type { Page } from 'playwright-core'
import { type ApiCall, manifests, startTestCentral } from '../kit/central.test.kit.ts'
import { openBrowser, InspectorUser } from './browse.ts'

interface Admin {
  /** Calls the API as the user of the browser. */
  readonly ana: ApiCall
  readonly ben: ApiCall
  readonly person: InspectorUser
  readonly page: Page
}

/** A user's actions in the inspector while ben uses the API. */
export type Scenario = (t: ExecutionContext, admin: Admin) => Promise<void>

/** Ana is an operator, or the admin of a Namespace without approvals at each of these paths. */
type Rights = 'operator' | { readonly adminOf: readonly string[] }

/** Runs the scenarios in order, sharing one browser and one central. */
export async function runScenarios(
  t: ExecutionContext,
  chromium: string,
  rights: Rights,
  scenarios: readonly Scenario[],
): Promise<void> {
  t.timeout(4 * 60_000)
  const browser = await openBrowser(t, chromium)
  const { root: ben, url, withKey } = await startTestCentral(t)
  const key = rights === 'operator' ? { operator: true } : { teams: ['owners'] }
  const { body } = await ben('POST', 'keys', { name: 'ana', ...key })
  if (rights !== 'operator') {
    const lines = rights.adminOf.map(path => `Namespace ${path} { approvals: 0, roles: { admin: [owners] } }`)
    t.like(await ben('POST', 'apply', manifests(...lines), { prefer: 'wait=60' }), {
      body: { state: 'succeeded' },
    })
  }
  const person = await InspectorUser.signIn(browser, { control: { url, apiKey: () => body.key } })
  for (const scenario of scenarios) {
    await scenario(t, { ana: withKey(body.key), ben, person, page: person.page })
    await person.page.unrouteAll({ behavior: 'ignoreErrors' })
    t.deepEqual(person.pageErrors, [], scenario.name)
  }
}
