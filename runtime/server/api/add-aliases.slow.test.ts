import test from 'ava'
import { manifests, startTestCentral } from '../../../simulations/kit/central.test.kit.ts'
import { BANK, markedCluster } from '../../core/governance/marked-cluster.test.kit.ts'
import { anyValue, array, nullable, object, ref, renamed, text } from '../../core/manifest/json-schema.ts'
import { aliasAdder } from './add-aliases.ts'

const offer = (fields: string) => manifests(`Offer db { engines: [{ script: /db }], ${fields} }`)

test('aliases follow the schema through references and lists, and leave values and the input unchanged', t => {
  const Process = object(
    { value: anyValue },
    { ...renamed('said', 'message', text()), parent: ref('Process') },
  )
  const add = aliasAdder({ Process })
  const schema = object({ items: array(nullable(ref('Process'))) })
  const given = { items: [{ said: 'a', value: { said: 'b' }, parent: { said: 'c' } }, null, { value: 1 }] }
  const before = structuredClone(given)
  t.deepEqual(add(schema, given), {
    items: [
      { said: 'a', message: 'a', value: { said: 'b' }, parent: { said: 'c', message: 'c' } },
      null,
      { value: 1 },
    ],
  })
  t.deepEqual(given, before)
})

test('an Offer accepts and returns both names of its interval, and a rename creates no version', async t => {
  const { root } = await startTestCentral(t)
  const spellings = ['lookEvery: 6h', 'driftCheckInterval: 6h', 'driftCheckInterval: 6h, lookEvery: 6h']
  for (const fields of spellings) {
    t.is((await root('POST', 'apply', offer(fields), { prefer: 'wait=30' })).status, 200)
    t.like((await root('GET', 'offers/db')).body, { driftCheckInterval: '6h', lookEvery: '6h', version: 1 })
  }
})

test('an invalid interval is reported under the name that the manifest uses', async t => {
  const { root } = await startTestCentral(t)
  const pointerOf = async (fields: string) =>
    (await root('POST', 'apply', offer(fields))).body.errors[0].pointer
  t.is(await pointerOf('driftCheckInterval: 1ms'), '/spec/driftCheckInterval')
  t.is(await pointerOf('lookEvery: 1ms'), '/spec/lookEvery')
  t.is(await pointerOf('driftCheckInterval: 1h, lookEvery: 2h'), '/spec/lookEvery')
})

test('the rollout timeline is served at its new and its old route', async t => {
  const { root } = await startTestCentral(t)
  const documents = manifests(
    'ConfigSet /a { entries: { k: 1 } }',
    'Group web { sets: [/a], policy: eventual }',
  )
  await root('POST', 'apply', documents, { prefer: 'wait=30' })
  const timeline = await root('GET', 'groups/web/revisions/1/timeline')
  t.like(timeline.body, { group: 'web', revision: 1 })
  t.like((await root('GET', 'groups/web/revisions/1/course')).body, { group: 'web', revision: 1 })
})

test('a group and the node map return their renamed fields under both names', async t => {
  const { root } = await markedCluster(t, false)
  const group = (await root('GET', `groups/${BANK.group}`)).body
  t.is(group.rolledBack.outcome, 'rolled-back')
  t.deepEqual(group.rolledBack, group.wentBack)
  const [part] = (await root('GET', `node-map?group=${BANK.group}`)).body.parts
  t.true(part.statuses.length > 0)
  t.deepEqual(part.statuses, part.standings)
})
