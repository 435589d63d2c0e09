// Tests the images, the Helm chart and the examples on a node with a real kubelet.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import test, { type ExecutionContext } from 'ava'
import { parseDocument } from 'yaml'
import { deployment as deploymentOf } from '../../agent/kube-sync/bound-cluster.test.kit.ts'
import type { GroupView, JobView } from '../../runtime/core/contract/views.ts'
import { busyboxImage } from '../kit/container-images.test.kit.ts'
import {
  type KubernetesNode,
  missingForKubernetesNode,
  startKubernetesNode,
} from '../kit/kubernetes-node.test.kit.ts'
import { PACKAGES_FOLDER, missingPackages } from '../kit/packages.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { tempDir } from '../kit/temp-dir.test.kit.ts'
import { testWithout } from '../kit/test-with.test.kit.ts'
import { FOLLOWING_VALUES, SHORT_WAITS } from './pods-values.test.kit.ts'

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
const CHART = join(ROOT, 'docs/install/helm/konorkestra')
const EXAMPLES = join(ROOT, 'docs/examples/kubernetes')
const TEST_TIMEOUT_MS = 20 * 60_000
const WAIT = '--timeout=5m'

const missing = missingForKubernetesNode() ?? missingPackages
const withPods = missing === undefined ? test.serial : testWithout(missing)
const teardowns: (() => void | Promise<void>)[] = []
let node: KubernetesNode

test.before(async t => {
  if (missing !== undefined) return
  t.timeout(TEST_TIMEOUT_MS)
  const context = { teardown: (one: () => void | Promise<void>) => void teardowns.unshift(one) }
  const folder = tempDir(context)
  node = await startKubernetesNode(context)
  const base = busyboxImage(folder, 'debian:stable-slim')
  await node.shell(`for image in ${base} ${PACKAGES_FOLDER}/*.image.tar; do ctr images import "$image"; done`)
})
test.after.always(async () => {
  for (const one of teardowns) await one()
})

/** Runs `kubectl`, `helm` and central's `konor` in one namespace. */
function commandsIn(namespace: string) {
  const commands = `kubectl() { command kubectl --namespace ${namespace} "$@"; }
    helm() { command helm --namespace ${namespace} "$@"; }
    konor() { kubectl exec -i konor-0 -- konor "$@"; }\n`
  const shell = (line: string, input?: string) => node.shell(commands + line, input)
  const json = async <Answer>(line: string) => JSON.parse(await shell(`${line} -o json`)) as Answer
  const until = (line: string) =>
    pollUntil(`\`${line}\` succeeds`, () => shell(`${line} || { sleep 2; false; }`), { timeoutMs: 300_000 })
  return { shell, json, until }
}

