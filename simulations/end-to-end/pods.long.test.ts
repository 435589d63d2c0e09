// Tests the images, the Helm chart and the examples on a node with a real kubelet.

import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import test from 'ava'
import { parseDocument } from 'yaml'
import type { GroupView, JobView } from '../../runtime/core/contract/views.ts'
import { busyboxImage } from '../kit/container-images.test.kit.ts'
import {
  type KubernetesNode,
  missingForKubernetesNode,
  startKubernetesNode,
} from '../kit/kubernetes-node.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { tempDir } from '../kit/temp-dir.test.kit.ts'
import { testWithout } from '../kit/test-with.test.kit.ts'

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
const CHART = join(ROOT, 'docs/install/helm/konorkestra')
const EXAMPLES = join(ROOT, 'docs/examples/kubernetes')
const TEST_TIMEOUT_MS = 20 * 60_000
const WAIT = '--timeout=5m'

const missing = missingForKubernetesNode()
const withPods = missing === undefined ? test.serial : testWithout(missing)
const teardowns: (() => void | Promise<void>)[] = []
let node: KubernetesNode

test.before(async t => {
  if (missing !== undefined) return
  t.timeout(TEST_TIMEOUT_MS)
  const context = { teardown: (one: () => void | Promise<void>) => void teardowns.unshift(one) }
  const folder = tempDir(context)
  const build = ['.ci/package/main.mjs', 'image', '--out', join(folder, 'dist')]
  await promisify(execFile)(process.execPath, build, { cwd: ROOT })
  node = await startKubernetesNode(context)
  const base = busyboxImage(folder, 'debian:stable-slim', { libraries: true })
  await node.shell(`for image in ${base} ${folder}/dist/*.image.tar; do ctr images import "$image"; done`)
})
test.after.always(async () => {
  for (const one of teardowns) await one()
})

/** Installs the chart in a namespace of its own and declares the group `shop`, as the guide does. */
async function installIn(t: { teardown(one: () => Promise<void>): void }, namespace: string) {
  const commands = `kubectl() { command kubectl --namespace ${namespace} "$@"; }
    helm() { command helm --namespace ${namespace} "$@"; }
    konor() { kubectl exec -i konor-0 -- konor "$@"; }\n`
  const shell = (line: string, input?: string) => node.shell(commands + line, input)
  const json = async <Answer>(line: string) => JSON.parse(await shell(`${line} -o json`)) as Answer
  const until = (line: string) =>
    pollUntil(`\`${line}\` succeeds`, () => shell(`${line} || { sleep 2; false; }`), { timeoutMs: 300_000 })
  const putToken = async (flags = '') => {
    const created = await json<{ token: string; expiresAt: string }>(
      `konor token create shop --ephemeral ${flags}`,
    )
    const secret =
      'kubectl create secret generic shop-token --from-literal=token="$(cat)" --dry-run=client -o yaml'
    await shell(`${secret} | kubectl apply -f -`, created.token)
    return created
  }
  t.teardown(async () => void (await shell('kubectl delete deployment,daemonset,statefulset --all')))
  await shell(`helm install konor ${CHART} --create-namespace --wait ${WAIT}
    konor apply --wait -f - < ${EXAMPLES}/shop.konor.yaml`)
  await putToken()
  return { shell, json, until, putToken }
}

/** `run.yaml` with three pods. Each records its values in a volume, and fails its liveness probe on `hang`. */
function shopWithProbe(): string {
  const script = 'echo "$GREETING" >> seen; rm -f ok; [ "$GREETING" = hang ] || touch ok; exec sleep inf'
  const probe = {
    exec: { command: ['test', '-e', 'ok'] },
    initialDelaySeconds: 8,
    periodSeconds: 2,
    timeoutSeconds: 10,
  }
  const deployment = parseDocument(readFileSync(join(EXAMPLES, 'run.yaml'), 'utf8'))
  const shop = ['spec', 'template', 'spec', 'containers', 0]
  deployment.setIn(['spec', 'replicas'], 3)
  deployment.setIn([...shop, 'workingDir'], '/tmp')
  deployment.setIn([...shop, 'args'], ['sh', '-c', script])
  deployment.setIn([...shop, 'livenessProbe'], probe)
  return deployment.toString()
}

const CAREFUL = `apiVersion: konorkestra/v1
kind: Policy
metadata: { name: careful }
spec: { uses: gradual, with: { waves: [1, 100%], bake: 40s, progressTimeout: 100s } }
---
apiVersion: konorkestra/v1
kind: Group
metadata: { name: shop }
spec: { sets: [/shop], policy: careful }
`

