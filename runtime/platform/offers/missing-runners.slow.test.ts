import test from 'ava'
import { manifests, RUNNERS, startTestCentral } from '../../../simulations/kit/central.test.kit.ts'

test('each engine of a new offer version needs runners', async t => {
  const { root } = await startTestCentral(t)
  const apply = (runners: string) =>
    root(
      'POST',
      'apply',
      manifests(
        ...RUNNERS,
        `Offer db { engines: [{ where: { env: prod }, script: /db, runners: runners }, { script: /db${runners} }] }`,
      ),
    )
  const refused = await apply('')
  t.is(refused.body.code, 'KONOR_ENGINE_INVALID')
  t.regex(refused.body.detail, /offer db has no spec\.engines\[1\]\.runners/)
  t.is((await root('GET', 'offers/db')).status, 404)
  t.is((await apply(', runners: runners')).status, 202)
})
