import test, { type ExecutionContext } from 'ava'
import * as fc from 'fast-check'
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { manifest, output, startFakePlatform, deploymentAt } from './fake-platform.test.kit.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import { configSetAddress } from '../../../../actors/domain/address.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 150 : 4

/** app needs db and net, and db needs net. Declared in reverse dependency order. */
const DIAMOND =
  deploymentAt('/app', { db: output('/db#host'), nets: [output('/net#id')] }) +
  deploymentAt('/db', { host: output('/net#id') }) +
  deploymentAt('/net', { id: 'one' })

async function twoTeams(t: ExecutionContext) {
  const platform = await startFakePlatform(t)
  await platform.apply(
    ['ops', 'shop', 'blog']
      .map(
        name =>
          manifest('Team', { name }, { members: [] }) +
          manifest('Namespace', { path: `/${name}` }, { roles: { publisher: [name] }, approvals: 0 }),
      )
      .join(''),
  )
  const [ops, shop, blog] = [
    await platform.member('o', 'ops'),
    await platform.member('s', 'shop'),
    await platform.member('b', 'blog'),
  ]
  await platform.apply(deploymentAt('/ops/net', { id: 'one' }, { share: ['shop'] }), ops)
  return { ...platform, ops, shop, blog }
}

test('dependencies are created first, and one output change causes one apply per dependent', async t => {
  const { apply, applied, world, reads } = await startFakePlatform(t)
  await apply(DIAMOND)
  await apply(deploymentAt('/net', { id: 'two' }))
  t.deepEqual(
    applied,
    ['/net', '/db', '/app', '/net', '/db', '/app'].map(path => `apply ${path}`),
  )
  t.deepEqual(world.get('/app'), { db: 'two', nets: ['two'] })
  t.deepEqual(reads.dependencies('/net').touches?.deployments, ['/db', '/app'])
  await apply(deploymentAt('/net', { id: 'two', other: 1 }))
  t.deepEqual(applied.slice(6), ['apply /net'])
})

test('a cycle is rejected with its full path, even if a later change closes it', async t => {
  const { apply, stack } = await startFakePlatform(t)
  await t.throwsAsync(apply(deploymentAt('/a', { x: output('/a#x') })), { message: /\/a → \/a$/ })
  await apply(DIAMOND)
  const closing = deploymentAt('/other') + deploymentAt('/net', { id: output('/app#db') })
  await t.throwsAsync(apply(closing), { message: /\/net → \/app → (\/db → )?\/net$/ })
  t.is(stack('/other'), undefined)
})

test('a deployment in use cannot be deleted until its dependents are', async t => {
  const { apply, remove, control, applied, condition } = await startFakePlatform(t)
  await apply(DIAMOND)
  await t.throwsAsync(remove('/net'), { code: 'KONOR_ENGINE_IN_USE', message: '/net is used by /app, /db' })
  for (const path of ['/app', '/db', '/net']) await remove(path)
  t.like(condition('/net'), {
    state: 'deleting',
    needsPerson: true,
    waitsFor: 'the 2 deployments that use it to be deleted',
  })
  await t.throwsAsync(apply(deploymentAt('/late', { x: output('/net#id') })), { message: /is being deleted/ })
  for (const path of ['/app', '/db', '/net']) await control('promote', path)
  t.deepEqual(applied.slice(3), ['destroy /app', 'destroy /db', 'destroy /net'])
})

test('a reference persists until an operation without it is applied', async t => {
  const { apply, remove } = await startFakePlatform(t)
  await apply(deploymentAt('/net', { id: 1 }) + deploymentAt('/db', { net: output('/net#id') }))
  await apply(deploymentAt('/db', { fail: 'plan' }))
  await t.throwsAsync(remove('/net'), { code: 'KONOR_ENGINE_IN_USE' })
  await apply(deploymentAt('/db'))
  await t.notThrowsAsync(remove('/net'))
})

test('a dependent waits for a failed dependency, reports that, and continues once it is fixed', async t => {
  const { apply, condition, jobState, world } = await startFakePlatform(t)
  await apply(deploymentAt('/net', { fail: 'apply' }))
  const job = await apply(deploymentAt('/db', { net: output('/net#id') }))
  t.deepEqual(condition('/db'), {
    state: 'changing',
    waitsFor: '/net, which is not created yet',
    needsPerson: true,
  })
  await apply(deploymentAt('/net', { id: 7 }))
  t.is(jobState(job), 'succeeded')
  t.deepEqual(world.get('/db'), { net: 7 })
})