withPods('a value that fails a liveness probe reaches one of three pods, and the rollout stops', async t => {
  t.timeout(TEST_TIMEOUT_MS)
  const { shell, json, until } = await installIn(t, 'probe')
  await shell('konor apply --wait -f -', CAREFUL)
  await shell(`kubectl apply -f -; kubectl rollout status deployment/shop-run ${WAIT}`, shopWithProbe())
  const podsWith = (value: string) =>
    `grep -lx ${value} /var/lib/kubelet/pods/*/volumes/kubernetes.io~empty-dir/*/seen | wc -l`
  await until(`[ $(${podsWith('hello')}) = 3 ]`)

  const before = await json<GroupView>('konor describe group shop')
  const { id } = await json<JobView>('konor config set /shop greeting=hang')
  const outcome = await pollUntil(
    'the job ends or pauses',
    async () => {
      const job = await json<JobView>(`sleep 3; konor job show ${id}`)
      return (job.finishedAt !== undefined || job.needsPerson === true) && job
    },
    { timeoutMs: 600_000 },
  )
  const group = await json<GroupView>('konor describe group shop')
  t.log(outcome.state, outcome.reason ?? '', group.state, group.reason ?? '')
  t.is(Number(await shell(podsWith('hang'))), 1)
  t.not(outcome.state, 'succeeded')
  t.true(group.state === 'paused' || group.wentBack !== undefined, JSON.stringify(group))
  // A rollback is a new revision with the earlier content.
  t.truthy(before.committed)
  t.is(group.committed?.digest, before.committed?.digest)
  t.regex(await shell('kubectl get events'), /failed liveness probe, will be restarted/)
})

withPods("the guide's backup procedure restores central after the loss of its volume", async t => {
  t.timeout(TEST_TIMEOUT_MS)
  const { shell, until } = await installIn(t, 'restore')
  const untilStarts = (count: number, value: string) =>
    until(`[ $(kubectl logs -l app=shop-run -c shop --tail=50 | grep -cx ${value}) = ${count} ]`)
  await shell(`kubectl apply -f ${EXAMPLES}/run.yaml; kubectl rollout status deployment/shop-run ${WAIT}`)
  await shell(`konor config set /vault password=correct-horse --seal
    kubectl exec konor-0 -- konor backup - > konor.backup
    konor config set /shop greeting=after-backup --wait
    kubectl scale deployment/shop-run --replicas=3`)
  await untilStarts(3, 'after-backup')

  await shell(`helm uninstall konor --wait; kubectl delete pvc data-konor-0
    helm install konor ${CHART} --wait ${WAIT}`)
  await shell(`kubectl exec -i konor-0 -- konor restore - --data /data/restored --take-over < konor.backup
    helm upgrade konor ${CHART} --reuse-values --set central.dataDir=/data/restored --wait ${WAIT}`)
  // The two pods in the backup have already started with this value once.
  await untilStarts(5, 'hello')
  t.is(await shell('konor config get /vault/password --reveal'), 'correct-horse\n')
  await shell('konor config set /shop greeting=after-restore --wait')
  await untilStarts(3, 'after-restore')
  await shell(
    `kubectl rollout restart deployment/shop-run; kubectl rollout status deployment/shop-run ${WAIT}`,
  )

  const withoutDataDir = shell(`helm upgrade konor ${CHART} --set central.podAnnotations.a=b`)
  await t.throwsAsync(withoutDataDir, { message: /set central\.dataDir=\/data\/restored/ })
})

withPods('a DaemonSet agent with an expired token exits, and joins with the next token', async t => {
  t.timeout(TEST_TIMEOUT_MS)
  const { shell, until, putToken } = await installIn(t, 'expiry')
  const replaceAgent = () => shell('kubectl delete pod -l app.kubernetes.io/component=agent')
  const agentLog = 'kubectl logs daemonset/konor-agent -c agent'
  const untilJoined = () => until(`${agentLog} | grep 'central welcomed this node'`)
  await shell(
    `helm upgrade konor ${CHART} --set agents.enabled=true,agents.tokenSecret=shop-token --wait ${WAIT}`,
  )
  await untilJoined()
  const { expiresAt } = await putToken('--expires 60s')
  await replaceAgent()
  await untilJoined()
  await until('konor get alerts | grep expiring-token')
  await pollUntil('the token has expired', () => Date.now() > Date.parse(expiresAt), { timeoutMs: 120_000 })

  await replaceAgent()
  await until(`${agentLog} --previous | grep 'KONOR_AGENT_BAD_TOKEN.*expired'`)
  t.notRegex(await shell('konor get nodes'), /node-1/)
  await putToken()
  await untilJoined()
  await shell(`kubectl rollout status daemonset/konor-agent ${WAIT}`)
  t.regex(await shell('konor get nodes'), /node-1/)
})
