import test from 'ava'
import type { SyncView } from '../../runtime/core/contract/source-views.ts'
import { type KubernetesApi, missingForKubernetes } from '../kit/kubernetes-api.test.kit.ts'
import { testWithout } from '../kit/test-with.test.kit.ts'
import { CHART, FILE, HOME, NAME, startArgoCluster, startDelivery } from './deliver.test.kit.ts'
import { DB } from './platform.test.kit.ts'

const missing = missingForKubernetes()
const withCluster = missing === undefined ? test.serial : testWithout(missing)
const teardowns: (() => void | Promise<void>)[] = []
let api: KubernetesApi

test.before(async () => {
  if (missing !== undefined) return
  api = await startArgoCluster({ teardown: one => teardowns.unshift(one) })
})
test.after.always(async () => {
  for (const one of teardowns) await one()
})

function offerOf(argocd: object | boolean, choice: object = {}): object {
  const engines = [{ helm: 'web', deliver: { git: 'team', path: 'staging/{name}', argocd }, ...choice }]
  return { form: { properties: { size: {}, extra: {} } }, engines, files: CHART }
}

withCluster(
  'delivery works to a synced source, and a drift check finds an edit without repairing it',
  async t => {
    const { repository, argo, apply, ask, konor, inState, until, deployment, remove, isGone } =
      await startDelivery(t, api)
    await apply('Source', { name: 'team' }, { url: repository.url })
    await apply('Offer', { name: 'web' }, { ...offerOf(true), lookEvery: '10s' })
    t.like(await konor(['deploy', 'web', DB, 'size=small', '--wait']), { code: 0 })
    t.like(await konor(['wait', `deployment${DB}`, '--for=ready']), {
      code: 0,
      out: `deployment${DB} ready\n`,
    })
    t.like(await ask<SyncView>('POST', 'gitops/sync', { source: 'team' }), {
      source: { status: { state: 'synced', commit: repository.head() } },
    })
    t.like(await until('the drift check has run', deployment, one => one.lookedAt !== undefined), {
      state: 'ready',
    })
    const edited = repository.edit({ [FILE]: 'mine\n' })
    t.regex((await inState('drifted')).waitsFor ?? '', /Ana changed it/)
    t.deepEqual([repository.head(), argo.syncs.length], [edited, 1])
    await remove()
    await isGone()
  },
)

withCluster('the Application is created, kept and deleted where the offer specifies', async t => {
  const { argo, apply, order, ended, remove, isGone } = await startDelivery(t, api)
  const argocd = { namespace: 'shop-argo', project: 'shop', destination: 'prod' }
  const upgrade = async (version: number, change: object) => {
    await apply('Offer', { name: 'web' }, offerOf({ ...argocd, ...change }))
    return ended(await apply('Deployment', { path: DB }, { uses: 'web', version, with: { size: 'small' } }))
  }
  await api.call('POST', '/api/v1/namespaces', { metadata: { name: argocd.namespace } })
  argo.namespaces.add(argocd.namespace)
  await apply('Offer', { name: 'web' }, offerOf(argocd))
  t.like(await ended(await order('small')), { state: 'succeeded' })
  t.like(await upgrade(3, { project: 'other' }), { state: 'succeeded' })
  t.regex(
    (await upgrade(4, { namespace: 'argocd' })).reason ?? '',
    /cannot change the Argo CD namespace from "shop-argo" to "argocd": delete the deployment first/,
  )
  t.regex(
    (await upgrade(5, { destination: 'https://other.example' })).reason ?? '',
    /cannot change the destination from "prod"/,
  )
  const spec = { project: 'other', destination: { name: 'prod', namespace: HOME } }
  t.like(await argo.applications(), [{ metadata: { namespace: 'shop-argo' }, spec }, undefined])
  await remove()
  await isGone()
  t.deepEqual(await argo.applications(), [])
})

withCluster('the operation waits for `ready` after Argo CD reports Healthy', async t => {
  const { apply, order, ended, remove, isGone } = await startDelivery(t, api)
  await apply('Offer', { name: 'web' }, offerOf(true, { ready: ['ConfigMap#Ready'], timeout: '20s' }))
  const { reason = '' } = await ended(await order('small'))
  t.regex(reason, new RegExp(`ConfigMap/${NAME}.*it has no condition Ready yet`))
  await remove()
  await isGone()
})