/** Installs the chart in a namespace of its own and declares the group `shop`, as the guide does. */
async function installIn(t: { teardown(one: () => Promise<void>): void }, namespace: string) {
  const { shell, json, until } = commandsIn(namespace)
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

/** `run.yaml` with a liveness probe that kills the container before the apply timeout. */
function shopWithLivenessProbe(): string {
  const deployment = parseDocument(readFileSync(join(EXAMPLES, 'run.yaml'), 'utf8'))
  const shop = ['spec', 'template', 'spec', 'containers', 0]
  const exec = deployment.getIn([...shop, 'readinessProbe', 'exec'])
  deployment.setIn([...shop, 'livenessProbe'], { exec, periodSeconds: 3, failureThreshold: 5 })
  return deployment.toString()
}

withPods("the guide's example restarts one pod at a time, and stops a bad value at one pod", async t => {
  t.timeout(TEST_TIMEOUT_MS)
  const { shell, json, until } = await installIn(t, 'probe')
  const readyPods = "kubectl get deployment shop-run -o jsonpath='{.status.readyReplicas}'"
  const podsWith = async (value: string) =>
    Number(
      await shell(
        `grep -rl ' ${value}$' /var/log/pods/probe_shop-run-*/shop | cut -d/ -f5 | sort -u | wc -l`,
      ),
    )
  /** Returns the ended job, and the lowest number of ready pods while it ran. */
  const rollOut = async (greeting: string) => {
    const { id } = await json<JobView>(`konor config set /shop greeting=${greeting}`)
    const watched = await shell(`konor wait job/${id} --for=succeeded --timeout 5m >/dev/null 2>&1 &
      while kill -0 $! 2>/dev/null; do ${readyPods}; echo; sleep 0.5; done`)
    const fewest = Math.min(...watched.trimEnd().split('\n').map(Number))
    await until(`[ "$(${readyPods})" = 3 ]`)
    // The start times and the events show whether a second pod restarted, or only failed a probe.
    if (fewest < 2)
      t.log(await shell('kubectl logs -l app=shop-run -c shop --timestamps --prefix; kubectl get events'))
    return { state: (await json<JobView>(`konor job show ${id}`)).state, fewest }
  }
  const rollbackReason = async () =>
    (await json<GroupView>('konor describe group shop')).rolledBack?.reason ?? ''

  await shell(`kubectl apply -f ${EXAMPLES}/run.yaml; kubectl rollout status deployment/shop-run ${WAIT}`)
  t.deepEqual(await rollOut('hi'), { state: 'succeeded', fewest: 2 })
  t.is(await podsWith('hi'), 3)
  t.deepEqual(await rollOut('hang'), { state: 'failed', fewest: 2 })
  t.is(await podsWith('hang'), 1)
  t.regex(await rollbackReason(), /did not become healthy in time: the --health probe exited 1/)

  await shell('kubectl delete deployment shop-run --cascade=foreground')
  await shell(
    `kubectl apply -f -; kubectl rollout status deployment/shop-run ${WAIT}`,
    shopWithLivenessProbe(),
  )
  t.deepEqual(await rollOut('hang'), { state: 'failed', fewest: 2 })
  t.regex(await rollbackReason(), /shop crashed 2 times.*the --health probe exited 1/)
  t.regex(await shell('kubectl get events'), /failed liveness probe, will be restarted/)
})

withPods("the guide's backup procedure restores central after the loss of its volume", async t => {
  t.timeout(TEST_TIMEOUT_MS)
  const { shell, until } = await installIn(t, 'restore')
  const untilStarts = (count: number, value: string) =>
    until(`[ $(kubectl logs -l app=shop-run -c shop --tail=50 | grep -cx ${value}) = ${count} ]`)
  await shell(`sed 's/policy: rolling/policy: eventual/' ${EXAMPLES}/shop.konor.yaml | konor apply --wait -f -
    sed 's/replicas: 3/replicas: 2/' ${EXAMPLES}/run.yaml | kubectl apply -f -
    kubectl rollout status deployment/shop-run ${WAIT}`)
  await shell(`konor config set /vault password=correct-horse --seal
    kubectl exec konor-0 -- konor backup - > konor.backup
    konor config set /shop greeting=after-backup --wait
    kubectl scale deployment/shop-run --replicas=3`)
  await untilStarts(3, 'after-backup')

  await shell(`helm uninstall konor --wait; kubectl delete pvc data-konor-0
    helm install konor ${CHART} --wait ${WAIT}`)
  await shell(`kubectl exec -i konor-0 -- konor restore - --data /data/restored --take-over --no-frozen < konor.backup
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

withPods(
  'kube-sync rolls an unchanged Deployment forward and back, with three pods ready throughout',
  async t => {
    t.timeout(TEST_TIMEOUT_MS)
    const { shell, until } = await installIn(t, 'konor')
    const inShop = 'command kubectl --namespace shop'
    const pods = () => shell(`${inShop} get pods -o name`)
    const untilRuns = (value: string) =>
      until(`[ "$(${inShop} logs -l app=shop --tail=1 | xargs)" = '${value} ${value} ${value}' ]`)
    const guide = readFileSync(join(ROOT, 'docs/guides/operate/kubernetes-workloads.md'), 'utf8')
    const [setup = '', badChange] = [...guide.matchAll(/```sh\n([^`]*)```/g)].map(([, commands]) => commands)
    await shell(`${inShop} create namespace shop; ${inShop} apply -f ${EXAMPLES}/existing.yaml
    ${inShop} rollout status deployment/shop ${WAIT}`)
    const ready =
      shell(`timeout 15m kubectl --namespace shop get deployment shop --watch -o jsonpath='{.status.readyReplicas},' &
    until [ -e done ]; do sleep 1; done; kill $!`)
    const edit = (value: string) =>
      shell(`${inShop} patch configmap shop-config --patch '{"data":{"GREETING":"${value}"}}'`)
    const untilEvents = (pattern: string, count = 1) =>
      until(`[ "$(${inShop} describe configmap shop-config | grep -c '${pattern}')" -ge ${count} ]`)

    await shell(`cd ${ROOT}\n${setup.replaceAll('REGISTRY/', '').replace(/^END$/m, `${SHORT_WAITS}END`)}`)
    await until('kubectl logs konor-sync-0 -c sync | grep "applied revision"')
    await untilEvents(' Committed ')

    await edit('hi')
    await untilEvents(' Committed ', 2)
    await untilRuns('hi')
    const good = await pods()
    await shell(badChange ?? '')
    await untilEvents('RolledBack.*canary pod .* unready .*readiness probe')
    await untilRuns('hi')
    t.is(await pods(), good, 'the rollback keeps the pods that work')
    await edit('crash')
    await untilEvents('RolledBack.*canary pod .* container shop of pod .* exited 3')

    await edit('hi')
    await untilEvents(' Committed ', 3)
    await shell('konor config set /shop/shop-config PASSWORD=correct-horse --seal --wait --timeout 5m')
    await untilRuns('hi')
    t.is(await shell(`${inShop} exec deployment/shop -- sh -c 'echo $PASSWORD'`), 'correct-horse\n')
    t.notRegex(
      await shell(`${inShop} get configmaps -o yaml; kubectl logs konor-sync-0 -c sync`),
      /correct-horse|forbidden/,
    )
    await shell('touch done')
    t.is(Math.min(...(await ready).split(',').slice(0, -1).map(Number)), 3)
  },
)

/** Each pod prints its version and password. The hook and version 3 need keys that their own release adds. */
const SHOP_CHART = `
{{- define "pod" }}
      terminationGracePeriodSeconds: 1
      volumes: [{ name: secrets, secret: { secretName: secrets } }]
      containers:
        - name: app
          image: busybox:1.37
          envFrom: [{ configMapRef: { name: config } }, { secretRef: { name: secrets } }]
          env: [{ name: NEW, valueFrom: { configMapKeyRef: { name: config, key: KEY{{ .key }} } } }]
          volumeMounts: [{ name: secrets, mountPath: /secrets }]
          command: [sh, -c, 'echo {{ .name }} $PASSWORD $(cat /secrets/PASSWORD) $OWN $BOTH $(cat /secrets/BOTH); exec sleep {{ .seconds }}']
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata: { name: config }
data: { OWN: '{{ .Values.own }}', BOTH: hidden, KEY1: a {{- if eq .Values.version 3 }}, KEY3: b {{- end }} }
---
apiVersion: v1
kind: Secret
metadata: { name: secrets }
stringData: { PASSWORD: revoked, BOTH: '{{ .Values.own }}' }
---
{{- $key := eq .Values.version 3 | ternary 3 1 }}
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec: {{ include "pod" (dict "name" (print "v" .Values.version) "key" $key "seconds" "inf") }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec: {{ include "pod" (dict "name" "db" "key" 1 "seconds" "inf") }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: migrate
  annotations: { helm.sh/hook: {{ eq $key 3 | ternary "post" "pre" }}-upgrade }
spec:
  template:
    spec: {{ include "pod" (dict "name" "hook" "key" $key "seconds" 0) }}
      restartPolicy: Never
`

withPods(
  'with the admission policy, no deploy, undo or rollback starts a pod with a revoked password',
  async t => {
    t.timeout(TEST_TIMEOUT_MS)
    const { shell, until } = await installIn(t, 'deploys')
    const upgrade = (values: string) =>
      shell(`helm upgrade konor ${CHART} --reuse-values --wait ${WAIT} ${values}`)
    const untilRuns = (version: string, password = 'rotated') =>
      until(`[ "$(kubectl logs -l app=web 2>&1)" = '${version} ${password} ${password}' ]`)
    const uids = (apps: string) =>
      shell(`kubectl get pods -l 'app in (${apps})' -o jsonpath='{.items[*].metadata.uid}'`)
    const rotate = (password: string) =>
      shell(`konor config set /app PASSWORD=${password} --seal --wait --timeout 5m`)
    await shell(
      `mkdir -p app/templates; cat > app/templates/all.yaml
    echo '{ apiVersion: v2, name: app, version: 1.0.0 }' > app/Chart.yaml
    helm install app ./app --set version=1 --wait ${WAIT}`,
      SHOP_CHART,
    )
    const spec = { sets: ['/app'], policy: 'eventual', nodes: { cluster: 'prod' }, processes: ['kube-sync'] }
    await shell('konor config set /app KEY1=a')
    await shell(
      'konor apply --wait -f -',
      JSON.stringify({ apiVersion: 'konorkestra/v1', kind: 'Group', metadata: { name: 'app' }, spec }),
    )
    await shell(`konor token create --label cluster=prod |
    kubectl create secret generic sync --from-file=token=/dev/stdin`)
    const bindings = [{ group: 'app', namespace: 'deploys', configMap: 'config', secret: 'secrets' }]
    await upgrade(`--set sync.tokenSecret=sync --set-json 'sync.bindings=${JSON.stringify(bindings)}'`)
    await until('kubectl logs konor-sync-0 -c sync | grep "applied revision"')
    await rotate('earlier')
    await until('konor describe group app | grep "no admission policy"')
    await untilRuns('v1', 'earlier')
    const before = await uids('web,db')
    await upgrade('--set sync.admission=true')
    await until('kubectl logs konor-sync-0 -c sync | grep "policy serves"')
    t.is(await uids('web,db'), before, 'the switch restarts nothing')

    await shell('konor config set /app KEY1=changed --wait --timeout 5m')
    await rotate('rotated')
    const secrets = shell(`timeout 15m kubectl --namespace deploys get pods -l app --watch \
    -o jsonpath='{.status.phase} {..secretRef.name},' & until [ -e deployed ]; do sleep 1; done; kill $!`)
    const db = await uids('db')
    await shell(`helm upgrade app ./app --set version=2 --wait ${WAIT}`)
    t.is(await shell('kubectl logs job/migrate'), 'hook rotated rotated\n')
    await untilRuns('v2')
    await shell('kubectl rollout undo deployment/web')
    await untilRuns('v1')
    await shell(`helm rollback app 1 --wait ${WAIT}`)
    await untilRuns('v1')
    t.is(await uids('db'), db, 'an unchanged StatefulSet keeps its pod')

    const revision = await shell(
      String.raw`kubectl get deployment web -o jsonpath='{.metadata.annotations.deployment\.kubernetes\.io/revision}'`,
    )
    // The undo has made kubectl an owner of the command, as it does without kube-sync.
    await shell(`helm upgrade app ./app --set version=3 --force-conflicts --timeout=5m`)
    t.is(await shell('kubectl logs job/migrate'), 'hook rotated rotated\n')
    await until(`[ "$(kubectl exec db-0 -- sh -c 'echo $KEY3')" = b ]`)
    await untilRuns('v3')
    // The new key has changed the values, which adds a revision.
    await shell(`kubectl rollout undo deployment/web --to-revision=${revision}`)
    await untilRuns('v1')
    await shell('touch deployed')
    const current = await shell("kubectl get pod db-0 -o jsonpath='{..secretRef.name}'")
    t.deepEqual([...new Set((await secrets).match(/(?<=Pending )[^,]+/g))], [current])
    t.notRegex(await shell('kubectl logs konor-sync-0 -c sync'), /forbidden|reset it/)

    await shell('kubectl scale statefulset konor-sync --replicas=0')
    await until('! kubectl get pod konor-sync-0')
    await shell(`helm upgrade app ./app --set version=3,own=new --force-conflicts --wait ${WAIT}`)
    t.is(await shell('kubectl logs job/migrate'), 'hook rotated rotated new new new\n')
    await until(`[ "$(kubectl logs -l app=web 2>&1)" = 'v3 rotated rotated new new new' ]`)

    await shell('helm uninstall konor --wait')
    await until('! kubectl get serviceaccount config-konor-current')
    await shell(`helm upgrade app ./app --set version=4 --force-conflicts --wait ${WAIT}`)
    await untilRuns('v4', 'revoked')
  },
)

/** Answers with the status in `GREETING`, or fails for its first 15 seconds with `slow`. */
const COUNTING_SHOP = `const counts = {}
require('http').createServer(({ url }, response) => {
  const isWarming = process.env.GREETING === 'slow' && process.uptime() < 15
  const code = isWarming ? 503 : Number(process.env.GREETING) || 200
  const series = Object.entries(counts).map(([status, count]) => 'http_requests_total{code="' + status + '"} ' + count)
  if (url === '/metrics') response.end(series.join('\\n'))
  else response.writeHead(code).end(String((counts[code] = (counts[code] ?? 0) + 1)))
}).listen(8080)`

/** Sends ten requests per second to the Service, on new connections or on one that it keeps. */
function clientOf(keepAlive: boolean): string {
  return `const agent = new (require('http').Agent)({ keepAlive: ${keepAlive}, maxSockets: 1 })
setTimeout(() => console.log('the pods have a baseline'), 20000)
setInterval(() => require('http').get({ host: process.env.SHOP_SERVICE_HOST, agent }, response => response.resume()).on('error', () => {}), 100)`
}

/** Runs that shop under kube-sync, with a canary. */
async function startCountingShop(t: ExecutionContext, namespace: string, keepAlive: boolean) {
  t.timeout(TEST_TIMEOUT_MS)
  const installed = await installIn(t, namespace)
  const { shell, until } = installed
  const image = await shell("kubectl get pod konor-0 -o jsonpath='{.spec.containers[0].image}'")
  const container = {
    name: 'shop',
    image,
    command: ['node', '-e', COUNTING_SHOP],
    envFrom: [{ configMapRef: { name: 'shop' } }],
    readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 2 },
  }
  const template = {
    metadata: { labels: { app: 'shop' } },
    spec: { terminationGracePeriodSeconds: 1, containers: [container] },
  }
  const canary = { deployment: 'shop', for: '20s', scrape: '8080/metrics' }
  const bindings = JSON.stringify([{ group: 'shop', namespace, configMap: 'shop', env: true, canary }])
  await shell(
    `kubectl create configmap shop --from-literal=GREETING=hello
    kubectl create service clusterip shop --tcp=80:8080
    kubectl apply -f -; kubectl rollout status deployment/shop ${WAIT}
    helm upgrade konor ${CHART} --set sync.tokenSecret=shop-token,sync.admission=true \\
      --set-json 'sync.bindings=${bindings}' --wait ${WAIT}`,
    // Each pod must stay ready for a while, so the warm-ups of an update follow each other.
    JSON.stringify(deploymentOf('shop', { replicas: 3, minReadySeconds: 10, template })),
  )
  await until("kubectl logs konor-sync-0 -c sync | grep 'applied revision'")
  await shell(`kubectl run client --image=${image} --command -- node -e "$(cat)"`, clientOf(keepAlive))
  await until('kubectl logs client | grep baseline')
  await until("konor describe group shop | grep 'kube-sync  *canary'")
  return installed
}

withPods('under kube-sync, a value that fails requests replaces no pod, and a good one commits', async t => {
  const { shell, json, until } = await startCountingShop(t, 'canary', false)
  const pods = 'kubectl get pods -l app=shop -o name'
  const before = await shell(pods)
  const bad = await shell(`! konor config set /shop greeting=500 --wait ${WAIT} 2>&1`)
  t.regex(bad, /canary pod .* failed 100% of \d+ requests with the change, against 0% on the other pods/)
  await until(`[ $(${pods} | wc -l) = 3 ]`)
  t.is(await shell(pods), before)

  t.like(await json<JobView>(`konor config set /shop greeting=201 --wait ${WAIT}`), {
    state: 'succeeded',
    note: undefined,
  })
  t.regex(await shell('konor describe group shop -o json'), /passed: it failed 0% of \d+ requests/)
  t.is(await shell('kubectl exec deployment/shop -- node -p process.env.GREETING'), '201\n')
  t.notRegex(await shell(pods), /canary/)

  t.like(await json<JobView>(`konor config set /shop greeting=slow --wait ${WAIT}`), { state: 'succeeded' })

  await shell(`! konor config set /shop greeting=503 --wait ${WAIT}`)
  t.like(await json<JobView>(`konor rollout retry shop --ignore-requests --wait ${WAIT}`), {
    state: 'succeeded',
  })
})

withPods('under kube-sync, a value that fails the requests of kept connections rolls back', async t => {
  const { shell, until } = await startCountingShop(t, 'connections', true)
  const bad = await shell('! konor config set /shop greeting=500 --wait --timeout=10m 2>&1')
  t.regex(bad, /kube-sync failed 100% of \d+ requests with the change, against 0% before/)
  await until(`kubectl rollout status deployment/shop ${WAIT}`)
  t.not(await shell('kubectl exec deployment/shop -- node -p process.env.GREETING'), '500\n')
})

const PRODUCTION_README = join(ROOT, 'docs/examples/production/kubernetes/README.md')

/** Starts what a team has before it installs the chart: a shop with traffic, a chat service and a certificate. */
async function startTeam(): Promise<void> {
  const image = `konorkestra:${/^appVersion: '?"?([^'"\s]+)/m.exec(readFileSync(join(CHART, 'Chart.yaml'), 'utf8'))?.[1]}`
  const container = {
    name: 'shop',
    image,
    command: [
      'node',
      '-e',
      `console.log('started with', process.env.GREETING); ${COUNTING_SHOP.replace('{code=', '{route="/",code=')}`,
    ],
    envFrom: [{ configMapRef: { name: 'shop' } }],
    readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 2 },
  }
  const spec = { terminationGracePeriodSeconds: 1, containers: [container] }
  const template = { metadata: { labels: { app: 'shop' } }, spec }
  const chat =
    "require('http').createServer(({ url }, response) => response.end(console.log(url))).listen(8080)"
  const inWeb = 'kubectl --namespace web'
  await node.shell(
    `kubectl create namespace web; until ${inWeb} get serviceaccount default; do sleep 1; done
    ${inWeb} create configmap shop --from-literal=GREETING=hello --save-config
    ${inWeb} create service clusterip shop --tcp=80:8080
    ${inWeb} apply -f -; ${inWeb} rollout status deployment/shop ${WAIT}
    ${inWeb} run chat --image=${image} --port=8080 --expose --command -- node -e "${chat}"
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 90 -keyout tls.key -out tls.crt \\
      -subj /CN=konor -addext subjectAltName=DNS:konor.production.svc,DNS:localhost
    cp tls.crt ca.crt; ln -s ${ROOT}/docs docs`,
    JSON.stringify(deploymentOf('shop', { replicas: 3, template })),
  )
  await node.shell(`${inWeb} run client --image=${image} --command -- node -e "$(cat)"`, clientOf(false))
}

