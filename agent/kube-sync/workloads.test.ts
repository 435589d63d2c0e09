import test from 'ava'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { emptySnapshot } from '../sdk/snapshot.ts'
import { BindingSync } from './binding-sync.ts'
import { CopyLineage } from './copy-lineage.ts'
import type { KubeApi } from './kube-api.ts'
import { crashCountsOf, lostEvictions, missedCrashes } from './missed-crashes.ts'
import { NamespaceApi } from './namespace-api.ts'
import { referencesIn } from './references.ts'
import { stuckPodOf } from './stuck-pods.ts'
import { WorkloadVerdicts } from './workload-verdicts.ts'
import { WorkloadWatch } from './workload-watch.ts'
import { whyIdle } from './workloads.ts'

const NEW = 'config-konor-0123456789'
const UNREADY = { ready: false, state: { running: {} } }
const LOOPING = { ready: false, restartCount: 2, state: { waiting: { reason: 'CrashLoopBackOff' } } }
const FULL = { reason: 'Evicted', message: 'Usage of EmptyDir volume "logs" exceeds the limit "1Mi". ' }

const specOf = (values = NEW, image = 'shop:1', other = 'flags') => ({
  containers: [{ name: 'app', image, envFrom: [values, other].map(name => ({ configMapRef: { name } })) }],
})
const [OLD_SPEC, NEW_SPEC] = [specOf('config'), specOf()]
const isCurrent = (object: KubeObject): boolean => referencesIn(object).some(({ name }) => name === NEW)

function workload(spec: object, available: number, more: object = {}, status: object = {}): KubeObject {
  return {
    apiVersion: 'apps/v1',
    kind: 'updateStrategy' in more ? 'StatefulSet' : 'Deployment',
    metadata: { name: 'db', namespace: 'shop', generation: 1 },
    spec: { replicas: 2, progressDeadlineSeconds: 60, template: { spec }, ...more },
    status: {
      observedGeneration: 1,
      replicas: 2,
      updatedReplicas: 2,
      availableReplicas: available,
      ...status,
    },
  }
}

function pod(index: number, spec: object, container: object = {}, status: object = {}): KubeObject {
  const own = { name: 'app', ready: true, restartCount: 0, ...container }
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: `db-${index}`,
      uid: String(index),
      ownerReferences: [{ kind: 'StatefulSet', name: 'db' }],
    },
    spec: { ...spec, nodeName: `node-${index}` },
    status: {
      conditions: [{ type: 'Ready', status: own.ready ? 'True' : 'False' }],
      containerStatuses: [own],
      ...status,
    },
  }
}

/** Returns a function that makes one pass, a minute after the last. `before` are the pods before the change. */
function watching(
  before: readonly KubeObject[] | null = [pod(8, OLD_SPEC), pod(9, OLD_SPEC)],
  lineage = new CopyLineage(),
) {
  const watch = new WorkloadWatch(new Map([['config', lineage]]), false)
  let nowMs = 0
  const pass = (one: KubeObject, pods: readonly KubeObject[], evictions: object[] = []) =>
    watch.judge({
      workload: one,
      pods,
      evictions: evictions as never,
      isCurrent,
      activation: 1,
      nowMs: (nowMs += 60_000),
    })
  if (before !== null) pass(workload(OLD_SPEC, 2), before)
  return pass
}

const OTHER_GROUP = specOf(NEW, 'shop:1', 'flags-konor-0123456789')
const NEW_IMAGE = specOf(NEW, 'shop:2')
const NO_IMAGE = { ready: false, state: { waiting: { reason: 'ImagePullBackOff' } } }
const NO_NODE = { conditions: [{ type: 'PodScheduled', status: 'False' }], containerStatuses: [] }

