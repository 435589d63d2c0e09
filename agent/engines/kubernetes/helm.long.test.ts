import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import test, { type ExecutionContext } from 'ava'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import {
  clusterTests,
  finishJob,
  helm,
  job,
  kubectl,
  LONG,
  map,
  NAME,
  summarize,
  secret,
} from './engines.test.kit.ts'
import type { KubeObject } from './objects.ts'

const { withCluster, api, start } = clusterTests(test)
const KEEP = { metadata: { annotations: { 'helm.sh/resource-policy': 'keep' } } }
const run = async (file: string, args: readonly string[]): Promise<string> =>
  (await promisify(execFile)(file, args)).stdout

/** Installs the release `legacy` manually, and returns an order for the same chart. */
async function installByHand(t: ExecutionContext, objects: readonly string[], flags: readonly string[] = []) {
  const runner = await start(t, 'helm')
  const order = runner.only(objects, { outputs: { note: 'ConfigMap/{name}#note' } })
  const folder = tempDir(t)
  for (const [name, bytes] of Object.entries(order.files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), bytes)
  }
  const chart = join(folder, 'db')
  const byHand = (...args: string[]) => run(helm, [...args, `--namespace=${runner.world.namespace}`])
  await byHand('install', 'legacy', chart, '--set=note=old', ...flags)
  const plan = (note: string, more: Parameters<typeof runner.plan>[1] = {}) =>
    summarize(runner.plan({}, { ...order, values: { note, size: 'small' }, ...more }))
  const revisions = async () =>
    (JSON.parse(await byHand('history', 'legacy', '--output=json')) as unknown[]).length
  return { ...runner, plan, byHand, chart, revisions, path: `${runner.world.core}/configmaps/legacy` }
}

const NOTE = map('{{ .Release.Name }}', '{ note: {{ .Values.note | quote }} }')
const ADOPT = { flags: { adopt: 'legacy' } }

withCluster('an adopted release keeps its name, and plain Helm works on it afterwards', async t => {
  const salt = map('salt', '{ salt: {{ randAlpha 9 | quote }} }')
  const { plan, apply, notes, byHand, chart, revisions, path, move } = await installByHand(t, [NOTE, salt])
  t.is(await plan('old', ADOPT), '')
  t.deepEqual(notes(), ['import release/legacy'])
  const { state = null, result } = await apply()
  t.is(result?.is, 'done')
  t.is(await revisions(), 1)
  move()
  t.is(await plan('old', { state, lease: 2 }), '')
  t.deepEqual(notes(), [])
  await api.call('PATCH', path, { data: { note: 'hotfix' } })
  t.is(await plan('hotfix', { lease: 2 }), 'change ConfigMap/salt')
  t.is(await summarize(apply()), 'done')
  await byHand('upgrade', 'legacy', chart, '--set=note=back')
  t.like(await api.call('GET', path), { data: { note: 'back' } })
  await byHand('uninstall', 'legacy')
  t.is(await api.call('GET', path), undefined)
})

withCluster(
  'a client-side release is adopted with other values, survives a rollback, and is deleted',
  async t => {
    const isHelm3 = (await run(helm, ['version', '--short'])).startsWith('v3.')
    const { plan, apply, byHand, path } = await installByHand(
      t,
      [NOTE],
      isHelm3 ? [] : ['--server-side=false'],
    )
    t.is(await plan('new', ADOPT), 'change ConfigMap/legacy')
    t.is(await summarize(apply()), 'done')
    await api.call('PATCH', path, { data: { note: 'drift' } })
    t.is(await plan('new'), 'change ConfigMap/legacy')
    t.is(await summarize(apply()), 'done')
    await byHand('rollback', 'legacy', '1')
    t.is(await plan('new'), 'change ConfigMap/legacy')
    t.is(await plan('new', { isDestroy: true }), 'destroy ConfigMap/legacy')
    t.is(await summarize(apply()), 'done')
    t.is((await byHand('list', '--short')).trim(), '')
  },
)

withCluster('a failed adoption leaves the release unchanged, and a later operation resumes it', async t => {
  const { plan, apply, path, notes } = await installByHand(t, [NOTE])
  t.regex(
    await plan('old', { flags: { adopt: 'other' } }),
    /^release\/other: cannot adopt the Helm release: not found/,
  )
  t.regex(await plan('old', { flags: { adopt: 'a,b' } }), /not a valid Helm release name/)
  await api.call('PATCH', path, { data: { note: 'hotfix' } })
  t.is(await plan('old', ADOPT), 'change ConfigMap/legacy')
  t.regex(await summarize(apply()), /conflict: by-hand has set \.data\.note/)
  t.is(await plan('old', { isDestroy: true }), '')
  t.deepEqual(notes(), ['forget release/legacy'])
  await plan('old', { flags: { forceConflicts: true } })
  t.is(await summarize(apply()), 'done')
  t.like(await api.call('GET', path), { data: { note: 'old' } })
})