test('a missing or invalid output is reported, immediately if that is already known', async t => {
  const { apply, condition } = await startFakePlatform(t)
  await apply(
    deploymentAt('/net', { id: 'text' }) +
      deploymentAt('/a', { x: output('/net#ip') }) +
      deploymentAt('/b', { count: output('/net#id') }),
  )
  t.regex(condition('/a')?.waitsFor ?? '', /\/net has no output ip \(available: id\)/)
  t.regex(condition('/b')?.waitsFor ?? '', /\/spec\/with\/count expected an integer/)
  await t.throwsAsync(apply(deploymentAt('/c', { x: output('/net#constructor') })), {
    message: /has no output constructor/,
  })
  await t.throwsAsync(apply(deploymentAt('/c', { x: output('/nothing#id') })), {
    message: /deployment \/nothing not found$/,
  })
  await t.throwsAsync(apply(deploymentAt('/c', { x: output('net') })), {
    message: /such as "\/platform\/network#id"/,
  })
})

test('a plan that was approved with older outputs is not applied', async t => {
  const { apply, control, world, condition } = await startFakePlatform(t)
  await apply(deploymentAt('/net', { id: 1 }) + deploymentAt('/db', { size: output('/net#id') }))
  await apply(deploymentAt('/net', { id: 2 }))
  await apply(deploymentAt('/net', { id: 3 }))
  await control('promote', '/db')
  t.is(condition('/db')?.state, 'paused')
  t.deepEqual(world.get('/db'), { size: 1 })
  await control('promote', '/db')
  t.deepEqual(world.get('/db'), { size: 3 })
  await apply(deploymentAt('/net', { id: 2 }))
  t.is(condition('/db')?.state, 'paused', 'an output that comes back is followed again')
})

test('an aborted plan for changed outputs is not recreated, even by a new leader', async t => {
  const { apply, control, retry, condition, failOver, settle } = await startFakePlatform(t)
  await apply(deploymentAt('/net', { id: 1 }) + deploymentAt('/db', { size: output('/net#id') }))
  await apply(deploymentAt('/net', { id: 2 }))
  await control('abort', '/db')
  failOver()
  await settle()
  t.is(condition('/db')?.state, 'ready')
  await retry('/db')
  t.is(condition('/db')?.state, 'paused')
})

test("a sealed output reaches the dependent's runner but is never stored in an operation", async t => {
  const { apply, world, stack, tasks } = await startFakePlatform(t)
  await apply(
    deploymentAt('/a', { password: 'first-secret' }) +
      deploymentAt('/b', { password: output('/a#password') }),
  )
  await apply(deploymentAt('/a', { password: 'second-secret' }))
  t.deepEqual(world.get('/b'), { password: 'second-secret' })
  t.notRegex(JSON.stringify(stack('/b')), /-secret/)
  await apply(deploymentAt('/b', { password: 'its own' }))
  t.deepEqual(tasks.at(-1)?.secrets, ['first-secret', 'second-secret'], 'its state may still hold them')
})

test('a team can reference only deployments shared with it, and learns nothing about others', async t => {
  const { apply, remove, world, condition, ops, shop, blog } = await twoTeams(t)
  const refusal = async (path: string) =>
    (await t.throwsAsync(apply(deploymentAt('/blog/db', { x: output(`${path}#id`) }), blog))).message.replace(
      path,
      '',
    )
  t.is(await refusal('/ops/net'), await refusal('/ops/nothing'))
  await apply(deploymentAt('/shop/db', { x: output('/ops/net#id') }), shop)
  await t.throwsAsync(remove('/ops/net', ops), {
    message: '/ops/net is used by 1 hidden from you (teams: shop)',
  })
  await apply(deploymentAt('/ops/net', { id: 'two' }), ops)
  t.deepEqual(world.get('/shop/db'), { x: 'one' })
  t.regex(condition('/shop/db')?.waitsFor ?? '', /no longer shared with this team/)
})