for (const [situation, isEvidence, spec, pods, before] of [
  ['a crash loop', true, NEW_SPEC, [pod(0, NEW_SPEC, LOOPING)]],
  [
    'a crash loop after a restart of kube-sync',
    true,
    NEW_SPEC,
    [pod(9, OLD_SPEC), pod(0, NEW_SPEC, LOOPING)],
    null,
  ],
  [
    'an unready pod beside one without a node',
    true,
    NEW_SPEC,
    [pod(0, NEW_SPEC, {}, NO_NODE), pod(1, NEW_SPEC, UNREADY)],
  ],
  ['a crash loop of the old image during a deploy', true, NEW_IMAGE, [pod(0, NEW_SPEC, LOOPING)]],
  ['a crash loop of a new image', false, NEW_IMAGE, [pod(0, NEW_IMAGE, LOOPING)]],
  [
    'a new image after a restart of kube-sync',
    false,
    NEW_IMAGE,
    [pod(9, NEW_SPEC), pod(0, NEW_IMAGE, LOOPING)],
    null,
  ],
  ["another group's value", false, OTHER_GROUP, [pod(0, OTHER_GROUP, UNREADY)]],
  ["another group's rolled-back value", false, NEW_SPEC, [pod(9, NEW_SPEC), pod(0, OTHER_GROUP, LOOPING)]],
  [
    'an earlier failure',
    false,
    NEW_SPEC,
    [pod(0, NEW_SPEC, LOOPING)],
    [pod(8, OLD_SPEC), pod(9, OLD_SPEC, LOOPING)],
  ],
  ['a missing image', false, NEW_SPEC, [pod(0, NEW_SPEC, NO_IMAGE)]],
  ['a pod without a node', false, NEW_SPEC, [pod(0, NEW_SPEC, {}, NO_NODE)]],
] as const)
  test(`${situation} is ${isEvidence ? '' : 'no '}evidence against the values`, t => {
    const pass = watching(before)
    pass(workload(spec, 1), pods)
    t.like(pass(workload(spec, 1), pods).blocker, { isFinal: isEvidence, isExternal: !isEvidence })
  })

test("a chart's value is no evidence against a change, unless the chart has reverted it", t => {
  const isEvidence = (...steps: [digest: string, name: string][]) => {
    const lineage = new CopyLineage()
    for (const [digest, name] of [['old', 'first'] as const, ...steps])
      lineage.observe(digest, [{ kind: 'ConfigMap', name, equalsOriginal: false }])
    return watching(undefined, lineage)(workload(NEW_SPEC, 1), [pod(0, NEW_SPEC, LOOPING)]).blocker?.isFinal
  }
  t.false(isEvidence(['new', 'baking'], ['new', NEW]))
  t.false(isEvidence(['old', 'chart'], ['new', NEW]))
  t.true(isEvidence(['new', NEW], ['new', 'chart'], ['new', NEW]))
})

test("a chart's new checksum is another cause, but a manual restart is none", t => {
  const isEvidence = (name: string) => {
    const metadata = { name: 'db-0', annotations: { [name]: '1' } }
    const deployed = workload(NEW_SPEC, 1, { template: { metadata, spec: NEW_SPEC } })
    return watching()(deployed, [{ ...pod(0, NEW_SPEC, LOOPING), metadata }]).blocker?.isFinal
  }
  t.deepEqual(['checksum/secret', 'kubectl.kubernetes.io/restartedAt'].map(isEvidence), [false, true])
})

test('only the restarts and evictions after a checkpoint were missed', t => {
  const evicted = (index: number) => pod(index, NEW_SPEC, UNREADY, { phase: 'Failed', ...FULL })
  const counted = { counts: crashCountsOf([pod(0, NEW_SPEC, { restartCount: 1 }), evicted(1)]), at: '2026' }
  const pods = [pod(0, NEW_SPEC, { restartCount: 3 }), evicted(1), evicted(2)]
  const events = Object.entries({ 'db-3': '2025', 'db-4': '2027', 'db-cache-5': '2027' }).map(
    ([name, creationTimestamp]) =>
      Object({ ...FULL, metadata: { creationTimestamp }, involvedObject: { name, uid: name } }),
  )
  const lost = lostEvictions(workload(NEW_SPEC, 2, { updateStrategy: {} }), pods, events, counted)
  t.deepEqual(
    missedCrashes([...pods, ...lost], counted)
      .join()
      .match(/db-\S+/g),
    ['db-0', 'db-0', 'db-2', 'db-4'],
  )
})

test('a quota is named', t => {
  const conditions = [{ type: 'ReplicaFailure', status: 'True', message: 'exceeded quota: pods' }]
  t.regex(watching()(workload(NEW_SPEC, 1, {}, { conditions }), []).blocker?.why ?? '', /exceeded quota/)
})

test('a restart with another possible cause is no crash, but the bake waits while that pod runs', t => {
  const pass = watching()
  const next = (index: number, restartCount: number) =>
    pass(workload(NEW_IMAGE, 2), [pod(index, NEW_IMAGE, { restartCount })])
  t.is(next(0, 0).blocker, undefined)
  t.is(next(0, 1).crash, undefined)
  t.true(next(0, 1).blocker?.isExternal)
  t.is(next(1, 0).blocker, undefined)
})

