import test from 'ava'
import * as fc from 'fast-check'
import { Lexer, parse } from 'yaml'
import { findMisleadingSpace } from './no-break-spaces.ts'
import { yamlText } from './yaml-text.ts'

/** Both `_` and `~` become no-break spaces. `~` marks the one to report. */
const find = (text: string, space = '\u00A0') => findMisleadingSpace(text.replaceAll(/[_~]/g, space), Lexer)

test('finds the first no-break space that replaces a space of the syntax', t => {
  const texts = [
    'db:\n  host:~a\n  port:_5432',
    'db:~\n  host: a',
    'db:\n~_host: a',
    'a: 1\n~\nb: 2',
    'labels:\n  display name:~Shop',
    'hosts:\n  -~a\n  -_b',
    '- name:~web',
    'a: { b: 1, c:~2 }',
    'a: [b,~c]',
    'a: { b: 1~}',
    'a: ~1',
    'a: 80~\r\n',
    'a~: 1',
    'a: b~# note',
    'a: 80~#note',
    '"a":~1',
    'a: "b"~',
    'a: &b~1',
    'a: |~\n  b',
    'a: 1\n---~\nb: 2',
    '\uFEFF# a:_b\na: |\n  b:_c\nd:~1',
    'a: |\nb:~1',
  ]
  for (const space of ['\u00A0', '\u2007', '\u202F'])
    for (const text of texts) t.is(find(text, space)?.offset, text.indexOf('~'), text)
})

test('accepts no-break spaces in quotes, block scalars, comments and prose', t => {
  const texts = [
    'a: "_b:_c_"',
    "'a:_b': '_\n  _c'",
    '{"a":"_"}',
    'a: | # b:_c\n  _d:_e\n  -_f',
    '- >-\n  a:_b',
    '#_a:_b\nc: 1 #_d',
    'price: 10_000_EUR',
    'title: Note:_read this',
    'a: { title: Note:_b }',
    'a: Ticket_#42',
    'a: -_Bonjour_!',
    'a: Two words._',
    '- Attention_:_lisez ceci',
    '- Please note:_this',
    'a: Some text\n  here:_more',
    'a:\n  The rule is simple:_wait',
    'first_name: a',
  ]
  for (const text of texts) t.is(find(text), undefined, text)
})

test('names the line, the column and the character, and never the text', t => {
  t.like(find('db:\n  password:_hunter2', '\u202F'), {
    line: 2,
    message:
      'column 12 has a no-break space, U+202F, which YAML reads as a letter: use an ordinary space, or quote the text',
  })
})

test('accepts everything that yamlText writes', async t => {
  const texts = fc.string({ unit: fc.constantFrom('\u00A0', ' ', ':', '-', '#', 'a', '1'), maxLength: 6 })
  await fc.assert(
    fc.property(texts, one => {
      const value = { [one]: [one], value: one, lines: `a\n${one}\nb` }
      const text = yamlText(value)
      t.deepEqual(parse(text), value)
      t.is(findMisleadingSpace(text, Lexer), undefined, text)
    }),
  )
})
