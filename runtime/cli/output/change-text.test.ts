import test from 'ava'
import { linesOf, formatChange } from './change-text.ts'

const SEALED = { $sealed: `1.${'k'.repeat(11)}.${'v'.repeat(22)}` }

test('formats a change as one line with the old and new value, and exposes likely typos', t => {
  const lines = [
    { key: 'rate-limit', before: 1000, after: 2000 },
    { key: 'pol', after: 5 },
    { key: 'pin', before: '0042', after: 42 },
    { key: 'old', before: [1] },
    { key: 'greeting', before: 'hello you', after: 'bye' },
    { key: 'hook', before: { $secret: 'vault://a#b' }, after: { $secret: 'vault://a#c' } },
    { key: 'same', before: 1, after: 1 },
    { key: 'password', before: SEALED, after: SEALED },
    { key: 'password', before: SEALED, after: SEALED, resealed: true },
    { key: 'password', before: SEALED, after: SEALED, resealed: false },
    { key: 'long', before: `${'x'.repeat(99)}a`, after: `${'x'.repeat(99)}b` },
  ].flatMap(change => linesOf(formatChange(change)))
  t.deepEqual(lines.slice(0, -1), [
    'rate-limit 1000 → 2000',
    'new key pol: 5',
    'pin "0042" → 42 (text became a number)',
    'old removed (was [1])',
    'greeting "hello you" → bye',
    'hook {"$secret":"vault://a#b"} → {"$secret":"vault://a#c"}',
    'same unchanged: 1',
    'password unchanged (sealed)',
    'password re-sealed, value unchanged',
    'password changed (sealed value)',
  ])
  t.regex(lines.at(-1) ?? '', /^long …x+a → …x+b$/)
})

test('redacts values that look like secrets and shows the adjacent values', t => {
  const variable = (value: string) => [{ name: 'DB_PASSWORD', value }]
  const file = (password: string, port: number) => `port=${port}\ndb.password=${password}\nhost=db\n`
  const lines = [
    { key: 'DB_PASSWORD', after: 'hunter2' },
    { key: 'DB_PASSWORD', before: 'hunter1', after: 'hunter2' },
    { key: 'DB_PASSWORD', before: 'hunter1' },
    { key: 'DB_PASSWORD', before: 'hunter1', after: 'hunter1' },
    { key: 'url', before: 'postgres://db/app', after: 'postgres://app:hunter2@db/app' },
    { key: 'db', before: { host: 'a', password: 'hunter1' }, after: { host: 'b', password: 'hunter2' } },
    { key: 'env', before: variable('hunter1'), after: variable('hunter2') },
    { key: 'app.properties', before: file('hunter1', 1), after: file('hunter2', 2) },
  ].flatMap(change => linesOf(formatChange(change)))
  t.deepEqual(lines, [
    'new key DB_PASSWORD',
    'DB_PASSWORD changed',
    'DB_PASSWORD removed',
    'DB_PASSWORD unchanged',
    'url changed',
    'db.host: a → b',
    'db.password changed',
    'env[0].value changed',
    'app.properties: 2 lines changed',
    '  @@ -1,3 +1,3 @@',
    '  -port=1',
    '  -db.password=…',
    '  +port=2',
    '  +db.password=…',
    '   host=db',
  ])
})

test('omits values that came from a file', t => {
  const lines = [
    { key: 'password', after: 'hunter2' },
    { key: 'password', before: 'hunter1', after: 'hunter2' },
    { key: 'password', before: 'hunter2', after: 'hunter2' },
    { key: 'pin', before: '0042', after: 42 },
    { key: 'password', before: 'hunter1', after: SEALED },
  ].flatMap(change => linesOf(formatChange({ ...change, isHidden: true })))
  t.deepEqual(lines, [
    'new key password',
    'password changed',
    'password unchanged',
    'pin changed (text became a number)',
    'password changed (text became a sealed value)',
  ])
})