test("an eviction for the pod's own usage is one crash, and the third is a crash loop", t => {
  const pass = watching()
  const available = workload(NEW_SPEC, 2)
  const evicted = (index: number, why = FULL) => [pod(index, NEW_SPEC, UNREADY, { phase: 'Failed', ...why })]
  t.is(
    pass(available, evicted(0, { ...FULL, message: 'The node had condition: [DiskPressure]. ' })).crash,
    undefined,
  )
  t.regex(pass(available, evicted(1)).crash ?? '', /db-1 was evicted: Usage/)
  t.is(pass(available, [...evicted(1), pod(2, NEW_SPEC)]).crash, undefined)
  t.like(pass(available, [], [{ ...FULL, involvedObject: { uid: '2' } }]), {
    crash: `pod db-2 was evicted: ${FULL.message.trim()}`,
    blocker: undefined,
  })
  t.true(pass(available, evicted(3)).blocker?.isFinal)
})

test('a StatefulSet is no evidence until the pods that it replaces automatically are updated', t => {
  const set = (updateStrategy: object, updatedReplicas: number) =>
    workload(NEW_SPEC, 2, { updateStrategy }, { updatedReplicas })
  t.regex(whyIdle(set({ type: 'OnDelete' }, 1)) ?? '', /does not replace/)
  const blocker = (updated: number) =>
    watching()(set({ rollingUpdate: { partition: 1 } }, updated), []).blocker
  t.like(blocker(0), { isFinal: false })
  t.is(blocker(1), undefined)
})

test('a pod that starts is routine, but not one that lost its readiness or never gets it', t => {
  const isRoutine = (...earlier: object[]) => {
    const pass = watching()
    return [...earlier, UNREADY]
      .map(one =>
        pass(workload(NEW_SPEC, one === UNREADY ? 1 : 2), [pod(0, NEW_SPEC), pod(1, NEW_SPEC, one)]),
      )
      .at(-1)?.blocker?.isRoutine
  }
  t.deepEqual([isRoutine(), isRoutine({}), isRoutine(UNREADY)], [true, false, false])
})

test('restarts from long ago do not make one exit a crash loop', t => {
  const exitAt = (time: string) => ({ terminated: { exitCode: 1, finishedAt: `2026-01-01T${time}:00Z` } })
  const isFinal = (earlier: string) => {
    const container = { ready: false, restartCount: 5, state: exitAt('12:00'), lastState: exitAt(earlier) }
    return watching()(workload(NEW_SPEC, 1), [pod(0, NEW_SPEC, container)]).blocker?.isFinal
  }
  t.deepEqual([isFinal('11:59'), isFinal('03:00')], [true, false])
})

test('one stuck pod of a StatefulSet is deleted at a time, and any other unready pod is named', t => {
  const stuck = (pods: KubeObject[], updateStrategy = {}, isRolledBack = false) =>
    stuckPodOf({ workload: workload(NEW_SPEC, 0, { updateStrategy }), pods, isCurrent }, () => isRolledBack)
      ?.metadata.name
  const [first, second, slow] = [
    pod(0, OLD_SPEC, LOOPING),
    pod(1, OLD_SPEC, LOOPING),
    pod(0, OLD_SPEC, UNREADY),
  ]
  t.is(stuck([second, first]), 'db-0')
  t.is(stuck([second]), undefined)
  const waiting = { reason: 'CreateContainerConfigError', message: "couldn't find key A" }
  t.is(stuck([pod(0, OLD_SPEC, { ready: false, state: { waiting } })]), undefined)
  t.is(stuck([pod(0, NEW_SPEC, UNREADY), second]), undefined)
  t.is(stuck([pod(0, NEW_SPEC), second]), 'db-1')
  t.is(stuck([first], { type: 'OnDelete' }), undefined)
  t.is(stuck([first], { rollingUpdate: { partition: 1 } }), undefined)
  t.deepEqual([stuck([slow]), stuck([slow], {}, true)], [undefined, 'db-0'])
  t.regex(
    watching()(workload(NEW_SPEC, 0, { updateStrategy: {} }), [slow]).blocker?.why ?? '',
    /pod db-0 .*delete it/,
  )
})

const portsOf = (api: KubeApi) => ({ api, clock: new VirtualClock(), print: () => undefined })

