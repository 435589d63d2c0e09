import { join } from 'node:path'
import test from 'ava'
import type { ArgoOptions } from '../../../actors/domain/delivery.ts'
import { BranchFolder } from '../../../runtime/lib/git/branch-folder.ts'
import { createEngines } from '../../create-engines.ts'
import { runnerOf } from '../conformance.test.kit.ts'
import { Cluster } from '../kubernetes/cluster.ts'
import { kubernetesEngine } from '../kubernetes/kubernetes.ts'
import type { KubeObject } from '../kubernetes/objects.ts'
import { parseArgoRule, refuseDisallowed } from './argo-allow.ts'
import { annotatedForArgo, EARLIER_ANNOTATORS } from './argo-annotations.ts'
import { errorOf, NAMES, startDelivering } from './deliver.test.kit.ts'
import { withGitOpsDelivery } from './gitops-delivery.ts'
import { withHealthDetails } from './health.ts'
import { syncNotesOf } from './hooks.ts'
import { planFiles } from './plan-files.ts'
import { readPermitted } from './preflight.ts'
import { filesOf, renderFolder } from './render.ts'
import { readJson, type DeliveryState } from './saved-delivery.ts'

const OPTIONS = 'argocd.argoproj.io/sync-options'

function objectOf(type: string, annotations: Record<string, string>): KubeObject {
  const [apiVersion = '', kind = ''] = type.split(' ')
  return { apiVersion, kind, metadata: { name: 'x', annotations } }
}

test("a runner's rule restricts project, namespace, destination and path, including their defaults", t => {
  const rules = ['project=shop-* path=/shop', 'project=bank,namespace=bank,destination=in-cluster'].map(
    parseArgoRule,
  )
  const check = (path: string, argocd: ArgoOptions | boolean) => () =>
    refuseDisallowed(rules, path, { git: 'team', path: '{name}', argocd })
  const bank = { project: 'bank', namespace: 'bank' }
  t.notThrows(check('/shop/web', { project: 'shop-web', destination: 'prod' }))
  t.notThrows(check('/any', { ...bank, destination: 'https://kubernetes.default.svc' }))
  t.notThrows(check('/any', bank))
  t.notThrows(check('/any', false))
  t.throws(check('/shop/web', true), { message: /does not allow the Argo CD project default/ })
  t.throws(check('/shopping/web', { project: 'shop-web' }))
  t.throws(check('/any', { project: 'bank' }))
  t.throws(check('/any', { ...bank, destination: 'prod' }))
  for (const text of [
    '',
    'shop',
    'path=/shop',
    'project=a project=b',
    'project=a cluster=b',
    'project=a path=b',
  ])
    t.throws(() => parseArgoRule(text), { message: /--argocd-allow: expected/ })
})

test('a runner with rules has no other way to create an Application', async t => {
  const rules = [parseArgoRule('project=shop')]
  const engine = withGitOpsDelivery(kubernetesEngine('/nowhere'), '/nowhere', renderFolder, rules)
  t.regex(errorOf(await runnerOf(t, 'kubernetes', engine).plan()), /accepts only offers with deliver/)
  t.throws(() => createEngines(['script'], ['project=shop']), { message: /bypass --argocd-allow/ })
})

test('an expired Job in another cluster leaves the health of a workload unknown', async t => {
  const cluster = new Cluster('kubectl', async () => ({ code: 0, stdout: '', stderr: '' }))
  const basis = { objects: [], hasSuspended: false, expiringJobs: [objectOf('batch/v1 Job', {})] }
  const beside = (kind: string) => {
    const resources = [
      { kind: 'Job', name: 'x', status: 'OutOfSync' },
      { kind, name: 'x', status: 'Synced' },
    ]
    const status = { health: { status: 'Missing' }, resources }
    return withHealthDetails(
      cluster,
      { ...objectOf('argoproj.io/v1alpha1 Application', {}), status } as never,
      basis,
    )
  }
  t.like(await beside('Deployment'), { hasUnknownHealth: true })
  t.like(await beside('ConfigMap'), { hasUnknownHealth: false })
})

