import test from 'ava'
import { isKonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import { policyView } from '../../../server/central/reads/state-reads.ts'
import { TestEngine } from '../../leader/engine.test.kit.ts'
import { parseManifests } from '../../manifest/parse-manifests.ts'
import { policy } from './policy.ts'

/** What is wrong with the spec of a policy. */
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

test('a wave that surely reaches fewer nodes than one before it is refused, and both are named', t => {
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

test('waves are taken that may reach more nodes, or live with the candidate once more', t => {
  const taken = [
    [1, '10%', '50%', '100%'],
    [5, '1%', 5, '100%', '100%'],
    ['50%', 1, '100%'],
    [{ where: { zone: 'a' } }, 1, { where: { zone: 'b' } }],
  ]
  for (const waves of taken) t.deepEqual(problemsOf(gradual(...waves)), [])
})

test('a policy that option `then` describes in place is checked as any other', t => {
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

test('a policy is declared again as it is shown, with why it may be used although it was refuted', async t => {
  const engine = await TestEngine.start()
  const machine = { initial: 'late', states: { late: { after: { '10m': 'over' } }, over: { type: 'final' } } }
  const spec = { machine, unverified: 'drill on Friday' }
  const document = { apiVersion: 'konorkestra/v1', kind: 'Policy', metadata: { name: 'late' }, spec }
  await engine.apply(JSON.stringify(document))
  const text = JSON.stringify(policyView(engine.leader.view, 'late'))
  await engine.stop()
  const [again] = parseManifests([{ file: 'policies.json', text }], [policy])
  t.like(again, { uses: 'machine', machine, unverified: 'drill on Friday' })
})
