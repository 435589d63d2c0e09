import process from 'node:process'
import { setTimeout } from 'node:timers/promises'
import test from 'ava'
import { findTerraform } from '../../agent/engines/terraform/terraform.ts'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { testWithout } from '../kit/test-with.test.kit.ts'
import { DB, startPlatform } from './platform.test.kit.ts'

const withTerraform =
  findTerraform() === undefined ? testWithout('these tests need tofu or terraform') : test.serial
const ROUNDS = Number(process.env['KONOR_ROUNDS'] ?? 10)

withTerraform('an apply survives restarts of its runner and central, and runs once', async t => {
  const { runner, order, world, central, up, ended, deployment } = await startPlatform(t, 'terraform')
  const first = await runner('r1', 'runners')
  world.set('hold')
  const job = await order()
  await world.inEffect()
  process.kill(first.pid, 'SIGKILL')
  await central.kill()
  await up()
  await runner()
  world.unset('hold')
  t.like(await ended(job), { state: 'succeeded' })
  t.like(await deployment(), { state: 'ready', outputs: { host: 'small.db.example' } })
  t.deepEqual(world.effects(), ['made'])
})

withTerraform(
  'an apply killed mid-effect names the resource, and blocks both a new operation and an abort',
  async t => {
    const {
      runner,
      order,
      world,
      ended,
      inState,
      rolloutAction: steer,
      deployment,
    } = await startPlatform(t, 'terraform')
    await runner('r1', 'runners')
    world.set('hold')
    await order()
    process.kill((await world.inEffect()).engine, 'SIGKILL')
    t.regex((await inState('unknown')).waitsFor ?? '', /add terraform_data\.db/)
    world.unset('hold')
    await steer('abort')
    const again = await order({ note: 'again' })
    t.like(await deployment(), { state: 'unknown', actions: ['promote', 'abort'] })
    t.deepEqual(world.effects(), ['made'])
    await steer('promote')
    t.like(await ended(again), { state: 'succeeded' })
  },
)

withTerraform(
  'a failure names its file and line, and replacing a partial resource needs approval',
  async t => {
    const { runner, order, world, ended, inState, rolloutAction: steer } = await startPlatform(t, 'terraform')
    await runner('r1', 'runners')
    world.set('fail')
    t.regex((await ended(await order())).reason ?? '', /main\.tf:\d+: terraform_data\.db: .*no room in eu-1/)
    world.unset('fail')
    world.set('hold')
    await world.inEffect()
    const retried = await steer('retry')
    t.regex((await inState('paused')).waitsFor ?? '', /it is tainted/)
    await steer('promote')
    await world.inEffect()
    await steer('abort')
    t.like(await ended(retried), { state: 'cancelled' })
    t.regex((await inState('paused')).waitsFor ?? '', /aborted by .* during the apply/)
  },
)

withTerraform('only a runner in the same group takes over the state of a lost runner', async t => {
  const {
    runner,
    order,
    world,
    ended,
    inState,
    rolloutAction: steer,
    ask,
    deployment,
    diff,
    apply,
    offer,
  } = await startPlatform(t, 'terraform')
  await apply('Offer', { name: 'postgres' }, { ...offer, engines: [{ terraform: 'db', runners: 'runners' }] })
  const first = await runner('r1', 'runners')
  await ended(await order())
  await runner('stranger', 'shop')
  await first.kill()
  await ask('DELETE', 'nodes/r1')
  const changed = await order({ note: 'moved' })
  t.regex((await deployment()).waitsFor ?? '', /in the group runners/)
  const second = await runner('r2', 'runners')
  t.like(await ended(changed), { state: 'succeeded' })
  t.like(await deployment(), { on: 'r2', plan: { add: 0, change: 1 } })
  world.set('tampered')
  await diff({ note: 'moved' })
  t.regex((await inState('drifted')).waitsFor ?? '', /change terraform_data\.db/)
  world.set('hold')
  await order({ size: 'large' })
  await inState('paused')
  await world.inEffect()
  await steer('promote')
  const { engine } = await world.inEffect()
  await second.kill()
  process.kill(engine, 'SIGKILL')
  await ask('DELETE', 'nodes/r2')
  t.like(await inState('unknown'), { unknown: [{ address: 'terraform_data.db' }] })
  t.deepEqual(world.effects(), ['made', 'destroyed', 'made'])
})

withTerraform('each create and destroy runs once, whenever the runner or central is killed', async t => {
  const platform = await startPlatform(t, 'terraform')
  const { order, world, ask, rolloutAction: steer, until, deployment } = platform
  t.timeout((ROUNDS + 5) * 60_000)
  const random = new SeededRandom(process.env['KONOR_SEED'] ?? 'crashes')
  let [central, runner] = [platform.central, await platform.runner('r1', 'runners')]
  const killSome = async (): Promise<void> => {
    await setTimeout(random.fraction() * 1_200)
    const which = random.integer(3)
    await Promise.all([which !== 0 && central.kill(), which !== 1 && runner.kill()])
    if (which !== 0) central = await platform.up()
    if (which !== 1) runner = await platform.runner()
  }
  for (let round = 0; round < ROUNDS; round++) {
    await order()
    await killSome()
    await platform.inState('ready')
    await ask('DELETE', `deployments${DB}`)
    await killSome()
    await platform.inState('paused')
    await steer('promote')
    await killSome()
    await until('it is gone', deployment, ({ status }) => status === 404)
  }
  t.deepEqual(world.effects(), Array.from({ length: ROUNDS }, () => ['made', 'destroyed']).flat())
})
