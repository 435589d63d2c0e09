import test from 'ava'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import { emptySnapshot } from '../sdk/snapshot.ts'
import { refusal, type Source } from './copies.ts'
import { recordsAmong } from './key-history.ts'
import type { KubeApi } from './kube-api.ts'
import { NamespaceApi } from './namespace-api.ts'
import { StoredCopies } from './stored-copies.ts'
import type { FormerKey } from '../../runtime/network/links/former-keys.ts'

type Data = Record<string, string>

const BINDING = { group: 'shop', namespace: 'shop', configMap: 'config', secret: 'secrets' }
const [MAP, SECRET] = [{ name: 'config' }, { name: 'secrets' }]
const BOTH = { envFrom: [{ configMapRef: MAP }, { secretRef: SECRET }] }
const VOLUMES = [
  { name: 'map', configMap: MAP },
  { name: 'items', configMap: { ...MAP, items: [{ key: 'A', path: 'dir/a' }] } },
  { name: 'both', projected: { sources: [{ configMap: MAP }, { secret: SECRET }] } },
]
const mount = (name: string, subPath = '') => ({ volumeMounts: [{ name, mountPath: '/etc/x', subPath }] })
const keyRef = (optional: boolean) => ({
  env: [{ name: 'X', valueFrom: { configMapKeyRef: { ...MAP, key: 'A', optional } } }],
})

/** Stores objects in memory. Each `apply` runs in a new instance, as after a restart. */
function namespaceWith(data: Data, container: object = BOTH, labels: Data = {}) {
  const object = (name: string, fields: object): Source => ({
    apiVersion: 'v1',
    kind: 'Deployment',
    metadata: { name, namespace: 'shop', labels },
    ...fields,
  })
  const objects = new Map([
    ['config', object('config', { data })],
    ['secrets', object('secrets', { data: { PW: 'revoked' } })],
  ])
  const api: KubeApi = async (method, path, body) => {
    const name = /(?:s\/|name%3D)([\w-]+)(?:&.*)?$/.exec(path)?.[1]
    if (method === 'DELETE') objects.delete(name ?? '')
    if (path.includes('?'))
      return object('', {
        items: [...objects.values()].filter(one => (name ?? one.metadata.name) === one.metadata.name),
      })
    if (method !== 'POST') return objects.get(name ?? '')
    const { metadata } = body as Source
    if (metadata.labels?.['squad'] !== labels['squad']) throw refusal('the label squad is required')
    const created = { ...(body as Source), metadata: { ...metadata, uid: metadata.name } }
    objects.set(metadata.name, created)
    return created
  }
  const spec = { containers: [{ name: 'app', ...container }], volumes: VOLUMES }
  const workloads = [object('web', { spec: { template: { spec } } })]
  const ports = { api, clock: new VirtualClock(), print: () => undefined }
  const apply = async (
    values: Data,
    sealed: string[] = [],
    isCommitted = true,
    formerKeys: FormerKey[] = [],
  ) => {
    const stored = new StoredCopies(BINDING, new NamespaceApi('shop', api), ports)
    const snapshot = { ...emptySnapshot('shop'), revision: 2, values, sealed }
    const { copies, warnings } = await stored.copiesOf(
      snapshot,
      await stored.list(),
      workloads,
      isCommitted ? 2 : 1,
      formerKeys,
    )
    return {
      ...copies[0],
      secret: copies[1]?.content.data,
      data: copies[0]?.content.data,
      warnings: warnings.join('; '),
    }
  }
  return { objects, apply, deploy: (next: Data) => objects.set('config', object('config', { data: next })) }
}

test("a chart's key passes through until a committed revision has had it", async t => {
  const { apply, deploy, objects } = namespaceWith({ A: '1' })
  await apply({ A: '1' })
  deploy({ A: '1', B: 'chart', C: 'chart' })
  t.like(await apply({ A: '1' }), { equalsOriginal: true, warnings: '' })
  await apply({ A: '1', B: 'rolled back' }, [], false)
  t.deepEqual((await apply({ A: '2' })).data, { A: '2', B: 'chart', C: 'chart' })
  await apply({ A: '2', B: 'group' })
  t.regex((await apply({ A: '2' })).warnings, /no longer has B, so pods do not get/)
  objects.delete('config')
  t.deepEqual((await apply({ A: '2' })).data, { A: '2', C: 'chart' })
  t.is(recordsAmong([...objects.values()]).length, 1)
})

