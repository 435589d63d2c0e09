import test from 'ava'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { clusterTests, finishJob, job, LONG, map, NAME, summarize, secret } from './engines.test.kit.ts'
import type { KubeObject } from './objects.ts'

const { withCluster, api, start } = clusterTests(test)

/** No controller runs, so this StatefulSet has no replicas and the test writes its status. */
function workload(image: string, fields = ''): string {
  const [labels, containers] = ['{ app: web }', `[{ name: web, image: ${image} }]`]
  const template = `{ metadata: { labels: ${labels} }, spec: { containers: ${containers} } }`
  const spec = `{ replicas: 0, selector: { matchLabels: ${labels} }, template: ${template}, ${fields} }`
  return `{ apiVersion: apps/v1, kind: StatefulSet, metadata: { name: web }, spec: ${spec} }`
}

function statefulSet(storage: string, storageClass: string): string {
  const resources = `{ requests: { storage: ${storage} } }`
  const spec = `{ accessModes: [ReadWriteOnce], storageClassName: ${storageClass}, resources: ${resources} }`
  return workload('db', `volumeClaimTemplates: [{ metadata: { name: data }, spec: ${spec} }]`)
}

/** Simulates the controller of the workload at `path` until `result` resolves. */
async function observing(path: string, result: Promise<string>): Promise<string> {
  let text: string | undefined
  void result.then(one => (text = one))
  const observe = async (): Promise<boolean> => {
    const observedGeneration = (await api.call<KubeObject>('GET', path))?.metadata.generation
    await api.call('PATCH', `${path}/status`, { status: { observedGeneration, replicas: 0 } })
    return text !== undefined
  }
  await pollUntil('the apply has ended', observe, LONG)
  return result
}

