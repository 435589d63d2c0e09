import test from 'ava'
import { manifests, startTestCentral } from '../../../../../simulations/kit/central.test.kit.ts'

const SET = 'ConfigSet /a { entries: { a: 1 } }'
const RESOURCES = {
  'groups/g': (hours: number) => `Group g { sets: [/a], policy: eventual, absentAfter: ${hours}h }`,
  'policies/p': (hours: number) => `Policy p { uses: gradual, with: { bake: ${hours}h } }`,
}

for (const [path, line] of Object.entries(RESOURCES))
  test(`ifSpec accepts only one of two concurrent edits of ${path}`, async t => {
    const { root } = await startTestCentral(t)
    await root('POST', 'apply', manifests(SET, line(2)))
    const { specDigest: ifSpec } = (await root('GET', path)).body
    const apply = async (...lines: string[]) => root('POST', `apply?ifSpec=${ifSpec}`, manifests(...lines))
    const request = async () =>
      (await root('POST', 'requests', { documents: manifests(line(5)), ifSpec })).status
    // A rollout does not change the declaration.
    await root('PUT', 'config/a/a', { value: 2 }, { prefer: 'wait=30' })
    t.is(await request(), 201)
    t.regex((await apply(line(3), SET)).body.detail, /exactly one manifest/)
    const answers = await Promise.all([apply(line(3)), apply(line(4))])
    t.deepEqual(new Set(answers.map(({ status }) => status)), new Set([202, 412]))
    t.is(await request(), 412)
  })

test('ifSpec does not confirm a guess about the policy of another team', async t => {
  const { root, withNewKey } = await startTestCentral(t)
  const stranger = await withNewKey({ name: 'eve' })
  const policy = {
    apiVersion: 'konorkestra/v1',
    kind: 'Policy',
    metadata: { name: 'p', namespace: '/a' },
    spec: { uses: 'strong' },
  }
  await root('POST', 'apply', manifests('Namespace /a { approvals: 0 }'))
  await root('POST', 'apply', policy)
  for (const ifSpec of [(await root('GET', 'policies/p')).body.specDigest, '0'.repeat(64)]) {
    t.is((await stranger('POST', `apply?ifSpec=${ifSpec}`, policy)).status, 403)
    t.is((await stranger('POST', 'requests', { documents: [policy], ifSpec })).status, 403)
  }
})
