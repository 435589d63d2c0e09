import test, { type ExecutionContext } from 'ava'
import {
  type KubernetesApi,
  missingForKubernetes,
  startKubernetes,
} from '../../simulations/kit/kubernetes-api.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { testWithout } from '../../simulations/kit/test-with.test.kit.ts'
import {
  bindNamespace,
  configMapOf,
  CONTROLLERS,
  deployment,
  installPolicy,
  LONG_POLL_OPTIONS,
} from './bound-cluster.test.kit.ts'

const missing = missingForKubernetes()
const withKubernetes = missing === undefined ? test : testWithout(missing)
const teardowns: (() => void | Promise<void>)[] = []
const GUARDED = { uses: 'guarded', with: { waves: ['100%'], bake: '1s' } }
/** This scope has only pods with a deadline. */
const FULL_QUOTA = { metadata: { name: 'full' }, spec: { hard: { pods: 0 }, scopes: ['Terminating'] } }
let kube: KubernetesApi

test.before(async () => {
  if (missing === undefined)
    kube = await startKubernetes(
      { teardown: one => void teardowns.unshift(one) },
      [],
      [...CONTROLLERS, 'resourcequota'],
    )
})
test.after.always(async () => {
  for (const one of teardowns) await one()
})

const until = (what: string, holds: () => Promise<unknown>) => pollUntil(what, holds, LONG_POLL_OPTIONS)

async function withCanary(t: ExecutionContext, namespace: string, time: string) {
  t.timeout(600_000)
  const bound = await bindNamespace(t, kube, namespace, GUARDED, { canary: { deployment: 'web', for: time } })
  await bound.call('POST', 'deployments', deployment('web'))
  const start = async () => {
    const sync = bound.start()
    await until('kube-sync runs', async () => /applied revision|canary pod/.test(sync.stderr))
    return sync
  }
  const konor = async (line: string) => {
    const { code, stdout, stderr } = await bound.cluster.konor(...line.split(' '), '-o', 'json')
    t.is(code, 0, stderr)
    return stdout
  }
  const deploy = (image: string) => {
    const { spec } = deployment('web')
    for (const container of spec.template.spec.containers) container.image = image
    return bound.call('PATCH', 'deployments/web', { spec })
  }
  const untilImages = (images: string) =>
    until(
      images,
      async () =>
        (await bound.list('pods')).map(({ spec }) => Object(spec).containers[0].image).join() === images,
    )
  return { ...bound, start, konor, deploy, untilImages }
}

withKubernetes('a canary follows a kill, a deploy, a replacing write and an undo', async t => {
  const { call, list, konor, start, deploy, untilImages, untilPods } = await withCanary(t, 'events', '10m')
  await installPolicy(kube, 'events')
  let sync = await start()
  await konor('config set /shop MODE=second')
  await untilPods('first,second')
  const uids = async () => (await list('pods')).map(({ metadata }) => metadata.uid)
  const before = await uids()
  await sync.kill()
  sync = await start()
  t.deepEqual(await uids(), before)
  await deploy('next')
  await untilImages('next,next')
  await untilPods('first,second')
  const { id } = JSON.parse(await konor('config set /shop MODE=third --supersede'))
  await untilPods('first,third')
  await konor(`job undo ${id} --wait`)
  await untilPods('first')

  await konor('config set /shop MODE=fourth')
  await untilPods('first,fourth')
  await sync.kill()
  await konor('rollout abort shop')
  await start()
  await untilPods('first')
  t.like(await call('GET', 'deployments/web'), { metadata: { generation: 2 } }, 'only the deploy changed it')
})

