import test, { type ExecutionContext } from 'ava'
import { manifests, RUNNERS, startTestCentral } from '../../../simulations/kit/central.test.kit.ts'

const WAIT = { prefer: 'wait=30' }
const OFFER = 'Offer db { form: { properties: { size: {} } }, engines: [{ script: /db, runners: runners }] }'

const deployment = (size: number): string =>
  manifests(`Deployment /app { uses: db, with: { size: ${size} } }`)

/** Starts a central that has an Offer, and a ConfigSet with entries at `/app`. */
async function start(t: ExecutionContext) {
  const { root } = await startTestCentral(t)
  await root('POST', 'apply', manifests(...RUNNERS, OFFER))
  await root('PATCH', 'config/app/', { set: { pool: 5 } }, WAIT)
  const order = (size: number, query = '') => root('POST', `apply${query}`, deployment(size))
  return { root, order }
}

test('a new deployment at the path of a ConfigSet needs force, and its next change does not', async t => {
  const { root, order } = await start(t)
  const refused = await order(1)
  t.is(refused.status, 422)
  t.regex(refused.body.detail, /ConfigSet \/app already exists/)
  t.is((await root('GET', 'deployments/app')).status, 404)
  t.is((await order(1, '?force=true')).status, 202, 'force')
  t.is((await order(2)).status, 202, 'an existing deployment')
  t.is((await root('GET', 'config/app/pool')).body.value, 5)
})

test('a new deployment may use the path of an empty ConfigSet', async t => {
  const { root, order } = await start(t)
  await root('PATCH', 'config/app/', { remove: ['pool'] }, WAIT)
  t.is((await order(1)).status, 202)
})

test('a new deployment may use the path of a deleted ConfigSet', async t => {
  const { root, order } = await start(t)
  await root('DELETE', 'config/app/', undefined, WAIT)
  t.is((await order(1)).status, 202)
})
