import test from 'ava'
import * as fc from 'fast-check'
import { changedFields } from './compare.ts'
import { fieldPaths, withoutFields } from './field-managers.ts'
import { chartNamesIn, matchRenamed, withReleaseName } from './helm-names.ts'
import { manifestsOf } from './manifests.ts'
import { parseDocuments, type KubeObject, namesOf } from './objects.ts'
import { resolveAwaitedObjects, notReadyReason } from './readiness.ts'
import { conflictsIn, immutableFieldsIn, withoutSecretData } from './api-errors.ts'
import { bytesOf } from './volume-claims.ts'

const NAMES = { path: '/shop/db', name: 'db-1', namespace: 'shop-1' }
const mapWith = (data: string, values = {}) =>
  manifestsOf([['a.yaml', `{ apiVersion: v1, kind: ConfigMap, data: ${data} }`]], NAMES, values)

test('every path maps to a name and a namespace that are valid in Kubernetes and Helm', async t => {
  const word = fc.oneof(fc.stringMatching(/^[\w.-]{1,70}$/), fc.constant('kube'))
  const fits = (words: string[]): boolean => {
    const { name, namespace } = namesOf(`/${words.join('/')}`)
    return (
      /^[a-z][a-z0-9-]{1,51}[a-z0-9]$/.test(name) && /^(?!kube-)[a-z][a-z0-9-]{1,61}[a-z0-9]$/.test(namespace)
    )
  }
  await t.notThrowsAsync(fc.assert(fc.property(fc.array(word, { minLength: 1, maxLength: 4 }), fits)))
})

test('similar paths get distinct cluster names, and sibling paths share a namespace', t => {
  const all = ['/a/b-c/db', '/a-b/c/db', '/a/b/c/db', '/a/b_c/db'].map(path => namesOf(path))
  t.is(new Set(all.flatMap(({ name, namespace }) => [name, namespace])).size, 8)
  t.is(namesOf('/shop/db').namespace, namesOf('/shop/cache').namespace)
})

test('an input value is inserted into a manifest verbatim, whatever it contains', t => {
  for (const note of ['x\nkind: Secret', '"}, { a: b', '{name}', '{with.note}', '$&', { $with: 'note' }]) {
    t.deepEqual<unknown, unknown>(mapWith('{ a: { $with: note } }', { note })[0]?.data, { a: note })
    if (typeof note === 'string')
      t.deepEqual(mapWith('{ a: { $text: "{name}/{with.note}" } }', { note })[0]?.data, { a: `db-1/${note}` })
  }
})

test('an unset input is omitted from a manifest, and is an error in a $text', t => {
  t.like(mapWith('{ a: { $with: constructor }, b: "{name}" }'), [{ metadata: { name: 'db-1' } }])
  t.deepEqual(mapWith('{ a: { $with: constructor }, b: "{name}" }')[0]?.data, { b: '{name}' })
  t.throws(() => mapWith('{ a: { $text: "{with.size}" } }'), {
    message: /^a\.yaml: \{with\.size\} in a \$text/,
  })
})

test('YAML is parsed as Kubernetes parses it, and errors do not quote the input', t => {
  t.deepEqual(parseDocuments('---\n---\n[0644, 2024-01-02, 12:30, yes]', 'a'), [
    [420, '2024-01-02', '12:30', true],
  ])
  t.throws(() => parseDocuments('a: 1\nkey: "hush\n', 'a.yaml'), {
    message: /^a\.yaml:\d: invalid YAML: [a-z ]+$/,
  })
})

test('a plan lists changed fields without revealing Secret values or previous values', t => {
  const [before, after] = [
    { data: { a: 'old', b: 'x' }, status: 1 },
    { data: { a: 'new', c: ['y'] }, status: 2 },
  ]
  t.deepEqual(changedFields(before, after, true), [
    '.data.a = "new"',
    '.data.c[0] = "y"',
    '.data.b is removed',
  ])
  t.notRegex(changedFields(before, after, false).join(), /old|new|"y"/)
})

test('conflicts are parsed by manager and field, and only immutable-field errors cause a replace', t => {
  const two =
    'error: Apply failed with 3 conflicts: conflicts with "edit" using v1:\n- .data.a\n- .data.b\nconflicts with "hpa":\n- .spec.replicas\nPlease review: .x'
  t.deepEqual(conflictsIn(two), [
    { manager: 'edit', fields: ['.data.a', '.data.b'] },
    { manager: 'hpa', fields: ['.spec.replicas'] },
  ])
  const invalid = 'The Job "a" is invalid: \n* spec.selector: Invalid value: 1: field is immutable\n'
  t.deepEqual(immutableFieldsIn(invalid), ['spec.selector'])
  t.deepEqual(immutableFieldsIn(`${invalid}* spec.x: Required value\n`), [])
  t.deepEqual(immutableFieldsIn('connection refused'), [])
})