withKubernetes('a full quota holds a change, a crash rejects it, and a good value commits', async t => {
  const { call, set, statuses, konor, start, deploy, untilImages, untilPods } = await withCanary(
    t,
    'quota',
    '5s',
  )
  await start()
  statuses.set('bad', { restartCount: 1, lastState: { terminated: { exitCode: 3, reason: 'Error' } } })
  t.regex((await set('MODE=bad')).stderr, /canary pod quota\/web-canary-\w+: container app .* exited 3/)
  await untilPods('first')
  t.like(await call('GET', 'deployments/web'), { metadata: { generation: 1 } })
  t.like(await set('MODE=urgent', '--urgent', '--message=now'), { code: 0 })

  await call('POST', 'resourcequotas', FULL_QUOTA)
  const changing = set('MODE=good')
  await until('the status has the cause', async () =>
    /cannot create it.*exceeded quota/.test(await konor('describe group shop')),
  )
  // Without the admission policy, a deploy resets the references.
  await deploy('next')
  await untilImages('next')
  await untilPods('urgent')
  await call('DELETE', 'resourcequotas/full')
  const { code, stderr } = await changing
  t.is(code, 0, stderr)
  t.regex(stderr, /its requests are untested and uptime decides/)
  await untilPods('good')
})

withKubernetes('a rejected canary is no outage while its rollback waits for a stuck Deployment', async t => {
  const { call, statuses, konor, start, untilPods } = await withCanary(t, 'stuck', '10m')
  await start()
  await konor('config set /shop MODE=bad')
  await untilPods('bad,first')
  await call('POST', 'resourcequotas', { ...FULL_QUOTA, spec: { hard: { pods: 0 } } })
  await call('PATCH', 'deployments/web', { spec: { replicas: 2 } })
  statuses.set('bad', { restartCount: 1, lastState: { terminated: { exitCode: 3, reason: 'Error' } } })
  let node = ''
  await until('the rollback waits', async () =>
    (node = await konor('describe node n1')).includes('waiting for Deployment'),
  )
  t.notRegex(node, /unhealthy/)
})

withKubernetes('a timeout keeps the cause for which the canary waited', async t => {
  t.timeout(600_000)
  const policy = { ...GUARDED, with: { ...GUARDED.with, progressTimeout: '20s' } }
  const { call, set, start } = await bindNamespace(t, kube, 'timeout', policy, {
    canary: { deployment: 'web', for: '1s' },
  })
  await call('POST', 'deployments', deployment('web'))
  const sync = start()
  await until('kube-sync runs', async () => sync.stderr.includes('applied revision'))
  await call('POST', 'resourcequotas', FULL_QUOTA)
  const { code, stderr } = await set('MODE=good')
  t.is(code, 8)
  t.regex(stderr, /still blocked: kube-sync on .*canary pod .*cannot create it.*quota/)
})

withKubernetes('an impossible canary rejects the change, and one without replicas is skipped', async t => {
  const { call, set, start } = await withCanary(t, 'refused', '1h')
  await call('POST', 'deployments', deployment('worker'))
  await start()
  t.regex((await set('MODE=a')).stderr, /canary.for is 1h, but the policy leaves 13m30s.*progressTimeout/)
  await call('PATCH', 'deployments/web', { spec: { strategy: { type: 'Recreate', rollingUpdate: null } } })
  t.regex((await set('MODE=b')).stderr, /has the strategy Recreate/)
  t.is(configMapOf(await call('GET', 'deployments/worker')), 'config')
  await call('PATCH', 'deployments/web', { spec: { replicas: 0 } })
  const { code, stderr } = await set('MODE=c')
  t.is(code, 0, stderr)
  t.regex(stderr, /no canary pod ran, because Deployment refused\/web has no replicas/)
  t.regex(stderr, /change without a canary pod.*: Deployment refused\/worker/)
})

withKubernetes('without a canary, the writer and the group report that no requests are counted', async t => {
  const { cluster, call, set, start } = await bindNamespace(t, kube, 'plain', GUARDED)
  await call('POST', 'deployments', deployment('web'))
  const sync = start()
  await until('kube-sync runs', async () => sync.stderr.includes('applied revision'))
  t.regex(
    (await set('MODE=second')).stderr,
    /all pods change in one rolling update, and no requests are counted/,
  )
  t.regex(
    (await cluster.konor('describe', 'group', 'shop')).stdout,
    /fail +uncounted .*Give kube-sync a canary pod/,
  )
})
