import type { JsonValue } from '@openfeature/core'

export type Context = Readonly<Record<string, JsonValue>>

/** A flag's entry, and the contexts to evaluate it with. */
export interface RuleCase {
  readonly key: string
  readonly entry: { readonly $flag: { readonly targeting: JsonValue } }
  readonly contexts: readonly Context[]
}

const [a, b, item] = [{ var: 'a' }, { var: 'b' }, { var: '' }]
const BUCKETS = Array.from({ length: 32 }, (_, index) => `v${index}`)
const bucketOf = (value: JsonValue): JsonValue => ({ fractional: [value, ...BUCKETS.map(name => [name])] })
const is = (rule: JsonValue, value: JsonValue): JsonValue => ({ '===': [rule, value] })
const FAILS = 'PARSE_ERROR'

/** Each row has a rule, a context and the variant or error. The default variant is `none`. */
const TABLE: readonly (readonly [JsonValue, Context, string])[] = [
  [{ '==': [a, false] }, {}, 'false'],
  [{ '==': [a, 0] }, {}, 'false'],
  [{ '==': [a, null] }, {}, 'true'],
  [{ '!=': [a, false] }, {}, 'true'],
  [{ '>=': [a, 0] }, {}, 'false'],
  [{ '<': [a, 18] }, {}, 'true'],
  [{ '<=': [0, a, 18] }, {}, 'false'],
  [{ '!': a }, {}, 'true'],
  [{ '==': [{ '%': [a, 2] }, 1] }, {}, FAILS],
  [{ '>': [{ '+': [a, 1] }, 0] }, {}, FAILS],
  [{ and: [{ '!': { missing: ['a'] } }, { '==': [{ '%': [a, 2] }, 1] }] }, {}, 'false'],
  [{ '==': [{ '%': [{ var: ['a', 1] }, 2] }, 1] }, {}, 'true'],
  [{ in: [a, ['de', 'fr']] }, {}, 'false'],
  [{ in: ['admin', a] }, {}, 'false'],
  [{ in: [a, 'de fr'] }, {}, FAILS],
  [{ ends_with: [a, '@shop.example'] }, {}, 'none'],
  [{ sem_ver: [a, '>', '1.0.0'] }, {}, 'none'],
  [{ all: [a, { '>': [item, 0] }] }, {}, 'false'],
  [{ none: [a, { '>': [item, 0] }] }, {}, 'true'],
  [is({ cat: ['x', a] }, 'x'), {}, 'true'],
  [bucketOf(a), { targetingKey: 'user-1' }, 'none'],
  [bucketOf({ cat: ['checkout', a] }), {}, 'v27'],
  [
    {
      fractional: [
        ['true', a],
        ['false', 0],
      ],
    },
    { targetingKey: 'user-1' },
    'true',
  ],
  [{ '==': [{ var: 'targetingKey' }, null] }, { targetingKey: '' }, 'true'],
  [{ '==': [{ var: 'a.length' }, null] }, { a: 'text' }, 'true'],
  [{ '==': [{ var: 'constructor' }, null] }, {}, 'true'],
  [{ '>': [a, 18] }, { a: 'many' }, 'false'],
  [{ '==': [a, 18] }, { a: '18' }, 'true'],
  [{ in: [a, ['17', '18']] }, { a: 18 }, 'true'],
  [{ in: [a, [17, 18]] }, { a: '18' }, 'false'],
  [{ in: [a, ['1', 'true']] }, { a: true }, 'false'],
  [{ in: [a, ['de', 'fr']] }, { a: ['de'] }, 'false'],
  [{ in: [a, ['de', 'fr']] }, { a: 'constructor' }, 'false'],
  [{ in: [a, ['de', b]] }, { a: 'fr', b: 'fr' }, 'true'],
  [{ in: [a, 'de fr'] }, { a: 'e f' }, 'true'],
  [{ in: [a, []] }, { a: 0 }, 'false'],
  [{ in: [{ '/': [a, a] }, ['NaN']] }, { a: 0 }, 'false'],
  [{ in: [{ '*': [a, -1] }, ['0']] }, { a: 0 }, 'true'],
  [{ some: [[{ in: ['x', ['y']] }], { '==': [{ var: 'in.1.0' }, 'y'] }] }, {}, 'true'],
  [is({ cat: [a, '-', b] }, '1000000000000000000000-2'), { a: 1e21, b: 2 }, 'true'],
  [is({ cat: ['x', a] }, 'xtrue'), { a: true }, FAILS],
  [is({ substr: [a, 1, 1] }, 'b'), { a: '🙂bc' }, 'true'],
  [{ some: [a, { '==': [item, b] }] }, { a: ['x', 'y'], b: 'y' }, 'true'],
  [{ sem_ver: [a, '^', '1.0.0'] }, { a: 'V1.2' }, 'true'],
  [{ '<': [1.7e9, { var: '$flagd.timestamp' }, 1e10] }, { $flagd: 'replaced' }, 'true'],
  [{ var: 'a' }, { a: 'unknown' }, 'GENERAL'],
  // flagd converts text that is not numeric to 0, so it gives true for the first four.
  [{ in: [a, ['de', 'fr']] }, { a: 0 }, 'false'],
  [{ in: [a, ['', ' ']] }, { a: 0 }, 'false'],
  [{ in: [a, ['de', 1]] }, { a: 0 }, 'false'],
  [{ in: [a, b] }, { a: 0, b: ['de', 'fr'] }, 'false'],
  [{ in: [a, b] }, { a: 0, b: ['de', '0.0'] }, 'true'],
  [{ in: [a, ['de', 0]] }, { a: 0 }, 'true'],
]