test('with follow, a pod of a StatefulSet that lacks a key is replaced', async t => {
  const waiting = { reason: 'CreateContainerConfigError', message: "couldn't find key A" }
  const pods = [pod(0, OLD_SPEC, { ready: false, state: { waiting } })]
  const state = {
    workloads: [workload(NEW_SPEC, 0, { updateStrategy: {} })],
    stored: [],
    pods,
    isCurrent,
    activation: 1,
  }
  for (const isFollowed of [false, true]) {
    const methods: string[] = []
    const api: KubeApi = async method => void methods.push(method)
    const verdicts = new WorkloadVerdicts(new Map(), new NamespaceApi('shop', api), portsOf(api))
    await verdicts.judge({ ...state, isFollowed })
    t.is(methods.includes('DELETE'), isFollowed)
  }
})

/** Returns a function that judges a StatefulSet with the template `spec`. */
function judging(api: KubeApi) {
  const lineage = new CopyLineage()
  const verdicts = new WorkloadVerdicts(
    new Map([['config', lineage]]),
    new NamespaceApi('shop', api),
    portsOf(api),
  )
  return async (spec: object, pods: readonly KubeObject[]) => {
    const name = referencesIn(spec)[0]?.name ?? ''
    lineage.observe(name, [{ kind: 'ConfigMap', name, equalsOriginal: false }])
    const [verdict] = await verdicts.judge({
      workloads: [workload(spec, 2, { updateStrategy: {} }, { readyReplicas: 2 })],
      stored: [],
      pods,
      isCurrent: one => referencesIn(one)[0]?.name === name,
      activation: 1,
    })
    return verdict
  }
}

test('an unready pod is deleted after a rollback, but not while it awaits an update', async t => {
  const requests: string[] = []
  const pass = judging(async (method, path) => void requests.push(`${method} ${path.split('/').at(-1)}`))
  await pass(OLD_SPEC, [pod(0, OLD_SPEC), pod(1, OLD_SPEC)])
  for (const first of [{}, UNREADY]) await pass(NEW_SPEC, [pod(0, OLD_SPEC, first), pod(1, NEW_SPEC)])
  await pass(specOf('config-konor-aaaaaaaaaa'), [pod(0, OLD_SPEC), pod(1, NEW_SPEC, UNREADY)])
  for (const second of [{}, UNREADY]) await pass(OLD_SPEC, [pod(0, OLD_SPEC), pod(1, NEW_SPEC, second)])
  t.deepEqual(requests, ['DELETE db-1'])
})

test('a failed list of events delays the verdict on a lost pod, unless the Role forbids it', async t => {
  for (const status of [429, 403]) {
    let isFailing = true
    const pass = judging(async () => {
      if (isFailing) throw new KonorError('KONOR_KUBE_UNAVAILABLE', 'no events', { details: { status } })
      return Object({ items: [{ ...FULL, involvedObject: { uid: '1' } }] })
    })
    const next = (index: number) => pass(NEW_SPEC, [pod(0, NEW_SPEC), pod(index, NEW_SPEC)])
    await next(1)
    t.is((await next(2))?.blocker?.isExternal === true, status === 429)
    isFailing = false
    t.is((await next(2))?.crash !== undefined, status === 429)
    t.deepEqual(await next(2), { blocker: undefined, crash: undefined })
  }
})

test('an update that waits for an outdated admission policy is no evidence against the values', async t => {
  const api: KubeApi = async (_method, path, body) => {
    if (path.includes('/serviceaccounts/'))
      return Object({
        kind: 'ServiceAccount',
        metadata: { resourceVersion: '2', labels: { 'konorkestra/cached': '1' } },
      })
    const items = path.includes('/deployments') ? [workload(OLD_SPEC, 2)] : []
    return Object(body ?? { apiVersion: 'apps/v1', metadata: {}, items })
  }
  const ports = portsOf(api)
  ports.clock.startTimer = (_delayMs, fire) => {
    fire()
    return () => undefined
  }
  const sync = new BindingSync({ group: 'shop', namespace: 'shop', configMap: 'config' }, ports)
  const { blockers } = await sync.pass({ snapshot: { ...emptySnapshot('shop'), values: { A: '1' } } })
  t.regex(blockers[0]?.why ?? '', /policy is outdated/)
  t.true(blockers.every(({ isExternal }) => isExternal))
  const rollback = await sync.pass({ snapshot: emptySnapshot('shop') })
  t.false(rollback.blockers.some(({ why }) => why.includes('policy')))
  t.regex(String(rollback.warnings), /policy is outdated/)
})
