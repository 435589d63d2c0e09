import { randomUUID } from 'node:crypto'
import type { EngineOptions } from '../../../actors/domain/engine-plan.ts'
import type { KubernetesApi } from '../../../simulations/kit/kubernetes-api.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import type { TeardownContext } from '../../../simulations/kit/teardown-context.test.kit.ts'
import { PASSWORD, worldOf } from '../modules.test.kit.ts'
import type { KubeObject } from './objects.ts'

const FREE = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true }
const SIZE = {
  type: 'string',
  default: 'small',
  'x-kubernetes-validations': [{ rule: 'self == oldSelf', message: 'is immutable' }],
}

export function definitionOf(kind: string, spec: object = FREE) {
  const plural = `${kind.toLowerCase()}s`
  const schema = { openAPIV3Schema: { type: 'object', properties: { spec, status: FREE } } }
  const versions = [{ name: 'v1', served: true, storage: true, schema, subresources: { status: {} } }]
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.test.example` },
    spec: { group: 'test.example', scope: 'Namespaced', names: { kind, plural }, versions },
  }
}

/** CRDs for a Database, whose size is immutable, and a Part, which simulates a Crossplane managed resource. */
export const DEFINITIONS = [
  definitionOf('Database', { ...FREE, properties: { size: SIZE } }),
  definitionOf('Part'),
]

/**
 * Creates a namespace and starts an operator for its Databases. This is the cluster version of the fixture in
 * `modules.test.kit.ts`. The operator leaks the password in a condition, and marks a Database ready only after `log`
 * shows that the apply waits for it.
 */
export async function startOperator(t: TeardownContext, api: KubernetesApi, log: () => string) {
  const namespace = `test-${randomUUID()}`
  await api.call('POST', '/api/v1/namespaces', { metadata: { name: namespace } })
  const [core, own] = [`/api/v1/namespaces/${namespace}`, `/apis/test.example/v1/namespaces/${namespace}`]
  const effects: string[] = []
  const switches = new Set<string>()
  const reconcile = async ({ metadata, spec, status }: KubeObject): Promise<void> => {
    const { name, generation: observedGeneration, finalizers = [] } = metadata
    const at = `${own}/databases/${name}`
    const isKnown = finalizers.includes('test.example/data')
    if (metadata.deletionTimestamp !== undefined) {
      if (!isKnown || switches.has('hold')) return
      await api.call('DELETE', `${core}/secrets/${name}-app`)
      effects.push('destroyed')
      return void (await api.call('PATCH', at, { metadata: { finalizers: null } }))
    }
    if (!isKnown) {
      effects.push('made')
      await api.call('PATCH', at, { metadata: { finalizers: ['test.example/data'] } })
      await api.call('POST', `${core}/secrets`, {
        metadata: { name: `${name}-app` },
        stringData: { password: PASSWORD },
      })
    }
    const isFailing = switches.has('fail')
    const isReady = !isFailing && !switches.has('hold') && log().includes('password is')
    const message = `${isFailing ? 'no room in eu-1, ' : ''}password is ${PASSWORD}`
    const conditions = [
      { type: 'Synced', status: 'True' },
      { type: 'Ready', status: isReady ? 'True' : 'False', message },
      { type: 'Stalled', status: isFailing ? 'True' : 'False', message },
    ].map(one => ({ ...one, observedGeneration }))
    // Like Crossplane, the operator reports the generation only in its conditions.
    const next = { conditions, host: `${spec?.['size']}.db.example` }
    const isNew =
      status?.conditions?.[0]?.observedGeneration !== observedGeneration ||
      conditions.some((one, index) => one.status !== status?.conditions?.[index]?.status)
    if (isNew) await api.call('PATCH', `${at}/status`, { status: next })
  }
  const operating = pollUntil(
    'the test has ended',
    async () => {
      const list = await api.call<{ items: KubeObject[] }>('GET', `${own}/databases`)
      for (const one of list?.items ?? []) await reconcile(one)
      return switches.has('ended')
    },
    { timeoutMs: 30 * 60_000 },
  )
  t.teardown(async () => void (await (switches.add('ended'), operating)))
  return {
    ...worldOf(t),
    namespace,
    core,
    own,
    effects: (): readonly string[] => effects,
    set: (name: string): void => void switches.add(name),
    unset: (name: string): void => void switches.delete(name),
    options: (): EngineOptions => ({
      namespace,
      ready: ['Database#Ready'],
      outputs: { host: 'Database/{name}#/status/host', password: 'Secret/{name}-app#password' },
    }),
  }
}