function caseOf(key: string, targeting: JsonValue, contexts: readonly Context[]): RuleCase {
  const variants = Object.fromEntries(['true', 'false', 'none', '1', ...BUCKETS].map(name => [name, true]))
  const $flag = { state: 'ENABLED', variants, defaultVariant: 'none', targeting }
  return { key, entry: { $flag }, contexts }
}

/** The cases with a known result, which every provider and `konor flag eval` must give. */
export const RULE_CASES = TABLE.map(([rule, context, expected], index) => ({
  ...caseOf(`case-${index}`, rule, [context]),
  expected,
}))

const OPERANDS: readonly (JsonValue | undefined)[] = [
  [undefined, null, true, false, 0, 1, -2, 2.5, 1e21, 1e-7],
  ['', ' ', '1', '01', ' 1', '2.5', '1_0', '1e999', 'Inf', 'a', 'ab ', 'true', '🙂é', '\uFF5E'],
  ['1.2.3', 'v1.2.3-rc.1', '1.2-rc', '1.2.3+7', '1.2.3-01', '2026-01-01T00:00:00Z'],
  [[], [0], [1, '2'], ['a', null], [[0, 2]], [{ b: 1 }], {}, { a: 1 }],
].flat()

const PAIRS = OPERANDS.flatMap(first =>
  OPERANDS.map(second => JSON.parse(JSON.stringify({ a: first, b: second })) as Context),
)

/** A provider turns a list of texts into a set, and must leave the other lists alone. */
const LISTS: readonly JsonValue[] = [
  ['a', 'true', '🙂é', ''],
  ['01', '2.5', '-2', '1e21'],
  ['-0', '1_0', 'Inf', 'NaN'],
  ['a', 1, true, null],
  ['a', ['1', '3']],
  ['a', b],
]

/** The bucket of a result shows any difference in it. */
const asText = (rule: JsonValue): JsonValue => bucketOf({ cat: [rule] })
const joined = (list: JsonValue): JsonValue =>
  asText({ reduce: [list, { cat: [{ var: 'accumulator' }, ',', { var: 'current' }] }, ''] })
const each = (operators: string, ...args: JsonValue[]): JsonValue[] =>
  operators.split(' ').map(operator => ({ [operator]: args }))

/** Whether `in` may look for the number 0, which flagd finds in any text that is not numeric. */
export function searchesForZero({ entry }: RuleCase, context: Context): boolean {
  return JSON.stringify(entry).includes('"in":') && Object.values(context).flat().includes(0)
}

/** Every operator with every pair of operands. flagd's own resolver gives the results, except in a search for 0. */
export const OPERAND_CASES = [
  ...each('== != === !== < <= > >= in starts_with ends_with and or', a, b),
  ...each('< <=', a, b, 2),
  ...each('! !!', a),
  { '!!': a },
  ...LISTS.map(list => ({ in: [a, list] })),
  { some: [a, { in: [item, ['a', '1']] }] },
  { some: [[1], { in: [b, ['a', '1']] }] },
  { if: [a, 'true', b, 'false'] },
  { var: ['a.0', b] },
  { var: b },
  ...each('+ - * / % min max cat substr', a, b).map(asText),
  ...each('+ - cat', a).map(asText),
  // In flagd, the result for a length of 2^63 or more depends on the processor.
  asText({ substr: ['abc', a, { min: [b, 9] }] }),
  asText({ reduce: [a, { '+': [{ var: 'current' }, { var: 'accumulator' }] }, b] }),
  ...each('all some none', a, { '==': [item, b] }),
  { some: [a, b] },
  { some: [a, { some: [b, item] }] },
  ...[
    ...each('filter map', a, { or: [b, item] }),
    { merge: [a, b] },
    { missing: ['a', 'b.a'] },
    { missing_some: [1, ['a', 'b']] },
  ].map(joined),
  ...['=', '<', '^', '~'].map(operator => ({ sem_ver: [a, operator, b] })),
  { fractional: [{ cat: [a] }, ['true', b], ['false', 1]] },
].map((rule, index) => caseOf(`operands-${index}`, rule, PAIRS))
