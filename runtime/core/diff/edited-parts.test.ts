import test from 'ava'
import { editedParts } from './edited-parts.ts'

const lines = (letters: string): string => `${letters.split('').join('\n')}\n`

function reverted(base: unknown, edited: unknown, changed: unknown): string {
  const places = editedParts(base, edited, changed).flatMap(one =>
    one.result === 'reverted' ? one.place : [],
  )
  return [...new Set(places)].join()
}

test('a change reverts the edited lines that it neither copies nor rewrites', t => {
  for (const [name, base, edited, changed, places] of [
    ['another line', 'abcd', 'aBcd', 'abcD', 'line 2'],
    ['an adjacent line', 'abcd', 'aBcd', 'AbCd', 'line 2'],
    ['a copy and an adjacent line', 'abcd', 'aBcd', 'aBCd', ''],
    ['a third value', 'abcd', 'aBcd', 'aXcD', ''],
    ['a removal of the edited line', 'abcd', 'aBcd', 'acd', ''],
    ['a copy beside the old line', 'abcd', 'aBcd', 'aBbcd', 'line 2'],
    ['one of two lines', 'abcd', 'aBCd', 'aBcd', 'line 3'],
    ['a removed line that stays', 'abcd', 'acd', 'abcD', 'line 2'],
    ['a removed line that moves', 'abcd', 'acd', 'acdb', 'line 2'],
    ['a removed line that goes', 'abcd', 'acd', 'ACd', ''],
    ['two appended lines', 'ab', 'abx', 'aby', 'line 3'],
    ['an added line beside a changed one', 'abc', 'axbc', 'aBc', 'line 2'],
    ['an added line in another place', 'abc', 'axbc', 'abcx', ''],
    ['half of a longer replacement', 'abc', 'aBxc', 'aBc', 'line 3'],
    ['a rewrite of a longer replacement', 'abc', 'aBxc', 'aYc', ''],
    ['an equal line in another section', '1t2t', '1f2t', '1t2f', 'line 2'],
    ['an equal removed line in another section', '1t2t', '12t', '1t2', 'line 2'],
    ['a copy and a new section with the old line', '1t2x', '1f2x', '1f2x3t', ''],
    ['a reverted block and a new one', 'a}b}c}', 'a}c}', 'a}c}d}', ''],
    ['a reverted block behind a change', 'a}b}c}', 'a}c}', 'A}c}', ''],
    ['comments and blank lines', 'abc', 'a# Bc', 'aBC', ''],
    ['a line that became a comment', 'abc', 'a#c', 'abC', 'line 3'],
  ] as const)
    t.is(reverted(lines(base), lines(edited), lines(changed)), places, name)
})

test('a copy of an edit differs from another new value', t => {
  for (const [edited, changed, result] of [
    ['aBcd', 'aBcD', 'copied'],
    ['aBcd', 'aXcd', 'replaced'],
    ['acd', 'acD', 'copied'],
    ['acd', 'aXcd', 'replaced'],
  ] as const)
    t.deepEqual(editedParts(lines('abcd'), lines(edited), lines(changed)), [{ place: 'line 2', result }])
})

test('a new layout of a line does not replace its setting', t => {
  const [base, edited] = ['on = 1\nb = 1\n', 'on = 0\nb = 1\n']
  for (const line of ['on   = 1', '  on=1', 'on = 1,', 'on = 1 # for all', 'on = 1\r']) {
    t.is(reverted(base, edited, `${line}\nb = 2\n`), 'line 1', line)
    t.is(reverted(base, edited, `${line.replace('1', '0')}\nb = 2\n`), '', line)
  }
  t.is(reverted('a:\n  b: 1\nc: 1\n', 'a:\nb: 1\nc: 1\n', 'a:\n  b: 1\nc: 2\n'), 'line 2')
})

test('JSON compares by member, in any layout', t => {
  for (const indent of [0, 2]) {
    const [base, edited] = [JSON.stringify({ n: 1, on: true }, null, indent), '{ "on": false, "n": 1 }']
    t.is(reverted(base, edited, JSON.stringify({ n: 1, on: true, z: 1 }, null, indent)), 'on')
    t.is(reverted(base, edited, JSON.stringify({ n: 1, on: false, z: 1 }, null, indent)), '')
  }
})

test('an item of a list that both sides changed compares by member', t => {
  const [a, b, c] = ['a', 'b', 'c'].map(name => ({ name, on: true, n: 1 }))
  const edited = [a, { ...b, on: false }]
  t.is(reverted([a, b], edited, [a, { ...b, n: 2 }]), '[1].on')
  t.is(reverted([a, b], edited, [a, { ...c, on: false, n: 3 }, { ...b, n: 2 }]), '[1].on')
  t.is(
    reverted([a, b], edited, [
      { ...a, n: 2 },
      { ...b, on: false, n: 2 },
    ]),
    '',
  )
  t.is(reverted([a, b], edited, [a]), '')
})

