import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import type { KubeObject } from '../../../agent/engines/kubernetes/objects.ts'
import {
  type KubernetesApi,
  missingForKubernetes,
  startKubernetes,
} from '../../kit/kubernetes-api.test.kit.ts'
import { pollUntil } from '../../kit/poll-until.test.kit.ts'
import { readBytes, residentBytes } from '../../kit/resources.test.kit.ts'
import { spawnKonor } from '../../kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import type { Bench } from '../bench.ts'
import type { Figure } from '../figure.ts'
import { PLAIN_NODE, restartAgentProgram } from '../programs/agent.ts'
import { applyManifests, createToken, groupManifests, startCentralProgram } from '../programs/central.ts'

const GROUP = 'shop'
const UNRELATED_PODS = { crowded: 2_000, quiet: 0 }
const OLD_COPIES = { held: 'config-konor-0000000001', unused: 'config-konor-0000000002' }
const POLL = { timeoutMs: 120_000, intervalMs: 500 }
/** Covers two rounds of pruning. */
const MEASURED_MS = 60_000

export const kubeSyncBench: Bench = {
  name: 'kube-sync',
  about: 'traffic and memory of an idle kube-sync beside 2,000 unrelated pods',
  isOnlyByName: true,
  async run(context) {
    const missing = missingForKubernetes()
    if (missing !== undefined) throw new Error(missing)
    const kube = await startKubernetes(context, [], ['deployment', 'replicaset'])
    const { http } = await startCentralProgram(context)
    await applyManifests(http, groupManifests(GROUP, '/bench/shop', { uses: 'eventual', with: {} }))
    const token = await createToken(http, GROUP, 2)
    for (const [namespace, pods] of Object.entries(UNRELATED_PODS)) await fillNamespace(kube, namespace, pods)
    const [crowded, quiet] = await Promise.all(
      Object.keys(UNRELATED_PODS).map(async namespace => {
        const { program, socketPath } = restartAgentProgram(context, namespace, tempDir(context), [
          '--token',
          token,
        ])
        await program.waitUntil('the agent has started', () => program.stdout.includes(socketPath))
        const file = join(tempDir(context), 'bindings.json')
        writeFileSync(file, JSON.stringify([{ group: GROUP, namespace, configMap: 'config' }]))
        const env = { ...PLAIN_NODE, KUBECONFIG: kube.kubeconfig }
        const sync = spawnKonor(context, ['kube-sync', '--bindings', file, '--socket', socketPath], { env })
        await sync.waitForOutput(/applied revision/, POLL)
        const read = (name: string) => kube.call('GET', `/api/v1/namespaces/${namespace}/configmaps/${name}`)
        await pollUntil('the unused copy is gone', async () => !(await read(OLD_COPIES.unused)), POLL)
        const before = await readBytes(sync.pid)
        await setTimeout(MEASURED_MS)
        if (!(await read(OLD_COPIES.held))) throw new Error('kube-sync deleted a copy that a pod uses')
        return {
          kB: ((await readBytes(sync.pid)) - before) / 1e3,
          MB: Number(await residentBytes(sync.pid)) / 1e6,
        }
      }),
    )
    const figure = (name: string, unit: 'kB' | 'MB'): Figure => ({
      name,
      unit,
      ours: { value: Number(crowded?.[unit]) },
      beside: { name: 'without unrelated pods', value: Number(quiet?.[unit]) },
      goals: [{ of: 'ratio', atMost: 1.2 }],
    })
    return [
      figure('idle kube-sync: bytes read a minute', 'kB'),
      figure('idle kube-sync: resident memory', 'MB'),
    ]
  },
}

/** Creates a bound Deployment with three ready pods, two old copies, and unrelated pods of about 6 kB each. */
async function fillNamespace(kube: KubernetesApi, namespace: string, unrelated: number): Promise<void> {
  const root = `/api/v1/namespaces/${namespace}`
  const create = (plural: string, metadata: object, fields?: object) =>
    kube.call('POST', `${root}/${plural}`, { metadata, ...fields })
  const using = (name: string) => ({
    spec: { containers: [{ name: 'app', image: 'app', envFrom: [{ configMapRef: { name } }] }] },
  })
  await kube.call('POST', '/api/v1/namespaces', { metadata: { name: namespace } })
  await create('serviceaccounts', { name: 'default' })
  await create('configmaps', { name: 'config' }, { data: { key: 'first' } })
  for (const name of Object.values(OLD_COPIES))
    await create('configmaps', {
      name,
      labels: { 'app.kubernetes.io/managed-by': 'konor-kube-sync' },
      annotations: { 'konorkestra/binding': 'config' },
    })
  const labels = { app: 'web' }
  await kube.call('POST', `/apis/apps/v1/namespaces/${namespace}/deployments`, {
    metadata: { name: 'web' },
    spec: {
      replicas: 3,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, ...using('config') },
    },
  })
  const pods = async () => (await kube.call<{ items: KubeObject[] }>('GET', `${root}/pods`))?.items ?? []
  await pollUntil('the pods exist', async () => (await pods()).length === 3, POLL)
  const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] }
  for (const { metadata } of await pods())
    await kube.call('PATCH', `${root}/pods/${metadata.name}/status`, { status })
  // This name puts the pod on the last page.
  await create('pods', { name: 'z-debug' }, using(OLD_COPIES.held))
  const annotations = { padding: 'x'.repeat(4_000) }
  for (let index = 0; index < unrelated; index++)
    await create('pods', { name: `other-${index}`, annotations }, using('other'))
}