test('data quoted in an API server error about a Secret is redacted', t => {
  for (const words of [
    '(default/b; /v1, Kind=Secret): .stringData.a: expected string, got &value.valueUnstructured{Value:hush}',
    'cannot patch "b" with kind Secret: patch: Invalid value: "{\\"data\\":{\\"a\\":\\"hush\\"}}": bad',
  ])
    t.notRegex(withoutSecretData(words), /hush/)
})

test('a status from the previous operation does not make an object ready', t => {
  const object = (status: object, kind = 'Database', apiVersion = 'test.example/v1') =>
    ({
      apiVersion,
      kind,
      metadata: { name: 'a', generation: 2 },
      spec: { replicas: 2 },
      status,
    }) as KubeObject
  const ready = { type: 'Ready', status: 'True' }
  t.is(notReadyReason(object({ observedGeneration: 2, conditions: [ready] }), ['Ready']), undefined)
  for (const status of [
    { observedGeneration: 1, conditions: [ready] },
    { conditions: [{ ...ready, observedGeneration: 1 }] },
    {},
  ])
    t.truthy(notReadyReason(object(status), ['Ready']))
  const pods = { observedGeneration: 2, replicas: 2, updatedReplicas: 2, availableReplicas: 2 }
  t.is(notReadyReason(object(pods, 'Deployment', 'apps/v1'), []), undefined)
  for (const less of [{ replicas: 3 }, { updatedReplicas: 1 }, { availableReplicas: 1 }])
    t.truthy(notReadyReason(object({ ...pods, ...less }, 'Deployment', 'apps/v1'), []))
  t.throws(() => resolveAwaitedObjects([object({})], ['Databse#Ready'], 'a'), {
    message: /does not create that object/,
  })
})

const named = (kind: string, name: string): KubeObject => ({ apiVersion: 'v1', kind, metadata: { name } })

test('managed fields use the same notation as conflicts, and can be removed individually', t => {
  const port = { '.': {}, 'f:name': {} }
  const set = { 'f:ports': { 'k:{"port":80,"protocol":"TCP"}': port }, 'f:finalizers': { 'v:"a.b"': {} } }
  const paths = [
    '.ports[port=80,protocol="TCP"]',
    '.ports[port=80,protocol="TCP"].name',
    '.finalizers[="a.b"]',
  ]
  t.deepEqual(fieldPaths(set), paths)
  t.deepEqual(fieldPaths(withoutFields(set, new Set(paths.slice(1)))), paths.slice(0, 1))
})

test('volume sizes are compared by value', t => {
  t.deepEqual(['1Gi', '1024Mi', '1.5k', '1e3', '12'].map(bytesOf), [2 ** 30, 2 ** 30, 1_500, 1_000, 12])
})

test('{name}-CHART follows the fullname helper only if the chart does', t => {
  const files = [['Chart.yaml', Buffer.from('{ name: shop, dependencies: [{ name: redis }] }')]] as const
  const resolve = (pattern: string, release: string, secret: string): string | undefined =>
    withReleaseName({ outputs: { a: pattern } }, release, chartNamesIn(files, {}), [named('Secret', secret)])
      .outputs['a']
  t.is(resolve('Secret/{name}-redis#a', 'cache', 'cache-redis'), 'Secret/cache-redis#a')
  t.is(resolve('Secret/{name}-redis#a', 'my-redis', 'my-redis'), 'Secret/my-redis#a')
  t.is(resolve('Secret/{name}-redis-app#a', 'my-redis', 'my-redis'), 'Secret/my-redis-app#a')
  t.is(resolve('Secret/{name}-redis#a', 'my-redis', 'my-redis-redis'), 'Secret/my-redis-redis#a')
  t.is(resolve('Secret/{name}-app#a', 'my-app', 'my-app'), 'Secret/my-app-app#a')
})

test('only an added object may match under another name, and only within its kind', t => {
  const [planned, job, claim] = [named('Job', 'a-1'), named('Job', 'a-2'), named('Claim', 'a-2')]
  t.deepEqual(matchRenamed([planned], [planned], [job]).unmatched, [])
  t.deepEqual(matchRenamed([planned], [], [job]).unmatched, [planned, job])
  t.deepEqual(matchRenamed([planned], [planned], [job, claim]).unmatched, [claim])
})
