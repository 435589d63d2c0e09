import test from 'ava'
import { flagProblem } from './check-flag.ts'
import { flagEntry, splitEntry } from './flag.test.kit.ts'

const isStaff = { ends_with: [{ var: 'email' }, '@example.com'] }
const targeted = (targeting: unknown) => flagEntry({ targeting })

test('valid flags and values that are not flags have no problem', t => {
  const ids = Array.from({ length: 5_000 }, (_, index) => `user-${index}`)
  const values = [
    flagEntry(),
    splitEntry(0),
    targeted({}),
    flagEntry({ defaultVariant: null, metadata: { owner: 'shop' } }),
    flagEntry({ variants: { true: 1, false: 2.5 }, defaultVariant: 'false', targeting: isStaff }),
    targeted({ if: [isStaff, 'on', { sem_ver: [{ var: 'app' }, '>=', '1.2.0'] }, 'off', null] }),
    targeted({ if: [{ in: [{ var: 'targetingKey' }, ids] }, 'on'] }),
    targeted({ fractional: [{ cat: [{ var: '$flagd.flagKey' }, { var: 'team' }] }, ['on'], ['off', 3]] }),
    targeted({ var: 'variant' }),
    { $flag: { state: 'ENABLED', variants: { on: true } } },
    { nested: { $flag: 'plain data' } },
  ]
  for (const value of values) t.is(flagProblem(value, []), undefined, JSON.stringify(value).slice(0, 300))
})

const INVALID: readonly (readonly [pointer: string, value: unknown, message: RegExp])[] = [
  ['', { ...flagEntry(), more: 1 }, /only key/],
  ['/$flag', { $flag: true }, /an object/],
  ['/$flag', flagEntry({ metadata: { text: 'x'.repeat(200_000) } }), /128 KiB/],
  ['/$flag/state', flagEntry({ state: 'ON' }), /ENABLED/],
  ['/$flag/targetting', flagEntry({ targetting: {} }), /unknown field/],
  ['/$flag/variants', flagEntry({ variants: {} }), /at least one/],
  ['/$flag/variants/off', flagEntry({ variants: { on: true, off: 'no' } }), /one type/],
  ['/$flag/variants/R&D', flagEntry({ variants: { off: false, 'R&D': true } }), /without quotes/],
  ['/$flag/defaultVariant', flagEntry({ defaultVariant: 'toString' }), /variants/],
  ['/$flag/metadata/a', flagEntry({ metadata: { a: [] } }), /a boolean/],
  ['/$flag/targeting', targeted('on'), /an object/],
  ['/$flag/targeting', targeted({ or: Array.from({ length: 1_000 }, () => isStaff) }), /at most 2000/],
  ['/$flag/targeting/if/0/equals', targeted({ if: [{ equals: [1, 1] }, 'on'] }), /schema/],
  [
    '/$flag/targeting/if/0/sem_ver',
    targeted({ if: [{ sem_ver: [{ var: 'v' }, '=>', '1.0.0'] }, 'on'] }),
    /schema/,
  ],
  ['/$flag/targeting/if/0', targeted({ if: [{ $ref: 'staff' }, 'on'] }), /\$evaluators/],
  ['/$flag/targeting/if/2/if/1', targeted({ if: [isStaff, 'on', { if: [isStaff, 'of'] }] }), /variants/],
  ['/$flag/targeting/ends_with', targeted(isStaff), /true or false/],
  [
    '/$flag/targeting/fractional/1/0',
    targeted({
      fractional: [
        ['on', 1],
        ['of', 1],
      ],
    }),
    /variants/,
  ],
  [
    '/$flag/targeting/fractional',
    targeted({
      fractional: [
        ['on', 0],
        ['off', 0],
      ],
    }),
    /sum/,
  ],
  ['/$flag/targeting/fractional', splitEntry(0.5), /schema/],
  ['/$flag/targeting/fractional', splitEntry(101), /./],
]

test('an invalid flag is reported with the pointer of its error', t => {
  for (const [pointer, value, message] of INVALID) {
    const problem = flagProblem(value, ['key'])
    t.is(problem?.pointer, `/key${pointer}`)
    t.regex(problem?.message ?? '', message, pointer)
  }
})