test('a denied read is reported, and any other failed read is an error', async t => {
  const read = (stderr: string) => {
    const cluster = new Cluster('kubectl', async (_, [verb]) =>
      verb === 'get'
        ? { code: 1, stdout: '', stderr }
        : { code: 0, stdout: 'secrets v1 true Secret', stderr: '' },
    )
    return readPermitted(cluster, [objectOf('v1 Secret', {})])
  }
  const denial =
    'Error from server (Forbidden): secrets "x" is forbidden: User "runner" cannot get resource\n'
  t.like(await read(denial), { denied: [{ kind: 'Secret' }] })
  for (const stderr of [`${denial}Error from server (InternalError): etcd`, 'The connection was refused'])
    await t.throwsAsync(read(stderr), { message: /kubectl get exited with code 1/ })
})

test('--replace is rejected instead of ignored', async t => {
  const planned = await startDelivering(t).plan('small', { flags: { replace: ['ConfigMap/a'] } })
  t.regex(errorOf(planned), /--replace does not work with deliver/)
})

test('an object that a sync recreates gets a note, and needs approval unless its kind is stateless', t => {
  const noteOf = (type: string, annotations: Record<string, string>) =>
    syncNotesOf([objectOf(type, annotations)], '', () => true)[0]
  t.deepEqual(noteOf('batch/v1 Job', { 'helm.sh/hook': 'post-install' }), {
    kind: 'hook',
    address: 'Job/x',
    text: 'Job/x is a PostSync hook: Argo CD runs it at every sync, not only at the install, and deletes it and creates it again.',
  })
  const held = { kind: 'hook', needsApproval: true }
  t.like(noteOf('apps/v1 StatefulSet', { 'argocd.argoproj.io/hook': 'Sync' }), held)
  t.like(noteOf('db.example/v1 Job', { 'helm.sh/hook': 'test, pre-upgrade' }), held)
  t.like(noteOf('v1 PersistentVolumeClaim', { [OPTIONS]: 'Force=true,Replace=true' }), held)
  t.is(noteOf('v1 Secret', { 'helm.sh/hook': 'pre-rollback' }), undefined)
  t.is(noteOf('v1 Secret', { 'argocd.argoproj.io/hook': 'Skip' }), undefined)
})

test("a large object gets server-side apply in addition to the author's sync options", t => {
  const optionsOf = (text: string, given: string) =>
    annotatedForArgo({ ...objectOf('v1 ConfigMap', { [OPTIONS]: given }), data: { text } }).metadata
      .annotations?.[OPTIONS]
  t.is(optionsOf('a'.repeat(50_000), 'Prune=false'), 'Prune=false')
  t.is(optionsOf('<'.repeat(50_000), 'Prune=false'), 'Prune=false,ServerSideApply=true')
  t.is(optionsOf('<'.repeat(50_000), 'ServerSideApply=false'), 'ServerSideApply=false')
})

test('files delivered without the annotations are not drift, and a retry adds them', async t => {
  const { plan, apply, site, home, url } = startDelivering(t)
  const size = 'x'.repeat(250_000)
  await plan(size)
  await apply()
  const noted = await readJson<DeliveryState>(join(site(), 'state'))
  const state = noted && { ...noted, home: { ...noted.home, argoNamespace: 'argocd' } }
  const objects = [{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: NAMES.name }, data: { size } }]
  const delivery = { source: 'team', url, branch: 'main', folder: `apps/${NAMES.name}` }
  const planning = {
    location: { delivery, copyFolder: '', seenFile: '' },
    branch: new BranchFolder(join(home, 'copy.git'), delivery, delivery.folder),
    names: NAMES,
    state,
    wanted: filesOf(objects, NAMES, annotatedForArgo),
    earlier: EARLIER_ANNOTATORS.map(annotate => filesOf(objects, NAMES, annotate)),
    leaving: [],
    isDestroy: false,
  }
  t.deepEqual((await planFiles({ ...planning, isRepair: false })).changes, [])
  t.like((await planFiles({ ...planning, isRepair: true })).changes, [{ action: 'change' }])
})
