import test from 'ava'
import { parseFormValues, fieldsOf } from './offer-form.ts'

test('converts command-line values to the types that the form declares', t => {
  const properties = {
    version: { enum: ['15', '16'] },
    replicas: { enum: [1, 3] },
    name: { type: 'string' },
    zone: { $ref: '#/$defs/zone' },
    ratio: { type: 'number' },
    public: { type: 'boolean' },
    owner: { type: ['string', 'null'] },
    tags: { type: 'array' },
  }
  const form = { properties, $defs: { zone: { anyOf: [{ const: '1' }, { $ref: '#/$defs/zone' }] } } }
  const typed = 'version=16 replicas=3 name=true zone=1 ratio=1.50 public=true owner=7 tags=["a"] other=2'
  t.deepEqual(parseFormValues(form, typed.split(' ')), {
    version: '16',
    replicas: 3,
    name: 'true',
    zone: '1',
    ratio: 1.5,
    public: true,
    owner: '7',
    tags: ['a'],
    other: 2,
  })
})

const NESTED = {
  properties: {
    'app.name': { type: 'string' },
    app: { type: 'string' },
    server: { $ref: '#/definitions/server' },
    pool: { properties: { min: { type: 'integer' }, max: { type: 'integer' } }, default: { min: 1, max: 2 } },
    labels: { type: 'object', additionalProperties: { type: 'string' } },
    users: { additionalProperties: { properties: { pin: { type: 'string' } } } },
    extra: { type: 'object' },
  },
  definitions: {
    server: {
      properties: { version: { type: 'string' }, 'a.b': {}, next: { $ref: '#/definitions/server' } },
    },
  },
}

test('dotted keys set nested fields, and names with dots stay whole', t => {
  const typed = String.raw`app.name=1 app.other=2 free.key=3 server.version=16 server.a.b=4 server.next.version=5
    pool.max=9 labels.example.com/tier=6 users.ana.pin=7 extra.x.y=8 extra.x\.y=9`
  t.deepEqual(parseFormValues(NESTED, typed.split(/\s+/), ['users.bob.pin=/vault#pin']), {
    'app.name': '1',
    'app.other': 2,
    'free.key': 3,
    server: { version: '16', 'a.b': 4, next: { version: '5' } },
    pool: { min: 1, max: 9 },
    labels: { 'example.com/tier': '6' },
    users: { ana: { pin: '7' }, bob: { pin: { $output: '/vault#pin' } } },
    extra: { x: { y: 8 }, 'x.y': 9 },
  })
  t.deepEqual(parseFormValues(NESTED, ['pool.max=9', 'pool={"min":3}']), { pool: { min: 3, max: 9 } })
  t.is(JSON.stringify(parseFormValues(NESTED, ['extra.__proto__.x=1'])), '{"extra":{"__proto__":{"x":1}}}')
})

test('rejects conflicting dotted keys', t => {
  t.throws(() => parseFormValues(NESTED, ['pool=1', 'pool.max=2']), {
    message: /cannot set pool\.max: pool already/,
  })
  t.throws(() => parseFormValues(NESTED, ['pool.max=2'], ['pool=/a#b']), { message: /cannot set pool\.max/ })
  t.throws(() => parseFormValues(NESTED, ['pool.max=2'], ['pool.max=/a#b']), { message: /specified twice/ })
  t.throws(() => parseFormValues(NESTED, ['pool..max=2']), { message: /a name on each side/ })
  t.throws(() => parseFormValues(NESTED, [`extra${'.a'.repeat(32)}=1`]), { message: /at most 32/ })
})

test('the catalog lists nested fields', t => {
  const names = fieldsOf(NESTED).map(({ name }) => name)
  t.deepEqual(names.slice(2, 8), [
    'server',
    'server.version',
    'server.a.b',
    'server.next',
    'pool',
    'pool.min',
  ])
})

const BEFORE = {
  app: { $output: '/vault#pin' },
  server: { version: '16' },
  pool: { min: 3, max: 9 },
  labels: { a: '1', b: '2' },
  retired: true,
}
const updated = (entries: string[], ...unset: string[]) =>
  parseFormValues(NESTED, entries, [], { before: BEFORE, unset })

test('an omitted input keeps its value, also beside a nested field', t => {
  t.deepEqual(updated([]), BEFORE)
  t.deepEqual(updated(['pool.max=5', 'labels={"c":"3"}']), {
    ...BEFORE,
    pool: { min: 3, max: 5 },
    labels: { c: '3' },
  })
})

test('an unset input returns to its default, even if the form no longer lists it', t => {
  t.deepEqual(updated([], 'app', 'retired', 'server.version', 'pool.max', 'labels.a'), {
    pool: { min: 3, max: 2 },
    labels: { b: '2' },
  })
  t.deepEqual(updated(['pool.max=5'], 'pool')['pool'], { min: 1, max: 5 })
  t.deepEqual(updated([], 'extra', 'labels.c', 'server.next.version'), BEFORE)
})

test('rejects an unset key that is misspelled, also set, or inside a reference', t => {
  for (const key of ['ap', 'pool.mx', 'app=1']) t.throws(() => updated([], key), { message: /no such input/ })
  t.throws(() => updated(['app=1'], 'app'), { message: /app is specified twice/ })
  const earlier = { before: { pool: BEFORE.app }, unset: ['pool.max'] }
  t.throws(() => parseFormValues(NESTED, [], [], earlier), { message: /cannot unset pool\.max/ })
})
