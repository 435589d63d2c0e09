// A real API server with its Deployment controller, a central, an agent and kube-sync. Only the kubelet is imitated.
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { isDeepStrictEqual, promisify } from 'node:util'
import { CrashCluster, manifest } from '../../simulations/crash/crash-cluster.ts'
import type { KubernetesApi } from '../../simulations/kit/kubernetes-api.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { spawnKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'
import type { TeardownContext } from '../../simulations/kit/teardown-context.test.kit.ts'
import type { KubeObject } from '../engines/kubernetes/objects.ts'

const CHART = fileURLToPath(new URL('../../../docs/install/helm/konorkestra', import.meta.url))

export const CONTROLLERS = ['deployment', 'replicaset', 'serviceaccount']
export const LONG_POLL_OPTIONS = { timeoutMs: 120_000, intervalMs: 1_000 }

export const configMapOf = (object: unknown): string =>
  /"configMapRef":\{"name":"([^"]+)/.exec(JSON.stringify(Object(object).spec))?.[1] ?? ''

export function deployment(name: string, spec: object = {}) {
  const envFrom = [{ configMapRef: { name: 'config' } }, { secretRef: { name: 'secrets' } }]
  const labels = { app: name }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'app', image: 'app', envFrom }] } }
  const own = { replicas: 1, selector: { matchLabels: labels }, template, ...spec }
  return { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name }, spec: own }
}

/** Installs or upgrades the chart in `namespace`, with the admission policy. Its pod never starts. */
export async function installPolicy(
  { kubeconfig }: KubernetesApi,
  namespace: string,
  originals: readonly object[] = [{ configMap: 'config', secret: 'secrets' }],
): Promise<void> {
  const bindings = originals.map(one => ({ group: 'shop', namespace, ...one }))
  await promisify(execFile)('helm', [
    ...`upgrade --install konor --namespace ${namespace} --disable-openapi-validation`.split(' '),
    CHART,
    `--kubeconfig=${kubeconfig}`,
    '--set=central.enabled=false,sync.tokenSecret=token,sync.admission=true',
    '--set=sync.url=http://central.invalid:7600,sync.keySecret=key',
    `--set-json=sync.bindings=${JSON.stringify(bindings)}`,
  ])
}

/** Binds the group `shop` to the ConfigMap `config` and the Secret `secrets` in a new namespace. */
export async function bindNamespace(
  t: TeardownContext,
  kube: KubernetesApi,
  namespace: string,
  policy: { readonly uses: string; readonly with?: object } = { uses: 'eventual' },
  binding: object = {},
) {
  const call = (method: string, path: string, body?: object) =>
    kube.call<KubeObject & { items: KubeObject[] }>(
      method,
      `${path.startsWith('deployments') ? '/apis/apps/v1' : '/api/v1'}/namespaces/${namespace}/${path}`,
      body,
    )
  const list = async (plural: string) => (await call('GET', plural))?.items ?? []
  const modeOf = async (object: unknown) =>
    (await call('GET', `configmaps/${configMapOf(object)}`))?.data?.['MODE']
  await kube.call('POST', '/api/v1/namespaces', { metadata: { name: namespace } })
  await call('POST', 'configmaps', { metadata: { name: 'config' }, data: { MODE: 'first' } })
  await call('POST', 'secrets', { metadata: { name: 'secrets' }, stringData: { OTHER: 'kept' } })

  /** The container status of the pods with each `MODE`. The default is a ready container. */
  const statuses = new Map<string | undefined, object>()
  const missingKeyOf = async ({ spec }: KubeObject) => {
    const { name, key, optional } = Object(spec).containers[0].env?.[0]?.valueFrom?.configMapKeyRef ?? {}
    const source =
      name === undefined || optional === true ? undefined : await call('GET', `configmaps/${name}`)
    if (source === undefined || key in (source.data ?? {})) return {}
    const waiting = { reason: 'CreateContainerConfigError', message: `couldn't find key ${key}` }
    return { ready: false, state: { waiting } }
  }
  let isOver = false
  /** The last status of each pod, by UID. Like a kubelet, this writes only changes. */
  const reported = new Map<string | undefined, object>()
  const reportPods = async (): Promise<boolean> => {
    for (const pod of await list('pods')) {
      const running = { name: 'app', ready: true, restartCount: 0, state: { running: {} } }
      const container = { ...running, ...statuses.get(await modeOf(pod)), ...(await missingKeyOf(pod)) }
      const conditions = [
        {
          type: 'Ready',
          status: container.ready ? 'True' : 'False',
          lastTransitionTime: Object(pod.metadata).creationTimestamp,
        },
      ]
      const status = { phase: 'Running', conditions, containerStatuses: [container] }
      const isReported = isDeepStrictEqual(reported.get(pod.metadata.uid), status)
      if (!isReported) await call('PATCH', `pods/${pod.metadata.name}/status`, { status })
      reported.set(pod.metadata.uid, structuredClone(status))
    }
    return isOver
  }
  const kubelet = pollUntil('the test ends', reportPods, { timeoutMs: 900_000, intervalMs: 500 })
  t.teardown(async () => {
    isOver = true
    await kubelet
  })

  const cluster = await CrashCluster.start(t, {
    groups: [{ name: 'shop', ...policy }],
    nodes: 1,
    processesPerNode: 0,
  })
  const set = (...args: string[]) =>
    cluster.konor('config', 'set', '/shop', ...args, '--wait', '--timeout=5m')
  const file = join(cluster.directory, 'input.yaml')
  writeFileSync(file, manifest('ConfigSet', { path: '/shop' }, { entries: { MODE: 'first' } }))
  const applied = await cluster.konor('apply', '-f', file, '--urgent', '--message=import', '--wait')
  if (applied.code !== 0) throw new Error(applied.stderr)
  writeFileSync(
    file,
    JSON.stringify([{ group: 'shop', namespace, configMap: 'config', secret: 'secrets', ...binding }]),
  )
  const env = { KUBECONFIG: kube.kubeconfig, KONOR_SOCKET: cluster.socketOf('n1') }
  const start = (more: Readonly<Record<string, string>> = {}) =>
    spawnKonor(t, ['kube-sync', '--bindings', file], { env: { ...env, ...more } })
  const untilPods = (modes: string) =>
    pollUntil(
      `the pods run ${modes}`,
      async () => (await Promise.all((await list('pods')).map(modeOf))).map(String).sort().join() === modes,
      LONG_POLL_OPTIONS,
    )
  return { cluster, call, list, modeOf, statuses, set, start, untilPods }
}
