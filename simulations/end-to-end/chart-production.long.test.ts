// Tests the chart's production values, the doctor's fixes and a deleted namespace against a real API server.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import test, { type ExecutionContext } from 'ava'
import type { DoctorView } from '../../runtime/core/contract/protection-views.ts'
import { ChildProgram } from '../kit/child-program.test.kit.ts'
import { type KubernetesApi, missingForKubernetes, startKubernetes } from '../kit/kubernetes-api.test.kit.ts'
import { LocalPods, type PodSpec } from '../kit/local-pods.test.kit.ts'
import { findProgram } from '../kit/system-program.test.kit.ts'
import { tempDir } from '../kit/temp-dir.test.kit.ts'
import { testWithout } from '../kit/test-with.test.kit.ts'

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
const CHART = join(ROOT, 'docs/install/helm/konorkestra')
const PRODUCTION = `--values=${ROOT}/docs/examples/production/kubernetes/values.yaml`

const missing = missingForKubernetes()
const withCluster = missing === undefined ? test.serial : testWithout(missing)
const teardowns: (() => void | Promise<void>)[] = []
let api: KubernetesApi

test.before(async () => {
  if (missing === undefined) api = await startKubernetes({ teardown: one => teardowns.unshift(one) }, [])
})
test.after.always(async () => {
  for (const one of teardowns) await one()
})

async function helm(t: ExecutionContext, ...args: readonly string[]): Promise<string> {
  const child = new ChildProgram(t, findProgram('helm') ?? '', args, { env: { KUBECONFIG: api.kubeconfig } })
  if ((await child.exited).code !== 0) throw new Error(child.stderr)
  return child.stdout
}

/** No kubelet runs the hooks. */
function install(t: ExecutionContext, namespace: string, ...flags: readonly string[]): Promise<string> {
  const place = [`--namespace=${namespace}`, '--create-namespace']
  return helm(t, 'upgrade', '--install', 'konor', CHART, '--no-hooks', ...place, ...flags)
}

async function centralSpec(namespace: string): Promise<PodSpec> {
  const path = `/apis/apps/v1/namespaces/${namespace}/statefulsets/konor`
  const stored = await api.call<{ spec: { template: { spec: PodSpec } } }>('GET', path)
  if (stored === undefined) throw new Error(`there is no ${path}`)
  return stored.spec.template.spec
}

withCluster("the doctor's fixes for central work as printed in the chart's values", async t => {
  const pods = await LocalPods.open(t)
  const examine = async () => {
    const spec = await centralSpec('fixes')
    const inPod = { name: 'KUBERNETES_SERVICE_HOST', value: '127.0.0.1' }
    const containers = spec.containers.map(one => ({ ...one, env: [...(one.env ?? []), inPod] }))
    const central = await pods.start('konor-0', { ...spec, containers })
    await central.ready()
    const { central: findings } = JSON.parse(await central.konor(['doctor', '-o', 'json'])) as DoctorView
    await central.end()
    return findings
  }
  await install(t, 'fixes', '--set=backup.schedule=')
  const findings = await examine()
  t.notRegex(JSON.stringify(findings), /konor\.yaml|konor up/)
  const folder = tempDir(t)
  const flagFor = (code: string): string => {
    writeFileSync(
      join(folder, code),
      findings.find(one => one.code === code)?.fix.replace('SECRET', code) ?? '',
    )
    return `--values=${join(folder, code)}`
  }
  // These need a certificate and NATS to run.
  t.regex(await helm(t, 'template', CHART, flagFor('no-tls')), /--tls-cert=/)
  t.regex(await helm(t, 'template', CHART, flagFor('single-central')), /--journal=nats:/)

  const fixed = ['no-receiver', 'no-audit-log', 'no-retention', 'no-label']
  // This emulation maps the data directory to a local path, which the fix therefore has.
  await install(t, 'fixes', ...[...fixed, 'no-backup'].map(flagFor))
  t.truthy(await api.call('GET', '/apis/batch/v1/namespaces/fixes/cronjobs/konor-backup'))
  const settings = await api.call<{ data: Record<string, string> }>(
    'GET',
    '/api/v1/namespaces/fixes/configmaps/konor-settings',
  )
  pods.configMaps.set('konor-settings', settings?.data ?? {})
  pods.secrets.set('no-receiver', { 'receivers.yaml': 'chat: { type: slack, url: "http://localhost:1/" }' })
  const left = (await examine()).map(({ code }) => code)
  t.deepEqual(
    findings.map(({ code }) => code).filter(code => !left.includes(code)),
    fixed,
  )
})

withCluster('the production values install, and the backups outlive the release', async t => {
  await install(t, 'production', PRODUCTION)
  await helm(t, 'uninstall', 'konor', '--namespace=production', '--no-hooks')
  const claim = await api.call<{ metadata: { deletionTimestamp?: string } }>(
    'GET',
    '/api/v1/namespaces/production/persistentvolumeclaims/konor-backups',
  )
  t.like(claim, { metadata: { name: 'konor-backups', deletionTimestamp: undefined } })
  await install(t, 'production', PRODUCTION)
  for (const [values, message] of [
    ['central.settings.alert-receivers=/etc/konor/receivers.yaml', /use central\.receiversSecret/],
    ['central.settings.http=:80', /listeners/],
    [
      'backup.schedule=@daily,central.clusterKeySecret=key,central.nats.url=nats://nats:4222',
      /needs a single central/,
    ],
    ['backup.keep=0d', /keep/],
  ] as const)
    await t.throwsAsync(install(t, 'production', PRODUCTION, `--set=${values}`), { message })
})

withCluster('a deleted namespace blocks no upgrade, and gets its Roles again when it returns', async t => {
  const values = [
    '--set=sync.admission=false',
    '--set-json=sync.bindings=[{"group":"shop","namespace":"shop","configMap":"shop","follow":"/shop"}]',
    '--set-json=setup.tokens=[{"group":"shop","namespace":"shop","secret":"token"}]',
  ]
  const inShop = /namespace: "shop"\n {2}labels/
  const create = () => api.call('POST', '/api/v1/namespaces', { metadata: { name: 'shop' } })
  const upgrade = async (warning: boolean) => {
    t.is(/namespace shop does not exist/.test(await install(t, 'deleted', ...values)), warning)
    t.is(inShop.test(await helm(t, 'get', 'manifest', 'konor', '--namespace=deleted')), !warning)
  }
  await create()
  await upgrade(false)
  await api.call('DELETE', '/api/v1/namespaces/shop')
  // This cluster has no namespace controller, so the test does its work.
  for (const kind of ['roles', 'rolebindings'])
    await api.call('DELETE', `/apis/rbac.authorization.k8s.io/v1/namespaces/shop/${kind}`)
  await api.call('DELETE', '/api/v1/namespaces/shop/serviceaccounts')
  await upgrade(true)
  await api.call('PUT', '/api/v1/namespaces/shop/finalize', { metadata: { name: 'shop' }, spec: {} })
  t.is(await api.call('GET', '/api/v1/namespaces/shop'), undefined)
  await upgrade(true)
  t.regex(await helm(t, 'template', CHART, '--is-upgrade', ...values), inShop)
  await create()
  await upgrade(false)

  // A parent chart may create the namespace of a new binding in the same upgrade.
  const added = '--set-json=sync.bindings=[{"group":"shop","namespace":"added","configMap":"shop"}]'
  const preview = [
    'upgrade',
    'konor',
    CHART,
    '--namespace=deleted',
    '--reuse-values',
    '--dry-run=server',
    added,
  ]
  t.regex(await helm(t, ...preview), /namespace: "added"\n {2}labels/)
})