test('a new comma before a comment does not replace a setting', t => {
  const text = (line: string): string => `{\n  ${line} // for all\n}\n`
  t.is(reverted(text('"on": true'), text('"on": false'), text('"on": true,')), 'line 2')
})

test('a reindented line still has its value', t => {
  const text = (indent: string, on: boolean): string => `a:\n${indent}on: ${on}\n`
  t.is(reverted(text('  ', true), text('  ', false), text('    ', true)), 'line 2')
  t.is(reverted(text('  ', true), text('  ', false), text('    ', false)), '')
})

test('an edit of the indentation stays beside an edit of a value', t => {
  const [base, edited] = ['on: 1\na:\n  b: 1\nc: 1\n', 'on: 0\na:\nb: 1\nc: 1 # note\n']
  t.is(reverted(base, edited, 'on: 0\na:\n  b: 1\nc: 1\nd: 1\n'), 'line 3')
  t.is(reverted(base, edited, 'on: 0\na:\nb: 1\nc: 1\nd: 1\n'), '')
})

for (const label of ['name', 'path']) {
  const route = (name: string, more = {}) => ({ [label]: name, on: true, n: 1, ...more })
  const [users, orders, off] = [route('users'), route('orders'), route('orders', { on: false })]
  const base = [users, orders]

  test(`an item with another ${label} replaces an edited item`, t => {
    for (const changed of [[users, route('billing')], [route('users', { n: 2 })]])
      t.deepEqual(editedParts(base, [users, off], changed), [{ place: '[1]', result: 'replaced' }])
    t.is(reverted(base, [users], [users, route('billing')]), '')
  })

  test(`an edited item keeps its ${label} beside a more similar item`, t => {
    const changed = [users, route('billing', { on: false }), route('orders', { n: 2, m: 2 })]
    t.is(reverted(base, [users, off], changed), '[1].on')
  })

  test(`a rewritten item is found by its ${label} after a move`, t => {
    const others = Array.from({ length: 20 }, (_, at) => route(`r${at}`))
    const changed = (on: boolean) => [...others, route('orders', { on, n: 2 })]
    t.is(reverted([orders, ...others], [off, ...others], changed(true)), '[0].on')
    t.is(reverted([orders, ...others], [off, ...others], changed(false)), '')
  })

  test(`a rewrite does not bring back the ${label} of a removed item`, t => {
    const texts = [base, [users], [users, route('orders', { n: 2 })]].map(one => JSON.stringify(one, null, 2))
    t.regex(reverted(texts[0], texts[1], texts[2]), /^\[1\]/)
  })

  test(`a copy of an item's edit does not contain the added ${label} beside it`, t => {
    const [spare, copy] = [route('spare'), route('orders', { on: false, n: 2 })]
    t.is(reverted(base, [users, off, spare], [users, copy]), '[2]')
    t.is(reverted(base, [users, spare, off], [users, spare, copy]), '')
  })
}

test('the successor of an item without a name is the most similar one', t => {
  const rules = (on: boolean, n: number) =>
    ['eu', 'us'].flatMap(region =>
      ['a', 'b'].map(app => ({ region, app, on: on || region + app !== 'usa', n })),
    )
  t.is(reverted(rules(true, 1), rules(false, 1), rules(true, 2).toReversed()), '[2].on')
  t.is(reverted(rules(true, 1), rules(false, 1), rules(false, 2).toReversed()), '')
  t.is(reverted([{ on: true, n: 1 }], [{ on: false, n: 1 }], [{ on: true, n: 2 }]), '[0].on')
  const rule = (on: boolean, note: string) => [{ id: 7, on, note }]
  t.is(reverted(rule(true, 'a'), rule(false, 'a'), rule(true, 'b')), '[0].on')
  t.is(reverted([lines('ab')], [lines('aB')], [lines('abc')]), '[0] line 2')
})

/** Each function prints a block with these lines. */
const FORMATS: Record<string, (name: string, body: readonly string[]) => string> = {
  nginx: (name, body) => `location /${name} {\n${body.map(line => `  ${line};\n`).join('')}}\n`,
  'unindented nginx': (name, body) => `location /${name} {\n${body.map(line => `${line};\n`).join('')}}\n`,
  'a YAML map': (name, body) => `${name}:\n${body.map(line => `  ${line}\n`).join('')}`,
  'YAML items': (name, body) => `- name: ${name}\n${body.map(line => `  ${line}\n`).join('')}`,
  'YAML lists': (name, body) => `${name}:\n${body.map(line => `- ${line}\n`).join('')}`,
  INI: (name, body) => `[${name}]\n${body.map(line => `${line}\n`).join('')}`,
}

