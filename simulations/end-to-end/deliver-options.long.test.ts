import test from 'ava'
import { OWN_CLUSTER } from '../../agent/engines/deliver/application.ts'
import { argoTests, TEAM_NAMESPACE } from '../../agent/engines/deliver/argo.test.kit.ts'
import type { SyncView } from '../../runtime/core/contract/source-views.ts'
import { CHART, FILE, HOME, NAME, startDelivery } from './deliver.test.kit.ts'
import { DB } from './platform.test.kit.ts'

const { argo, aloneWithArgo } = argoTests(test)

function offerOf(argocd: object | boolean, choice: object = {}): object {
  const engines = [
    { helm: 'web', runners: 'runners', deliver: { git: 'team', path: 'staging/{name}', argocd }, ...choice },
  ]
  return { form: { properties: { size: {}, extra: {} } }, engines, files: CHART }
}

aloneWithArgo(
  'delivery works to a synced source, and a drift check finds an edit without repairing it',
  async t => {
    const { repository, apply, ask, konor, inState, until, deployment, remove, isGone } =
      await startDelivery(t)
    await apply('Source', { name: 'team' }, { url: repository.url })
    await apply('Offer', { name: 'web' }, { ...offerOf(true), driftCheckInterval: '10s' })
    t.like(await konor(['deploy', 'web', DB, 'size=small', '--wait']), { code: 0 })
    t.like(await konor(['wait', `deployment${DB}`, '--for=ready']), {
      code: 0,
      out: `deployment${DB} ready\n`,
    })
    t.like(await ask<SyncView>('POST', 'gitops/sync', { source: 'team' }), {
      source: { status: { state: 'synced', commit: repository.head() } },
    })
    t.like(await until('the drift check has run', deployment, one => one.driftCheckedAt !== undefined), {
      state: 'ready',
    })
    const edited = repository.edit({ [FILE]: 'mine\n' })
    t.regex((await inState('drifted')).waitsFor ?? '', /Ana changed it/)
    t.deepEqual([repository.head(), (await argo.syncsOf(NAME)).length], [edited, 1])
    await remove()
    await isGone()
  },
)

aloneWithArgo('the Application is created, kept and deleted where the offer specifies', async t => {
  const { apply, order, ended, remove, isGone } = await startDelivery(t)
  const argocd = { namespace: TEAM_NAMESPACE, project: 'shop', destination: 'prod' }
  const upgrade = async (version: number, change: object) => {
    await apply('Offer', { name: 'web' }, offerOf({ ...argocd, ...change }))
    return ended(await apply('Deployment', { path: DB }, { uses: 'web', version, with: { size: 'small' } }))
  }
  for (const project of ['shop', 'other']) await argo.addProject(project)
  await argo.call('POST', '/api/v1/namespaces/argocd/secrets', {
    metadata: { name: 'prod', labels: { 'argocd.argoproj.io/secret-type': 'cluster' } },
    stringData: { name: 'prod', server: OWN_CLUSTER },
  })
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

aloneWithArgo('the operation waits for `ready` after Argo CD reports Healthy', async t => {
  const { apply, order, ended, remove, isGone } = await startDelivery(t)
  await apply('Offer', { name: 'web' }, offerOf(true, { ready: ['ConfigMap#Ready'], timeout: '20s' }))
  const { reason = '' } = await ended(await order('small'))
  t.regex(reason, new RegExp(`ConfigMap/${NAME}.*it has no condition Ready yet`))
  await remove()
  await isGone()
})