withPods(
  'production: three commands and one helm install pass the doctor, stop a bad edit, and survive a lost volume',
  async t => {
    t.timeout(TEST_TIMEOUT_MS)
    const { shell, until } = commandsIn('production')
    t.teardown(async () => {
      if (!t.passed)
        t.log(
          await shell(`kubectl get pods; konor doctor -o wide || true; command kubectl -n web describe configmap shop
          kubectl logs -l app.kubernetes.io/instance=konor --all-containers --prefix --tail=25 || true`),
        )
      await shell(
        'kubectl delete statefulset,cronjob --all; command kubectl delete namespace web --wait=false',
      )
    })
    const blocks = [...readFileSync(PRODUCTION_README, 'utf8').matchAll(/```sh\n([^`]*)```/g)].map(
      ([, block = '']) => block.replaceAll('namespace konor', 'namespace production'),
    )
    const documented = (part: string): string => blocks.find(block => block.includes(part)) ?? 'false'
    const receiverAt = (path: string) => `chat: { type: slack, url: 'http://chat.web.svc:8080/${path}' }`
    const inWeb = 'command kubectl --namespace web'
    await startTeam()
    await node.shell('cat > receivers.yaml', receiverAt('first'))
    await node.shell('cat > my-values.yaml', FOLLOWING_VALUES)

    const install = documented('helm install')
    t.deepEqual(install.match(/^\w+/gm), ['kubectl', 'kubectl', 'kubectl', 'helm'])
    await node.shell(install)
    await until(documented('doctor --strict').trim())
    await shell(`konor alert test; ${inWeb} logs chat | grep /first`)
    await shell(
      'kubectl patch secret konor-receivers --patch "$(cat)"',
      JSON.stringify({ stringData: { 'receivers.yaml': receiverAt('rotated') } }),
    )

    const edit = (greeting: string) =>
      shell(`${inWeb} create configmap shop --from-literal=GREETING=${greeting} --dry-run=client -o yaml |
        ${inWeb} apply -f -`)
    const pods = `${inWeb} get pods -l app=shop -o name`
    const before = await shell(pods)
    const seen = shell(`timeout 10m ${inWeb.replace('command ', '')} get pods -l app=shop --watch -o name &
      until [ -e judged ]; do sleep 1; done; kill $!`)
    await edit('500')
    await until(`${inWeb} describe configmap shop | grep 'canary pod .* failed 100% of [0-9]* requests'`)
    t.log(await shell(`${inWeb} describe configmap shop`))
    await until(`[ $(${pods} | wc -l) = 3 ]`)
    await shell('touch judged')
    t.is(await shell(pods), before)
    const added = [...new Set((await seen).trimEnd().split('\n'))].filter(pod => !before.includes(pod))
    t.regex(added.join(), /^[^,]*canary[^,]*$/)
    t.is(await shell(`${inWeb} logs -l app=shop`), 'started with hello\n'.repeat(3))
    await edit('hello')

    await until(`konor alert test && ${inWeb} logs chat | grep /rotated`)
    t.is(await shell("kubectl get pod konor-0 -o jsonpath='{..restartCount}'"), '0')
    t.regex(
      await shell(`kubectl exec konor-0 -- node -p "fs.readFileSync('/data/audit.jsonl', 'utf8')"`),
      /"audit"/,
    )

    await shell('konor config set /vault password=correct-horse --seal --wait')
    await node.shell(documented('backup-now'))
    await shell(`kubectl wait job/backup-now --for=condition=complete ${WAIT}`)
    const backup = /^\/backups\/\S+$/m.exec(await shell('kubectl logs job/backup-now'))?.[0] ?? 'none'
    await shell(
      `kubectl delete job backup-now; kubectl delete pvc data-konor-0 --wait=false; kubectl delete pod konor-0`,
    )
    await until('konor get groups')
    await t.throwsAsync(shell('konor config get /vault/password --reveal'), { message: /NOT_FOUND/ })
    t.true((await node.shell(`! ${documented('restore /backups').trim()} 2>&1`)).includes(backup))
    await node.shell(`backup=${backup}\n${documented('/data/restored --take-over')}`)
    t.is(await shell('konor config get /vault/password --reveal'), 'correct-horse\n')
    await until('konor get nodes | grep "konor-sync.*alive"')
    await shell(`konor thaw; helm upgrade konor ${CHART} --reuse-values --wait ${WAIT}`)
    await edit('201')
    await until(`[ "$(${inWeb} logs -l app=shop | grep -c 201)" -ge 3 ]`)
  },
)
