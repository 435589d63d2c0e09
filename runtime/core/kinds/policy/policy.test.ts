import test from 'ava'
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { policyView } from '../../../server/central/reads/state-reads.ts'
import { TestCore } from '../../leader/core.test.kit.ts'
import { parseManifests } from '../../manifest/parse-manifests.ts'
import { policy } from './policy.ts'

function problemsOf(spec: object): readonly string[] {
  const document = { apiVersion: 'konorkestra/v1', kind: 'Policy', metadata: { name: 'careful' }, spec }
  try {
    parseManifests([{ file: 'policy.json', text: JSON.stringify(document) }], [policy])
    return []
  } catch (error) {
    if (!isKonorError(error)) throw error
    return error.errors.map(({ pointer, message }) => `${pointer} ${message}`)
  }
}

const gradual = (...waves: readonly unknown[]) => ({ uses: 'gradual', with: { waves } })

test('rejects a wave that must reach fewer nodes than an earlier one, and names both', t => {
  const refused = (...waves: readonly unknown[]): string => problemsOf(gradual(...waves)).join('\n')
  t.is(
    refused('100%', 1),
    '/spec/with/waves/1 wave 2 (1) reaches fewer nodes than wave 1 (100%), so it would add no node: ' +
      'put the smaller wave first',
  )
  t.regex(refused(5, 2), /^\/spec\/with\/waves\/1 wave 2 \(2\) .* wave 1 \(5\)/)
  t.regex(refused('10%', 50, '9%'), /^\/spec\/with\/waves\/2 wave 3 \(9%\) .* wave 1 \(10%\)/)
  t.regex(refused('100%', { where: { zone: 'a' } }), /wave 2 \(by labels\)/)
})

test('accepts waves that may reach more nodes or that repeat a bake', t => {
  const taken = [
    [1, '10%', '50%', '100%'],
    [5, '1%', 5, '100%', '100%'],
    ['50%', 1, '100%'],
    [{ where: { zone: 'a' } }, 1, { where: { zone: 'b' } }],
  ]
  for (const waves of taken) t.deepEqual(problemsOf(gradual(...waves)), [])
})

test('validates a policy nested in the `then` option like any other', t => {
  const then = (use: object): readonly string[] => problemsOf({ uses: 'canary', with: { then: use } })
  t.regex(then(gradual(5, 2)).join(), /^\/spec\/with\/then\/with\/waves\/1 wave 2/)
  t.regex(then({ uses: 'gradual', with: { bake: 'soon' } }).join(), /^\/spec\/with\/then\/with\/bake /)
  t.regex(then({ uses: 'gradula' }).join(), /^\/spec\/with\/then\/uses .*did you mean "gradual"/)
  t.regex(
    then({ uses: 'constrained', with: { then: gradual(2, 1) } }).join(),
    /\/then\/with\/then\/with\/waves/,
  )
  t.deepEqual(then({ uses: 'eventual' }), [])
})

test("a policy's view can be reapplied, including its unverified reason", async t => {
  const core = await TestCore.start()
  const machine = { initial: 'late', states: { late: { after: { '10m': 'over' } }, over: { type: 'final' } } }
  const spec = { machine, unverified: 'drill on Friday' }
  const document = { apiVersion: 'konorkestra/v1', kind: 'Policy', metadata: { name: 'late' }, spec }
  await core.apply(JSON.stringify(document))
  const text = JSON.stringify(policyView(core.leader.view, 'late'))
  await core.stop()
  const [again] = parseManifests([{ file: 'policies.json', text }], [policy])
  t.like(again, { uses: 'machine', machine, unverified: 'drill on Friday' })
})