test("a changed output needs the dependent's approvals, even if no resource changes", async t => {
  const { apply, control, condition, member } = await startFakePlatform(t)
  await apply(deploymentAt('/net', { id: 1 }) + deploymentAt('/shop/app', { note: output('/net#id') }))
  await apply(
    manifest('Team', { name: 'leads' }, { members: [] }) +
      manifest('Namespace', { path: '/shop' }, { roles: { publisher: ['leads'] } }),
  )
  await apply(deploymentAt('/net', { id: 2 }))
  t.regex(
    condition('/shop/app')?.waitsFor ?? '',
    /approval 1 of 1.*change no resources\. A referenced output changed/,
  )
  await control('promote', '/shop/app', await member('lea', 'leads'))
  t.is(condition('/shop/app')?.state, 'ready')
})

test('no dependent is created while its dependency is being destroyed', async t => {
  const { apply, remove, control, applied, stall } = await startFakePlatform(t)
  await apply(deploymentAt('/net', { id: 1 }))
  await remove('/net')
  const resume = stall('/net')
  await control('promote', '/net')
  await apply(deploymentAt('/net', { id: 1 }) + deploymentAt('/db', { net: output('/net#id') }))
  await resume()
  t.deepEqual(applied, ['apply /net', 'destroy /net', 'apply /net', 'apply /db'])
})

test('for any operations, applies follow the graph and ready deployments have current outputs', async t => {
  const path = fc.constantFrom('/a', '/b', '/c', '/d')
  const operation = fc.oneof(
    {
      weight: 3,
      arbitrary: fc.record({
        order: path,
        id: fc.nat(3),
        needs: fc.option(path, { freq: 3 }),
        fails: fc.nat(5),
      }),
    },
    fc.record({ remove: path }),
    {
      weight: 2,
      arbitrary: fc.record({
        steer: path,
        to: fc.constantFrom('promote' as const, 'promote' as const, 'abort' as const),
      }),
    },
  )
  const property = fc.property(fc.array(operation, { minLength: 25, maxLength: 40 }), async operations => {
    const { apply, remove, control, reads, world, stack, condition } = await startFakePlatform(t)
    for (const one of operations) {
      const chosen = 'order' in one && {
        id: one.needs ? output(`${one.needs}#id`) : one.id,
        ...(one.fails === 0 && { fail: 'apply' }),
      }
      await (
        'order' in one
          ? apply(deploymentAt(one.order, chosen || {}))
          : 'remove' in one
            ? remove(one.remove)
            : control(one.to, one.steer)
      ).catch((thrown: unknown) => {
        if (!isKonorError(thrown) || thrown.code === 'KONOR_KERNEL_INPUT_FAULTED') throw thrown
      })
      const { nodes, edges } = reads.dependencies()
      const place = (of: string): number => nodes.findIndex(node => node.path === of)
      if (edges.some(({ from, to }) => place(to) < 0 || place(to) >= place(from)))
        throw new Error('an edge runs against the order')
      for (const [made, values] of world) {
        const [need] = stack(made)?.declared.needs ?? []
        if (stack(made)?.touched?.needs?.some(({ path: to }) => !world.has(to)))
          throw new Error(`${made} uses what is gone`)
        const isCurrent =
          condition(made)?.state === 'ready' && stack(made)?.declared.digest === stack(made)?.applied?.digest
        if (need && isCurrent && values['id'] !== world.get(need.path)?.['id'])
          throw new Error(`${made} is ready with an old output`)
      }
    }
  })
  await t.notThrowsAsync(fc.assert(property, { numRuns: RUNS }))
})

test('pruning keeps the outputs of a deployment', async t => {
  const { apply, core } = await startFakePlatform(t)
  const set = (path: string): string => manifest('ConfigSet', { path }, { entries: { a: 1 } })
  await apply(deploymentAt('/shop/net', { id: 'one' }) + set('/shop/old'))
  await core.apply(set('/shop/app'), { prune: { prefix: '/shop', isForced: true } })
  const isDeleted = (path: string) => contextAt(core.leader.view, configSetAddress(path))?.head.deleted
  t.deepEqual(['/shop/net', '/shop/old', '/shop/app'].map(isDeleted), [false, true, false])
})