for (const name of ['helm', 'kubernetes'] as const) {
  withCluster(`${name}: repeating an operation repairs drift, also in a custom resource`, async t => {
    const { world, plan, apply, notes } = await start(t, name, [map('a')])
    const database = `${world.own}/databases/${NAME}`
    await plan({ note: 'ours' })
    await apply()
    await api.call('PATCH', `${world.core}/configmaps/a`, { data: { color: 'red' } })
    await api.call('PATCH', database, { spec: { note: 'theirs' } })
    t.regex(await summarize(plan({ note: 'ours' })), /change ConfigMap\/a/)
    t.deepEqual(notes().toSorted(), ['warning ConfigMap/a', `warning Database/${NAME}`])
    t.is(await summarize(apply()), 'done')
    t.is(await summarize(plan({ note: 'ours' })), '')
  })

  withCluster(`${name}: --force-conflicts overwrites a field that the operation does not change`, async t => {
    const { world, plan, apply, having } = await start(t, name)
    await plan({ note: 'ours' })
    await apply()
    await api.call('PATCH', `${world.own}/databases/${NAME}`, { spec: { note: 'theirs' } })
    await plan({ note: 'ours' }, { ...having([map('a')]), flags: { forceConflicts: true } })
    t.is(await summarize(apply()), 'done')
    t.like(await api.call('GET', `${world.own}/databases/${NAME}`), { spec: { note: 'ours' } })
  })

  withCluster(`${name}: a manual change that was adopted or reverted blocks no later operation`, async t => {
    const { world, plan, apply, only } = await start(t, name)
    const path = `/apis/apps/v1/namespaces/${world.namespace}/statefulsets/web`
    const order = async (image: string, data: string): Promise<string> => {
      await plan({}, only([workload(image), map('a', data)]))
      return observing(path, summarize(apply()))
    }
    const setImage = (image: string) =>
      api.call('PATCH', path, { spec: { template: { spec: { containers: [{ name: 'web', image }] } } } })
    t.is(await order('v1', '{ x: a }'), 'done')
    await setImage('v2')
    await api.call('PATCH', `${world.core}/configmaps/a`, { data: { extra: 'b' } })
    t.is(await order('v2', '{ x: a, extra: b }'), 'done')
    t.is(await order('v3', '{ x: a }'), 'done')
    t.deepEqual((await api.call<KubeObject>('GET', `${world.core}/configmaps/a`))?.data, { x: 'a' })
    await setImage('test')
    await setImage('v3')
    t.is(await order('v4', '{ x: a }'), 'done')
    await setImage('test')
    await setImage('v4')
    await plan({}, only([workload('v5'), map('a')]))
    await setImage('hotfix')
    t.regex(
      await summarize(apply()),
      /conflict: by-hand has set/,
      'a change after the plan is not overwritten',
    )
  })

  withCluster(`${name}: a Job removed by its TTL is drift only if it failed`, async t => {
    const { world, plan, apply, only, logged } = await start(t, name)
    const path = `/apis/batch/v1/namespaces/${world.namespace}/jobs/migrate`
    const order = only([job('migrate', 'ttlSecondsAfterFinished: 60'), map('a')])
    const run = async (end: 'Complete' | 'Failed'): Promise<string> => {
      t.regex(await summarize(plan({}, order)), /add Job\/migrate/)
      const applying = summarize(apply())
      await logged(/waiting for Job\/migrate/)
      await finishJob(api, path, end)
      await applying
      await api.call('DELETE', `${path}?propagationPolicy=Background`)
      return applying
    }
    t.regex(await run('Failed'), /Job\/migrate: Failed is True/)
    t.is(await run('Complete'), 'done')
    t.is(await summarize(plan({}, order)), '')
    await api.call('DELETE', `${world.core}/configmaps/a`)
    t.is(await summarize(plan({}, order)), 'add ConfigMap/a')
    t.is(await summarize(apply()), 'done')
    t.is(await api.call('GET', path), undefined, 'a repair does not run it again')
  })

  withCluster(`${name}: a larger volume expands the existing claims, or fails the plan`, async t => {
    const { world, plan, apply, only, logged, notes } = await start(t, name)
    const path = `/apis/apps/v1/namespaces/${world.namespace}/statefulsets/web`
    const [claim, storageClass] = [`${world.core}/persistentvolumeclaims/data-web-0`, world.namespace]
    const sized = (storage: string) => only([statefulSet(storage, storageClass)])
    const classes = '/apis/storage.k8s.io/v1/storageclasses'
    await api.call('POST', classes, { metadata: { name: storageClass }, provisioner: 'test.example/disk' })
    await plan({}, sized('8Gi'))
    t.is(await observing(path, summarize(apply())), 'done')
    await api.call('POST', `${world.core}/persistentvolumeclaims`, {
      metadata: { name: 'data-web-0' },
      spec: {
        accessModes: ['ReadWriteOnce'],
        storageClassName: storageClass,
        resources: { requests: { storage: '8Gi' } },
      },
    })
    await api.call('PATCH', `${claim}/status`, { status: { phase: 'Bound', capacity: { storage: '8Gi' } } })
    t.regex(
      await summarize(plan({}, sized('20Gi'))),
      /data-web-0: this volume claim cannot grow from 8Gi to 20Gi/,
    )
    t.regex(await summarize(plan({}, only([statefulSet('8Gi', 'fast')]))), /data-web-0: the storageClassName/)
    await plan({}, sized('4Gi'))
    t.deepEqual(notes(), ['warning PersistentVolumeClaim/data-web-0'])
    await api.call('PATCH', `${classes}/${storageClass}`, { allowVolumeExpansion: true })
    const uid = (await api.call<KubeObject>('GET', path))?.metadata.uid
    const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'web', uid }]
    await api.call('POST', `${world.core}/configmaps`, { metadata: { name: 'dependent', ownerReferences } })
    t.is(
      await summarize(plan({}, sized('20Gi'))),
      'replace StatefulSet/web, change PersistentVolumeClaim/data-web-0',
    )
    const applying = observing(path, summarize(apply()))
    await logged(/waiting for PersistentVolumeClaim\/data-web-0: its volume has 8Gi of the requested 20Gi/)
    await api.call('PATCH', `${claim}/status`, { status: { capacity: { storage: '20Gi' } } })
    t.is(await applying, 'done')
    t.truthy(await api.call('GET', `${world.core}/configmaps/dependent`), 'its dependents stay')
    await plan({}, { ...sized('20Gi'), isDestroy: true })
    t.deepEqual(notes(), ['forget PersistentVolumeClaim/data-web-0'])
  })

  withCluster(
    `${name}: --replace recreates one object, and lists the objects for an unknown one`,
    async t => {
      const { world, plan, apply, only } = await start(t, name)
      const order = only([map('a'), map('b')])
      const uid = async () => (await api.call<KubeObject>('GET', `${world.core}/configmaps/a`))?.metadata.uid
      await plan({}, order)
      await apply()
      const before = await uid()
      t.regex(
        await summarize(plan({}, { ...order, flags: { replace: ['a'] } })),
        /no such object.*ConfigMap\/a, ConfigMap\/b/,
      )
      t.is(
        await summarize(plan({}, { ...order, flags: { replace: ['ConfigMap/a'] } })),
        'replace ConfigMap/a',
      )
      t.is(await summarize(apply()), 'done')
      t.not((await uid()) ?? before, before)
      t.is(await summarize(plan({}, order)), '')
    },
  )

  withCluster(
    `${name}: a plan includes outputs and warnings, and fails for an output that cannot exist`,
    async t => {
      const { plan, only, notes, lastPlan } = await start(t, name)
      const deprecated = workload('v1').replace(
        'spec: { containers',
        'spec: { nodeSelector: { beta.kubernetes.io/os: linux }, containers',
      )
      const reading = (output: string) =>
        summarize(plan({}, only([secret('s'), deprecated], { outputs: { password: output } })))
      t.regex(await reading('Secret/other#key'), /does not create Secret\/other: .* Secret\/s$/)
      t.regex(await reading('Secret/s#password'), /Secret\/s has no key password: Its keys are: key$/)
      await reading('Secret/s#key')
      t.deepEqual(lastPlan()?.outputNames, ['password'])
      t.regex(notes().join(), /^warning API server warning: .*deprecated/)
    },
  )
}
