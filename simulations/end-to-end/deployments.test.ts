import { join } from 'node:path'
import test from 'ava'
import { PASSWORD } from '../../agent/engines/modules.test.kit.ts'
import { connect } from '../../agent/sdk/connect.ts'
import type { JobLogView } from '../../runtime/core/contract/deployment-views.ts'
import type { GroupView } from '../../runtime/core/contract/views.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { DB, filesWith, startPlatform } from './platform.test.kit.ts'

test('a deployment is created once, reaches a process, and destroys resources only with approval', async t => {
  const platform = await startPlatform(t, 'script')
  const { order, ended, inState, rolloutAction: steer, world, ask, deployment, home } = platform
  t.regex((await order({ size: 'huge' })).detail ?? '', /\/spec\/with\/size expected .*small/)
  t.regex((await order({ colour: 'red' })).detail ?? '', /colour/)
  const first = await order()
  t.regex((await deployment()).waitsFor ?? '', /an agent with --engine script/)
  await platform.agent('n1', await platform.tokenOf('shop'))
  const program = await connect({
    group: 'shop',
    process: 'orders',
    socket: join(home, 'n1.sock'),
    connectTimeoutMs: 60_000,
  })
  t.teardown(() => program.close())
  await platform.runner('r1', 'runners')
  t.like(await ended(first), { state: 'succeeded', kind: 'deploy' })
  await pollUntil('the process has the password', () => program.get('password', '') === PASSWORD)
  const made = await deployment()
  t.like(made, { state: 'ready', on: 'r1', version: 1, outputs: { host: 'small.db.example' } })

  await platform.apply('Offer', { name: 'postgres' }, { ...platform.offer, about: 'newer' })
  await platform.apply('Group', { name: 'shop' }, { sets: ['/base'], policy: 'eventual' })
  t.like(await ended(await order()), { state: 'succeeded' })
  t.like(await deployment(), { version: 1, latest: 2, rollout: made.rollout })
  t.deepEqual((await ask<GroupView>('GET', 'groups/shop')).sets, [DB, '/base'])

  t.is((await ask('PUT', `config${DB}/host`, { value: 'by hand' })).status, 409)
  await ended(await ask('PUT', 'config/base/password', { value: 'older' }))
  t.like(await deployment(), { overridden: [{ group: 'shop', by: '/base', keys: ['password'] }] })
  await ended(await platform.apply('ConfigSet', { path: DB }, { entries: { pool: 5 } }))
  t.like(await deployment(), { outputs: { host: 'small.db.example' } })
  t.is((await ask('DELETE', `config${DB}/?force=true`)).status, 409)
  await ended(await ask('DELETE', `config${DB}/pool`))
  const files = { ...platform.offer.files, 'db/plan': 'other' }
  const offerDiff = await platform.apply(
    'Offer',
    { name: 'postgres' },
    { ...platform.offer, about: 'newer', files },
    undefined,
    'diff',
  )
  t.like(offerDiff, { documents: [{ changes: [{ key: 'file db/plan' }] }] })

  const aborted = await order({ size: 'large' })
  t.regex((await inState('paused')).waitsFor ?? '', /replace db \(size cannot be changed in place\)/)
  await steer('abort')
  t.like(await ended(aborted), { state: 'cancelled' })
  t.truthy((await inState('ready')).held)
  t.deepEqual(world.effects(), ['made'])
  await steer('retry')
  await inState('paused')
  await ended(await steer('promote'))
  await pollUntil('the process has the new host', () => program.get('host', '') === 'large.db.example')

  world.set('tampered')
  t.like(await platform.diff({ size: 'large' }), { changed: true, deployments: [{ counts: { change: 1 } }] })
  t.like(await deployment(), { state: 'drifted' })
  t.like(await ended(await order({ size: 'large' })), { state: 'failed' })
  t.like(await ended(await steer('retry')), { state: 'succeeded' })

  await platform.apply('Schema', { path: '/db' }, { schema: { required: ['host'] } })
  await platform.apply('Namespace', { path: '/shop' }, { schema: '/db', approvals: 0 })
  await ask('DELETE', `deployments${DB}`)
  t.like(await inState('paused'), { plan: { destroy: 1 } })
  await ended(await steer('promote'))
  t.is((await deployment()).status, 404)
  await pollUntil('the process has no host', () => program.get('host', '') === '')
  await platform.until(
    'its ConfigSet is gone',
    () => ask('GET', `config${DB}/`),
    ({ status }) => status === 404,
  )
  t.deepEqual(world.effects(), ['made', 'destroyed', 'made', 'destroyed'])
  const { parts } = await ask<JobLogView>('GET', `jobs/${first.id}/log`)
  t.regex(parts.flatMap(({ lines }) => lines).join('\n'), /making db[^]*password is \(sensitive\)/)
  t.false(platform.central.stderr.includes(PASSWORD))
  t.deepEqual(filesWith(join(home, 'central'), `password is ${PASSWORD}`), [])
})

test('editors deploy, other publishers approve the plan, and outsiders see no offer', async t => {
  const platform = await startPlatform(t, 'script')
  const { apply, ask, order, rolloutAction: steer, inState, ended, world } = platform
  const keyOf = async (name: string, ...teams: string[]) =>
    (await ask<{ key: string }>('POST', 'keys', { name, teams })).key
  const [dev, ana, ben, eve] = [
    await keyOf('dev', 'devs'),
    await keyOf('ana', 'leads'),
    await keyOf('ben', 'leads'),
    await keyOf('eve', 'others'),
  ]
  await apply(
    'Namespace',
    { path: '/shop' },
    { roles: { editor: ['devs'], publisher: ['leads'] }, approvals: 1 },
  )
  await apply('Namespace', { path: '/base' }, { roles: { publisher: ['devs', 'leads'] }, approvals: 0 })
  await apply('Offer', { name: 'postgres' }, { ...platform.offer, for: ['devs', 'leads'] })
  await platform.runner('r1', 'runners')
  t.like(await ask('GET', 'catalog', undefined, eve), { items: [] })
  t.is((await order({}, eve)).status, 403)
  t.is((await apply('Offer', { name: 'postgres' }, platform.offer, ana)).status, 403)
  const job = await order({}, ana)
  t.truthy(job.id, JSON.stringify(job))
  t.regex((await inState('paused')).waitsFor ?? '', /approval 1 of 1/)
  t.is((await ask('GET', `deployments${DB}`, undefined, eve)).status, 403)
  t.is((await ask('GET', `jobs/${job.id}/log`, undefined, eve)).status, 403)
  t.is((await steer('promote', dev)).status, 403)
  t.like(await steer('promote', ana), { code: 'KONOR_REQUEST_OWN' })
  await ask('POST', 'freeze', {})
  await steer('promote', ben)
  t.regex((await inState('changing')).waitsFor ?? '', /^konor thaw: .* froze the cluster/)
  t.deepEqual(world.effects(), [])
  await ask('POST', 'thaw', {})
  t.like(await ended(job), { state: 'succeeded' })

  const spec = { uses: 'postgres', with: { world: world.folder } }
  await apply('Deployment', { path: DB }, spec, dev)
  t.regex((await inState('paused')).waitsFor ?? '', /change no resources\. Requested settings: for null/)
  await steer('abort', dev)
  t.like(await ended(await order({}, dev)), { state: 'succeeded' }, 'repeating it needs no approval')
})
