import test from 'ava'
import { flagEntry } from './flag.test.kit.ts'
import { withPercent } from './split.ts'

const changed = (targeting: object, percent: number) =>
  withPercent(flagEntry({ targeting }).$flag, percent).targeting

test('a new percentage keeps the order, the total weight and the bucketing expression', t => {
  const by = { var: 'team' }
  t.deepEqual(changed({ fractional: [by, ['off', 900], ['on', 100]] }, 12.34), {
    fractional: [by, ['off', 877], ['on', 123]],
  })
  t.deepEqual(changed({ fractional: [['on'], ['off']] }, 100), {
    fractional: [
      ['on', 2],
      ['off', 0],
    ],
  })
})

test('a percentage does not change other targeting', t => {
  const others = [
    { if: [{ var: 'beta' }, { fractional: [['on'], ['off']] }] },
    { fractional: [['on'], ['off'], ['on']] },
    {
      fractional: [
        ['on', { var: 'share' }],
        ['off', 50],
      ],
    },
  ]
  for (const targeting of others) t.is(changed(targeting, 10), targeting)
})
