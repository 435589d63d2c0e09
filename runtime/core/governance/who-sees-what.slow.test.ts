import test, { type ExecutionContext } from 'ava'
import { manifests, startTestCentral } from '../../../simulations/kit/central.test.kit.ts'

async function start(t: ExecutionContext) {
  const { root, person, withNewKey } = await startTestCentral(t)
  const setUp = manifests(
    'Namespace /a { approvals: 0, roles: { admin: [a] } }',
    'Namespace /b { approvals: 0, roles: { admin: [b] } }',
    'Namespace /base { approvals: 0, roles: { editor: [a, b] } }',
    'ConfigSet /base { entries: {} }',
    'Group both { sets: [/base], policy: eventual }',
    'Offer open { engines: [{ script: /open, runners: both }] }',
    'Offer closed { for: [a], form: { properties: { okapi: {} } }, engines: [{ script: /closed, runners: both }] }',
  )
  await root('POST', 'apply', setUp)
  const [ana, ben] = [await person('ana', 'a'), await person('ben', 'b')]
  const job = (await ana('POST', 'apply', manifests('Deployment /a/zebra { uses: open, for: [both] }'))).body
  return { root, ben, job, ci: await withNewKey({ name: 'ci', teams: ['b'], readOnly: true }) }
}

test('errors, warnings, pages and historical reads reveal nothing about another team', async t => {
  const { root, ben, ci, job } = await start(t)
  const order = (spec: string, ...more: string[]) => manifests(`Deployment /b/db ${spec}`, ...more)
  const ownOffer = 'Offer closed { engines: [{ script: /mine, runners: both }] }'
  const answers = [
    await ben('DELETE', 'offers/open'),
    await ben('DELETE', 'groups/both'),
    await ben('POST', `jobs/${job.id}/cancel`, {}),
    await ben('POST', `jobs/${job.id}/retry`),
    await ben('POST', 'diff', order('{ uses: closed, version: 1, with: { okap: 1 } }', ownOffer)),
    await ci('POST', 'diff', order('{ uses: closed, with: { okap: 1 } }')),
    await ci('POST', 'diff', manifests(ownOffer)),
  ]
  for (const { status, body } of answers) {
    t.true(status >= 400, body.detail)
    t.notRegex(JSON.stringify(body), /zebra|okapi/)
  }
  const own = await ben('POST', 'apply', order('{ uses: open, for: [both] }'))
  t.like(own.body, { kind: 'deploy', warnings: undefined })
  t.regex((await root('DELETE', 'offers/open')).body.detail, /zebra/)
  for (const list of ['offers', 'catalog', 'deployments'])
    t.like((await ben('GET', `${list}?limit=1`)).body, { next: null }, list)
  t.is((await ben('GET', 'deployments')).body.counts.changing, 1)

  // An offer that a team can no longer use is also hidden from its historical reads.
  const [, seq] = job.index.split('-')
  await root(
    'POST',
    'apply',
    manifests('Offer open { for: [a], engines: [{ script: /open, runners: both }] }'),
  )
  for (const route of ['catalog/open', 'offers/open', `jobs/${job.id}`]) {
    t.is((await ben('GET', `${route}?at=${seq}`)).status, 404, route)
    t.is((await root('GET', `${route}?at=${seq}`)).status, 200, route)
  }
})
