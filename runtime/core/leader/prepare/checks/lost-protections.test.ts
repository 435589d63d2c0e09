import test from 'ava'
import { chainOf, type DeclaredPolicy, resolvePolicy } from '../../../../../policies/resolve-policy.ts'
import { lostProtections } from './lost-protections.ts'

type Spec = Omit<DeclaredPolicy, 'name'>

const using = (uses: string, options: Spec['with'] = {}) => ({ uses, with: options })
const gradual = (options: Spec['with'] = {}) => using('gradual', options)
const custom = (state: string, options: Spec['with'] = {}) => ({
  ...using('machine', options),
  machine: { initial: state, states: { [state]: {} } },
})
const office = { days: 'mon-fri', from: '09:00', to: '17:00' }

function lost(...specs: [Spec, Spec]): string {
  const [before = [], after = []] = specs.map(spec =>
    [resolvePolicy({ name: 'p', ...spec }) ?? []].flat().flatMap(chainOf),
  )
  return lostProtections(before, after, { nodes: 20, wallMs: Date.UTC(2026, 0, 1) }).join(', ')
}

const WEAKER: readonly [Spec, Spec, string][] = [
  [gradual(), gradual({ waves: ['100%'] }), 'fewer waves, wider waves'],
  [gradual({ waves: [2, '100%'] }), gradual({ waves: ['50%', '100%'] }), 'wider waves'],
  [
    gradual({ waves: [{ where: { a: 'x', b: 'y' } }] }),
    gradual({ waves: [{ where: { a: 'x' } }] }),
    'wider waves',
  ],
  [gradual(), using('eventual'), 'fewer waves, a shorter bake, no check of failed requests'],
  [gradual(), gradual({ onRefusals: 'warn' }), 'no rollback on refusals'],
  [
    using('canary', { then: 'gradual' }),
    using('canary', { then: gradual({ bake: '1m' }) }),
    'a shorter bake',
  ],
  [gradual(), gradual({ failureBudget: 2, maxRestarts: 5 }), 'a larger failureBudget, a larger maxRestarts'],
  [gradual({ checks: [{ url: 'smoke' }] }), gradual(), 'fewer or looser checks'],
  [
    gradual({ checks: [{ metric: 'e', max: 1 }] }),
    gradual({ checks: [{ metric: 'e', max: 2 }] }),
    'fewer or looser checks',
  ],
  [gradual({ promote: 'manual' }), gradual({ promote: 'once' }), 'fewer promotions'],
  [gradual({ windows: [office] }), gradual({ windows: [{ ...office, days: 'mon-sat' }] }), 'wider windows'],
  [
    using('constrained', { windows: [office], maxNodes: 5, then: 'eventual' }),
    using('eventual'),
    'wider windows, a larger maxNodes',
  ],
  [gradual({ freezes: [{ from: '2026-12-23', to: '2027-01-02' }] }), gradual(), 'shorter freezes'],
  [gradual({ onTimeout: 'rollback' }), gradual(), 'fewer rollbacks at a timeout'],
  [using('eventual'), using('eventual', { quorum: 1 }), 'a smaller quorum'],
  [using('strong'), using('eventual'), 'no staging on every node first'],
  [custom('a', { bake: '5m' }), custom('a', { bake: '1m' }), 'a shorter bake'],
]

test('a weaker policy loses protections, and the reverse change loses none', t => {
  for (const [strong, weak, text] of WEAKER)
    t.deepEqual([lost(strong, weak), lost(weak, strong), lost(strong, strong)], [text, '', ''])
})

test('another spelling or the removal of a past freeze loses no protection', t => {
  t.is(lost(gradual({ freezes: [{ from: '2025-01-01', to: '2025-01-02' }] }), gradual({ bake: '300s' })), '')
})

test('a change of a custom machine or of its own options may lose protections', t => {
  t.regex(lost(custom('a'), custom('b')), /its machine/)
  t.regex(lost(gradual({ waves: [{ each: 'zone' }] }), custom('a')), /its machine/)
  t.notRegex(lost(using('eventual'), custom('a')), /its machine/)
  t.is(lost(gradual(), custom('a')).split(', which')[0], 'a change of its machine')
  t.regex(lost(custom('a', { windows: [1] }), custom('a', { windows: [2] })), /its machine/)
})
