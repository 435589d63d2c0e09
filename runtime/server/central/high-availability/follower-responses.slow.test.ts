import test from 'ava'
import { ADMIN, ADMIN_KEY, TestCentrals } from '../centrals.test.kit.ts'
import { fakeCentrals, serveApi } from '../../../../simulations/kit/central.test.kit.ts'

const MANIFESTS = `
apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: /a }
spec: { entries: { limit: 1 } }
---
apiVersion: konorkestra/v1
kind: Group
metadata: { name: shop }
spec: { sets: [/a], policy: eventual }
`
/** These routes describe the responding central, or stream forever. */
const OWN = /^\/(health|metrics|api\/v1\/(centrals|admin\/status|events)$)/

interface Routes {
  readonly paths: Readonly<Record<string, { readonly get?: object }>>
}

test('every GET route returns the same response from a follower and the leader', async t => {
  const centrals = new TestCentrals()
  const one = centrals.start('central-1').replica
  await centrals.until('the first leads', () => one.role === 'leads')
  const two = centrals.start('central-2').replica
  await centrals.until('the second follows', () => two.role === 'follows')
  const { control } = one
  if (control === undefined || two.control === undefined) return t.fail('both answer')
  const job = await control.apply([{ file: 'shop.yaml', text: MANIFESTS }], {}, ADMIN)
  const asked = { changes: [{ path: '/a', set: { limit: 2 }, remove: [] }], sources: [] }
  const request = await control.createRequest(asked, ADMIN)
  await centrals.until('it is folded', () => two.control?.index() === control.index())

  const rootKey = ADMIN_KEY
  const leader = await serveApi(t, { control, rootKey }, { centrals: fakeCentrals() })
  const follower = await serveApi(
    t,
    { control: two.control, rootKey },
    { centrals: fakeCentrals(leader.url) },
  )
  const answerOf = async ({ call }: typeof leader, url: string) => {
    const answer = await call(url)
    const { traceId: _, ...body } = (await answer.json()) as Record<string, unknown>
    return { status: answer.status, body }
  }
  const names: Readonly<Record<string, string>> = {
    actors: 'group/shop',
    config: 'a',
    groups: 'shop',
    history: 'a',
    jobs: job.id,
    policies: 'eventual',
    records: '1',
    requests: request.id,
  }
  const { body: document } = await answerOf(leader, '/api/v1/openapi.json')
  const urls = Object.entries((document as unknown as Routes).paths)
    .filter(([path, { get }]) => get !== undefined && !OWN.test(path) && !path.startsWith('/docs/'))
    .map(([path]) => path.replace(/(\w+)\/\{\w+\}/, (_, kind: string) => `${kind}/${names[kind] ?? 'none'}`))
    .map(path =>
      path
        .replace('{key}', 'limit')
        .replace(/\{\w+\}/, 'none')
        .replace('shop/diff', 'shop/diff?from=1&to=1'),
    )
  for (const url of urls) t.deepEqual(await answerOf(follower, url), await answerOf(leader, url), url)
  await two.close()
  await one.close()
})