test("only an undo to before the first removal restores an original's value", async t => {
  const { apply } = namespaceWith({ A: 'chart' })
  const after = async (undoneTo?: number) => {
    const undone =
      undoneTo === undefined
        ? []
        : ['A', 'PW'].map(key => ({ key, wasSealed: key === 'PW', revision: 2, undoneTo }))
    const { data, secret } = await apply({}, [], true, undone)
    return { ...data, ...secret }
  }
  await apply({ A: 'group', PW: 'new' }, ['PW'])
  t.deepEqual(await after(), {})
  t.deepEqual(await after(2), {})
  t.deepEqual(await after(1), { A: 'chart', PW: 'revoked' })
  t.deepEqual(await after(), { A: 'chart', PW: 'revoked' })
})

test('a key that was set and removed while kube-sync was down stays removed', async t => {
  const { apply } = namespaceWith({ A: 'chart' })
  await apply({})
  await apply(
    {},
    [],
    true,
    ['A', 'PW'].map(key => ({ key, wasSealed: key === 'PW', revision: 2 })),
  )
  const { data, secret } = await apply({})
  t.deepEqual({ ...data, ...secret }, {})
})

test('an installation without a key history keeps its copy, and receives later keys', async t => {
  const { apply, deploy, objects } = namespaceWith({ A: '1', B: '1' })
  await apply({ A: '1', B: '1' })
  for (const { metadata } of recordsAmong([...objects.values()])) objects.delete(metadata.name)
  t.deepEqual((await apply({ A: '1' })).data, { A: '1' })
  deploy({ A: '1', B: '1', C: '1' })
  t.deepEqual((await apply({ A: '1' })).data, { A: '1', C: '1' })
})

test('a key is sealed, unsealed or removed only if no container loses it by accident', async t => {
  const cases: readonly (readonly [container: object, refused: string])[] = [
    [BOTH, ''],
    [mount('both'), ''],
    [{ envFrom: [{ configMapRef: MAP }] }, 'sealing'],
    [{ envFrom: [{ configMapRef: MAP }], env: [{ name: 'A', value: 'own' }] }, ''],
    [{ envFrom: [{ secretRef: SECRET }] }, 'unsealing'],
    [{ envFrom: [{ configMapRef: MAP, prefix: 'P_' }, { secretRef: SECRET }] }, 'sealing unsealing'],
    [{ ...BOTH, ...mount('map') }, 'sealing'],
    [keyRef(true), 'sealing'],
    [keyRef(false), 'sealing removing'],
    [mount('items', 'dir'), 'sealing removing'],
    [mount('both', 'A'), 'removing'],
    [mount('map', 'B'), ''],
  ]
  for (const [container, expected] of cases) {
    const refused: string[] = []
    for (const [before, values, after] of [
      [[], { A: '1' }, ['A']],
      [['A'], { A: '1' }, []],
      [[], {}, []],
    ] as const) {
      const { apply } = namespaceWith({}, container)
      await apply({ A: '1' }, [...before])
      await apply(values, [...after], false).catch(({ message }: Error) =>
        refused.push(message.replace(/ A .*/, '')),
      )
      // The rollback is never refused.
      await apply({ A: '1' }, [...before])
    }
    t.is(refused.join(' '), expected, JSON.stringify(container))
  }
})

test("a changed key without a reader, and a chart's overridden change, are named", async t => {
  const { apply, deploy } = namespaceWith({ A: '1', B: '1' }, keyRef(false))
  t.is((await apply({ A: '2', B: '1' })).warnings, '')
  t.is((await apply({ A: '2', B: '2' })).warnings, 'no pod receives B from the ConfigMap shop/config')
  deploy({ A: '3', B: '1' })
  t.regex((await apply({ A: '2', B: '1' })).warnings, /^the group overrides the new value of A in/)
  await apply({ A: '3', B: '1' })
  t.is((await apply({ A: '4', B: '1' })).warnings, '')
})

test('new objects get only descriptive and required labels', async t => {
  const labels = { team: 'a', squad: 'b', 'load-me': '1', 'app.kubernetes.io/instance': 'shop' }
  const { apply, objects } = namespaceWith({}, BOTH, labels)
  await apply({})
  t.deepEqual([...objects.values()].at(-1)?.metadata.labels, {
    team: 'a',
    squad: 'b',
    'app.kubernetes.io/managed-by': 'konor-kube-sync',
  })
})
