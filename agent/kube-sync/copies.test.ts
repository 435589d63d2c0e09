import test from 'ava'
import { configMapCopy, dataOf, secretCopy } from './copies.ts'
import { referencesIn } from './references.ts'

const BINDING = { group: 'shop', namespace: 'shop', configMap: 'config' }
const source = (fields: object, uid = 'a') => ({
  apiVersion: 'v1',
  kind: '',
  metadata: { name: 'config', uid },
  ...fields,
})

test('kube-sync refuses values that a ConfigMap must not or cannot hold', t => {
  t.throws(() => dataOf(BINDING, { values: { pw: 'x' }, sealed: ['pw'] }), { message: /pw needs a secret/ })
  t.throws(() => dataOf(BINDING, { values: { db: { pw: { $secret: 'a://b' } } } }), { message: /db\.pw/ })
  t.throws(() => dataOf(BINDING, { values: { big: 'é'.repeat(600_000) } }), { message: /1200000 bytes/ })
  const colliding = { values: { 'a-b': 1, 'a.b': 2 }, sealed: ['a.b'] }
  t.throws(() => dataOf({ ...BINDING, secret: 's', env: true }, colliding), {
    code: 'KONOR_RUN_ENV_COLLISION',
  })
})

test('converted keys equal an original that has only their upper-case names', t => {
  const binding = { ...BINDING, env: true }
  const original = source({ data: { POOL: '5', DB_HOST: '' } })
  const copyFor = (pool: number) =>
    configMapCopy(binding, dataOf(binding, { values: { pool, 'db-host': null } }).plain, original, [])
  t.deepEqual([copyFor(5).equalsOriginal, copyFor(6).equalsOriginal], [true, false])
})

test('a binary key of the original stays binary in its copy', t => {
  const { content } = configMapCopy(BINDING, { a: '1', logo: '/w==' }, undefined, ['logo'])
  t.deepEqual(content, { data: { a: '1' }, binaryData: { logo: '/w==' } })
})

test("the name of a Secret's copy does not follow from its values alone", t => {
  const nameIn = (uid: string) => secretCopy(BINDING, { pw: '1234' }, source({}, uid)).name
  t.not(nameIn('a'), nameIn('b'))
})

test('references are found in variables and volumes, but not in labels or pull secrets', t => {
  const env = [
    { valueFrom: { configMapKeyRef: { name: 'a' } } },
    { valueFrom: { secretKeyRef: { name: 'b' } } },
  ]
  const projected = { sources: [{ configMap: { name: 'd' } }, { secret: { name: 'e' } }] }
  const volumes = [{ secret: { secretName: 'c' } }, { projected }]
  const spec = { initContainers: [{ env }], volumes, imagePullSecrets: [{ name: 'x' }] }
  const found = referencesIn({ metadata: { labels: { 'secret/name': 'x' } }, spec })
  t.is(
    found.map(({ kind, name }) => `${kind} ${name}`).join(),
    'ConfigMap a,Secret b,Secret c,ConfigMap d,Secret e',
  )
})
