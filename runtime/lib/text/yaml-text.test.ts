import test from 'ava'
import { parse } from 'yaml'
import { yamlText } from './yaml-text.ts'

const TEXTS = [
  'yes',
  'on',
  'n',
  '1:30',
  '=',
  '<<',
  '2024-01-01',
  '0123',
  '1_000',
  '~',
  'a\tb',
  'a\n b\n',
  'a\r\nb',
  '- a',
  '',
]

test('strings and numbers keep their type in YAML 1.1 and 1.2', t => {
  const value = {
    texts: [...TEXTS, 'a\u0085b', 'a\u2028b', '\uFEFF', '\u007F'],
    keys: Object.fromEntries(TEXTS.map((text, at) => [text, at])),
    numbers: [1e-7, -2.5e25, 1e21, 0.5, 12],
  }
  t.deepEqual(parse(yamlText(value)), value)
  t.deepEqual(parse(yamlText(value), { version: '1.1' }), value)
})

test('adds the quotes, escapes and decimal point that YAML 1.1 needs', t => {
  t.is(
    yamlText({ a: '=', b: 'x\u0085', c: 1e-7, d: 'plain text' }),
    'a: "="\nb: "x\\u0085"\nc: 1.0e-7\nd: plain text\n',
  )
})
