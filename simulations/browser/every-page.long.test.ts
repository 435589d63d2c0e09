import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import type { ExecutionContext } from 'ava'
import type { Page, Request } from 'playwright-core'
import { moduleOf, worldOf } from '../../agent/engines/modules.test.kit.ts'
import { INSPECTOR_SECTIONS, type InspectorSection } from '../../runtime/core/contract/inspector-sections.ts'
import type { AppView } from '../../runtime/core/contract/fleet-views.ts'
import type { JobView } from '../../runtime/core/contract/views.ts'
import { manifest } from '../crash/crash-cluster.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { spawnKonor } from '../kit/spawn-konor.test.kit.ts'
import { tempDir } from '../kit/temp-dir.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { InspectorUser, openBrowser } from './browse.ts'
import { findVisualDefects } from './visual-defects.ts'
import { SEALED_TEXT, type Services, startServices } from './services.test.kit.ts'

const testInBrowser = testWith('chromium')

/** A folder for a screenshot of every page in every view. */
const SCREENSHOTS = process.env['KONOR_SCREENSHOTS']
const VIEWS = [
  { name: 'light', colorScheme: 'light', width: 1440 },
  { name: 'dark', colorScheme: 'dark', width: 1024 },
  { name: 'phone', colorScheme: 'light', width: 390 },
] as const
/** A real application needs Docker, so the browser gets this one in place of central's response. */
const APP: AppView = {
  liveness: 'alive',
  reason: '',
  lastSeenAt: new Date().toISOString(),
  node: 'prod-eu-1',
  name: 'storefront',
  state: 'healthy',
  wanted: 'a1'.repeat(20),
  applied: 'a1'.repeat(20),
  services: [{ name: 'web', health: 'healthy' }],
}

/** The pages below each section of the router. A new section does not compile until it is listed here. */
function pagesBelow(
  jobs: readonly string[],
  request: string,
): Readonly<Record<InspectorSection['path'], readonly string[]>> {
  return {
    '/': [],
    '/groups': [
      '?findings=fail',
      'checkout-staging',
      'checkout-prod',
      'checkout-prod?node=prod-eu-1',
      'checkout-prod/edit',
    ],
    '/nodes': ['prod-eu-1'],
    '/apps': ['prod-eu-1/storefront'],
    '/config': ['shared', 'checkout/base', 'checkout/prod?key=pool'],
    '/flags': [],
    '/environments': ['?groups=checkout-dev,checkout-staging,checkout-prod'],
    '/requests': [request],
    '/jobs': jobs,
    '/policies': ['careful', 'careful/edit', 'careful?draft=open', 'from-git'],
    '/catalog': ['postgres'],
    '/deployments': ['orders/db'],
    '/dependencies': ['orders/db'],
    '/sources': ['platform'],
    '/actors': ['group/checkout-prod'],
    '/audit': [`ran?group=checkout-prod&time=${new Date().toISOString()}`],
    '/keys': [],
    '/begin': ['config', 'policy', 'group', 'machine'],
  }
}

/** Adds an offer, a deployment and a source. */
async function addPlatform(t: ExecutionContext, { cluster, apply }: Services): Promise<void> {
  const { engine, files } = moduleOf('script')
  const form = { properties: { world: { type: 'string' }, size: { enum: ['small', 'large'] } } }
  const folder = tempDir(t)
  writeFileSync(join(folder, 'policy.yaml'), manifest('Policy', { name: 'from-git' }, { uses: 'strong' }))
  await apply(
    manifest('Group', { name: 'runners' }, { sets: ['/shared'], policy: 'eventual' }),
    manifest(
      'Offer',
      { name: 'postgres' },
      { form, engines: [{ [engine]: 'db', runners: 'runners' }], files },
    ),
    manifest('Source', { name: 'platform' }, { url: folder }),
  )
  await cluster.control.send('POST', '/api/v1/sources/platform/sync')
  const place = ['--name', 'runner-1', '--data', tempDir(t), '--socket', cluster.socketOf('runner-1')]
  spawnKonor(t, ['agent', ...place, '--engine', engine, '--token', await cluster.token('runners')])
  await pollUntil(
    'the runner has joined',
    async () => (await cluster.control.group('runners')).counts.has === 1,
  )
  const spec = { uses: 'postgres', with: { world: worldOf(t).folder }, for: ['orders-dev'] }
  await apply(manifest('Deployment', { path: '/orders/db' }, spec))
}

