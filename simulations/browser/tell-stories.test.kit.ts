import type { ExecutionContext } from 'ava'
import type { Page } from 'playwright-core'
import { type Ask, governed } from '../../runtime/core/governance/central.test.kit.ts'
import { openBrowser, Person } from './browse.ts'

interface Admin {
  readonly ben: Ask
  readonly person: Person
  readonly page: Page
}

/** What somebody does at the inspector while ben uses the API. */
export type Story = (t: ExecutionContext, admin: Admin) => Promise<void>

/** One browser and one central are enough for all of them. */
export async function tellStories(
  t: ExecutionContext,
  chromium: string,
  stories: readonly Story[],
): Promise<void> {
  t.timeout(4 * 60_000)
  const browser = await openBrowser(t, chromium)
  const { first: ben, url } = await governed(t)
  const { body } = await ben('POST', 'keys', { name: 'ana' })
  const person = await Person.arrives(browser, { control: { url, apiKey: () => body.key } })
  for (const story of stories) {
    await story(t, { ben, person, page: person.page })
    await person.page.unrouteAll({ behavior: 'ignoreErrors' })
    t.deepEqual(person.complaints, [], story.name)
  }
}