for (const [format, block] of Object.entries(FORMATS)) {
  /** `pay=a,b` is a block with two lines. */
  const text = (blocks: string): string =>
    blocks
      .split(' ')
      .map(one => one.split(/[=,]/))
      .map(([name = '', ...body]) => block(name, body))
      .join('')
  const isReverted = (...versions: readonly [string, string, string]): boolean =>
    reverted(text(versions[0]), text(versions[1]), text(versions[2])) !== ''

  test(`an added line counts only in its own block of ${format}`, t => {
    t.true(isReverted('pay=x', 'pay=x,off', 'pay=x beta=x,off'))
    t.true(isReverted('old=x pay=x', 'old=x pay=x,off', 'old=x,off pay=x'))
    t.true(isReverted('old=off,x pay=x', 'old=off,x pay=off,x', 'pay=x old=off,x'))
    t.false(isReverted('old=off,x pay=x', 'old=off,x pay=off,x', 'pay=off,x old=off,x'))
  })

  test(`another block of ${format} may have a replaced line`, t => {
    for (const changed of ['a=on pay=off beta=on', 'pay=off a=on'])
      t.false(isReverted('a=on pay=on', 'a=on pay=off', changed), changed)
  })

  test(`a renamed block of ${format} still needs the edit`, t => {
    t.true(isReverted('pay=on', 'pay=off', 'payments=on'))
    t.true(isReverted('pay=on', 'pay=off', 'beta=off payments=on'))
    t.true(isReverted('a=x pay=on', 'a=x', 'a=x payments=on'))
    t.false(isReverted('pay=on', 'pay=off', 'payments=off'))
    t.false(isReverted('pay=x', 'pay=x,off', 'payments=x,off'))
  })
}

test('a new inner block neither copies an added line nor hides a replaced one', t => {
  t.is(reverted('a:\n  n: 1\n', 'a:\n  n: 1\n  off: 1\n', 'a:\n  n: 1\n  b:\n    off: 1\n'), 'line 3')
  t.is(reverted('a:\n  on: 1\n', 'a:\n  on: 0\n', 'a:\n  b:\n    on: 1\n'), 'line 2')
})

test('other quotes do not replace a setting, but an edit of the quotes stays', t => {
  t.is(reverted('on: "1"\n', 'on: "0"\n', "on: '1'\n"), 'line 1')
  t.is(reverted('on: "1"\n', 'on: "0"\n', "on: '0'\n"), '')
  t.is(reverted('on=1\na="$b"\n', "on=0\na='$b'\n", 'on=0\na="$b"\n'), 'line 2')
})

test('a new item with common strings is not the successor of an edited item', t => {
  const route = (path: string, on = true, backend = 'app') => ({ path, backend, on })
  const [a, pay, off, added] = [route('/a'), route('/pay'), route('/pay', false), route('/new')]
  t.is(reverted([a, pay], [a, off], [added, a, off]), '')
  t.is(reverted([a, pay], [a, off], [added, route('/pay', false, 'next'), a]), '')
  t.is(reverted([a, pay], [a, off], [off, a, pay]), '[1]')
  const state = (path: string, is: string) => ({ path, is })
  t.is(
    reverted([state('/pay', 'on')], [state('/pay', 'off')], [state('/new', 'on'), state('/pay', 'off')]),
    '',
  )
})

test('a removed line is found in a text that differs too much for a diff', t => {
  const text = (period: number): string => Array.from({ length: 4_000 }, (_, at) => at % period).join('\n')
  const around = (line: string, period: number): string => [text(period), line, line, text(period)].join('\n')
  t.is(reverted(around('bad', 2), around('good', 2), around('bad', 7)), 'line 4001,line 4002')
})

test('maps compare by member, lists by item, and other values have no parts', t => {
  t.is(reverted({ on: true, n: 1 }, { on: false, n: 1 }, { n: 2, on: true }), 'on')
  t.is(reverted({ on: true, n: 1 }, { on: false, n: 1 }, { n: 2, on: false }), '')
  t.is(reverted({ a: { x: 1, y: 1 } }, { a: { x: 0, y: 1, z: 0 } }, { a: { x: 1, y: 2 } }), 'a.x,a.z')
  t.is(reverted({ a: { x: 1, y: 1 }, b: 1 }, { a: { y: 1, x: 1 }, b: 0 }, { a: { x: 1, y: 1 }, b: 2 }), '')
  t.is(reverted({ deny: [1] }, { deny: [1, 2] }, { deny: [1, 3] }), 'deny[1]')
  t.is(reverted({ file: lines('ab') }, { file: lines('aB') }, { file: lines('Ab') }), 'file line 2')
  t.is(reverted(lines('ab'), undefined, lines('aB')), 'line 1')
  t.deepEqual(editedParts('', 'off', 'on'), [])
  t.deepEqual(editedParts(undefined, lines('a'), lines('b')), [])
  t.deepEqual(editedParts(lines('ab'), lines('aB'), undefined), [])
})