withCluster("another deployment's release is adopted only after the suggested command", async t => {
  const { plan, apply } = await installByHand(t, [NOTE])
  await plan('old', ADOPT)
  await apply()
  const refusal = await plan('old', { ...ADOPT, path: '/other' })
  t.regex(refusal, /another deployment manages this release/)
  await run(kubectl, /kubectl (.*)/.exec(refusal)?.[1]?.split(' ') ?? [])
  t.is(await plan('old', { ...ADOPT, path: '/other' }), '')
})

withCluster('an uninstall retains what the live resource policy protects, as planned', async t => {
  const { world, plan, apply, only, notes } = await start(t, 'helm')
  const order = only([secret('kept'), secret('late'), map('gone')])
  const uid = async () => (await api.call<KubeObject>('GET', `${world.core}/secrets/kept`))?.metadata.uid
  await plan({}, order)
  await apply()
  await api.call('PATCH', `${world.core}/secrets/kept`, KEEP)
  const before = await uid()
  t.notRegex(await summarize(plan({}, { ...order, flags: { replace: [`release/${NAME}`] } })), /kept/)
  t.is(await summarize(apply()), 'done')
  t.is(await uid(), before, 'a reinstall also retains it')
  t.is(
    await summarize(plan({}, { ...order, isDestroy: true })),
    'destroy ConfigMap/gone, destroy Secret/late',
  )
  t.deepEqual(notes(), ['forget Secret/kept'])
  await api.call('PATCH', `${world.core}/secrets/late`, KEEP)
  t.regex(await summarize(apply()), /^Secret\/late: it has changed since the plan was created/)
  await plan({}, { ...order, isDestroy: true })
  t.is(await summarize(apply()), 'done')
  t.is(await uid(), before)
  t.is(await api.call('GET', `${world.core}/configmaps/gone`), undefined)
})

withCluster('a Job with a random name is installed, awaited and deleted under its real name', async t => {
  const { world, plan, apply, only } = await start(t, 'helm')
  const order = only([job('migrate-{{ randAlpha 8 | lower }}')])
  const jobs = `/apis/batch/v1/namespaces/${world.namespace}/jobs`
  const names = async () =>
    (await api.call<{ items: KubeObject[] }>('GET', jobs))?.items.map(one => one.metadata.name)
  await plan({}, order)
  const applying = summarize(apply())
  await pollUntil('the Job exists', async () => (await names())?.length === 1, LONG)
  const [name] = (await names()) ?? []
  await finishJob(api, `${jobs}/${name}`, 'Complete')
  t.is(await applying, 'done')
  t.is(await summarize(plan({}, order)), '')
  t.is(await summarize(plan({}, { ...order, isDestroy: true })), `destroy Job/${name}`)
})

withCluster('hooks are notes, and one that recreates existing data needs approval', async t => {
  const { plan, apply, only, notes } = await start(t, 'helm')
  const order = only([
    map('a'),
    secret('token', '{ helm.sh/hook: "pre-install,pre-upgrade" }'),
    secret('last', '{ helm.sh/hook: pre-delete }'),
  ])
  await plan({}, order)
  t.deepEqual(notes(), ['hook Secret/token'])
  await apply()
  await plan({}, order)
  t.deepEqual(notes(), [])
  await plan({ note: 'x' }, order)
  t.deepEqual(notes(), ['hook Secret/token!'])
  await plan({}, { ...order, flags: { replace: [`release/${NAME}`] } })
  t.deepEqual(notes(), ['hook Secret/last', 'hook Secret/token!'])
  await plan({}, { ...order, isDestroy: true })
  t.deepEqual(notes().toSorted(), ['forget Secret/token', 'hook Secret/last'])
})

withCluster('an output finds an object named by the fullname helper', async t => {
  const { plan, apply, only } = await start(t, 'helm')
  const fullname =
    '{{ .Release.Name }}{{ if not (contains .Chart.Name .Release.Name) }}-{{ .Chart.Name }}{{ end }}'
  const order = only([secret(fullname)], { outputs: { password: 'Secret/{name}-db#key' } })
  for (const path of ['/orders-db', '/cache']) {
    await plan({}, { ...order, path })
    t.is(await summarize(apply()), 'done')
  }
})