/** Adds a rejected change, a rollout that waits for a user, and an open request. Returns the pages to visit. */
async function addChanges({ cluster: { control }, author, apply }: Services) {
  const set = async (path: string, value: unknown) =>
    (await author.request<JobView>('PUT', `config/${path}`, { value })).id
  const manual = { uses: 'gradual', with: { waves: [1, '100%'], bake: '1s', promote: 'manual' } }
  await apply(manifest('Policy', { name: 'careful' }, manual))
  const waiting = await set('shared/timeout-ms', 2500)
  await pollUntil(
    'the rollout waits',
    async () => (await control.group('checkout-prod')).rollout?.needsPerson,
    { timeoutMs: 120_000 },
  )
  const rejected = await control.settled(await set('checkout/staging/behave', 'reject'))
  const changes = [
    { path: '/checkout/base', set: { pool: 25, webhook: `https://example.com/${'hooks/'.repeat(30)}` } },
  ]
  const { id } = await author.request<JobView>('POST', 'requests', {
    title: 'Enlarge the pool for the sale',
    changes,
    submit: true,
  })
  return pagesBelow([waiting, rejected.id], id)
}

/** Returns a function that waits until the page has its data and its diagrams. */
function watchLoading(page: Page): () => Promise<unknown> {
  const pending = new Set<Request>()
  page.on('request', request => request.resourceType() === 'fetch' && pending.add(request))
  page.on('requestfinished', request => pending.delete(request))
  page.on('requestfailed', request => pending.delete(request))
  page.on('framenavigated', () => pending.clear())
  const placeholders = page.getByText(/^(Loading|Drawing|Reading).*…$/)
  return () =>
    pollUntil(`${page.url()} has loaded`, async () => (await placeholders.count()) + pending.size === 0)
}

testInBrowser('every page renders without faults in light, dark and phone views', async (t, chromium) => {
  t.timeout(10 * 60_000)
  const services = await startServices(t)
  await addPlatform(t, services)
  const below = await addChanges(services)
  const person = await InspectorUser.signIn(await openBrowser(t, chromium), services.cluster)
  const { page } = person
  await page.route('**/api/v1/apps?*', route => route.fulfill({ json: { items: [APP], next: null } }))
  await page.route('**/api/v1/apps/*/*', route => route.fulfill({ json: APP }))
  const faults: string[] = []
  page.on(
    'console',
    line => line.type() === 'error' && faults.push(`${page.url()}: ${line.text()} ${line.location().url}`),
  )
  const loaded = watchLoading(page)
  const isMissing = async () => (await page.locator('h1').innerText()) === 'Page not found'
  const paths = INSPECTOR_SECTIONS.flatMap(({ path }) => [
    path,
    ...below[path].map(rest => `${path}/${rest}`),
  ])
  for (const path of paths) {
    await person.goTo(path)
    await loaded()
    t.false(await isMissing(), path)
    t.false((await page.content()).includes(SEALED_TEXT), path)
    for (const { name, colorScheme, width } of VIEWS) {
      await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' })
      await page.setViewportSize({ width, height: 900 })
      // Diagrams follow the new width in the next frame.
      await page.evaluate('new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))')
      await loaded()
      faults.push(...(await findVisualDefects(page)).map(fault => `${path} (${name}): ${fault}`))
      if (SCREENSHOTS !== undefined)
        await page.screenshot({
          path: join(SCREENSHOTS, `${name}${path.replaceAll(/\W/g, '-')}.png`),
          fullPage: true,
        })
    }
  }
  t.deepEqual([...faults, ...person.pageErrors], [])

  for (const { path } of INSPECTOR_SECTIONS) {
    if (path === '/' || below[path].some(rest => !rest.startsWith('?'))) continue
    await person.goTo(`${path}/any`)
    t.true(await isMissing(), `the router has pages below ${path}: add one to pagesBelow`)
  }
})

testInBrowser(
  'the page check finds overflow, an unstyled class and an unpainted shape',
  async (t, chromium) => {
    const page = await (await openBrowser(t, chromium)).newPage()
    await page.setContent(`<style>.way { fill: none }</style><p>${'x'.repeat(500)}</p>
    <svg><path class="arc" d="M0 0h9v9"/><path class="way" d="M0 0h9v9"/></svg>`)
    t.regex(
      (await findVisualDefects(page)).join('\n'),
      /^no style for the class arc\noverflow.*<p>.*\nblack shape.*"arc".*$/,
    )
  },
)
