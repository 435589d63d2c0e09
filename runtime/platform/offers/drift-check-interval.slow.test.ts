import test from 'ava'
import { manifests, RUNNERS, startTestCentral } from '../../../simulations/kit/central.test.kit.ts'

const offer = (fields: string) =>
  manifests(...RUNNERS, `Offer db { engines: [{ script: /db, runners: runners }], ${fields} }`)

test('the interval keeps its stored name, which neither a view nor a diff shows', async t => {
  const { root, control } = await startTestCentral(t)
  await root('POST', 'apply', offer('driftCheckInterval: 6h'), { prefer: 'wait=30' })
  t.like(control.document('offer', 'db'), { lookEvery: '6h', driftCheckInterval: undefined })
  t.like((await root('GET', 'offers/db')).body, { driftCheckInterval: '6h', lookEvery: undefined })
  const { documents } = (await root('POST', 'diff', offer('driftCheckInterval: 1h'))).body
  t.like(documents[0].changes, [{ key: 'driftCheckInterval', before: '6h', after: '1h' }])
})

test('the errors for a short interval and for the stored name both name driftCheckInterval', async t => {
  const { root } = await startTestCentral(t)
  const problemOf = async (fields: string) => (await root('POST', 'apply', offer(fields))).body.errors[0]
  t.is((await problemOf('driftCheckInterval: 1ms')).pointer, '/spec/driftCheckInterval')
  t.regex((await problemOf('lookEvery: 1h')).message, /^unknown field; .* driftCheckInterval/)
})
