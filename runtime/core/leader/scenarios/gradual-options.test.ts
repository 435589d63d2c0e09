import test, { type ExecutionContext } from 'ava'
import { digestOfBytes } from '../../../../actors/domain/canonical/digest.ts'
import { chainOf, resolvePolicy } from '../../../../policies/resolve-policy.ts'
import { rolloutView } from '../../../server/central/reads/rollout-view.ts'
import { ADMIN, NODE } from '../core.test.kit.ts'
import { NODES, PolicyScenario } from './policies.test.kit.ts'

const MINUTE = 61_000
const CHECKS = 'checks: [{ metric: errorRate, max: 1 }]'
/** A scenario's clock starts at midnight. */
const HOURS = 'windows: [{ from: "01:00", to: "02:00" }]'

/** Starts a rollout to six nodes in three zones. Only the checks get a scenario's verdict. */
async function rolling(t: ExecutionContext, options: string, waves = '[1, 50%, 100%]') {
  const scenario = await PolicyScenario.start(
    `{ uses: gradual, with: { waves: ${waves}, bake: 3m, watchRequests: false, ${options} } }`,
  )
  const { core } = scenario
  t.teardown(() => core.stop())
  for (const [index, node] of NODES.entries()) {
    const hello = { key: digestOfBytes(Buffer.from(node)), platform: {}, version: '1' }
    await core.submit(NODE, 'hello', { ...hello, labels: { zone: `z${index % 3}` } })
  }
  await scenario.publish('two')
  const view = () => rolloutView(core.leader.view, core.group('web'), { timeMs: 0, wallMs: 0 }, 0)
  const wait = async (minutes: number) => {
    for (let minute = 0; minute < minutes; minute++) await scenario.wait(MINUTE)
  }
  const bake = () => scenario.passWave(2).then(() => wait(3))
  const promote = () =>
    core.submit(ADMIN, 'control', { group: 'web', action: 'promote' }).then(() => core.quiet())
  return { story: scenario, core, view, wait, bake, promote }
}

test('rolls out to one node per zone, waits for promotion once, then continues to all nodes', async t => {
  const {
    story: scenario,
    view,
    bake,
    promote,
  } = await rolling(t, 'promote: once', '[{ perLabel: zone, count: 1 }, 4, 100%]')
  t.deepEqual(
    scenario
      .offered()
      .map(node => NODES.indexOf(node) % 3)
      .sort((a, b) => a - b),
    [0, 1, 2],
  )
  await bake()
  t.like(view(), { phase: 'waiting', needsPerson: true, wave: { target: '1 node for each zone' } })
  await promote()
  t.is(scenario.offered().length, 4)
  await bake()
  await bake()
  t.is(scenario.committed, 2)
})

test('a failed check in a later wave rolls back before that wave has baked', async t => {
  const { story: scenario, core, view, bake, wait } = await rolling(t, CHECKS)
  await bake()
  t.is((await scenario.passWave(2)).length, 3)
  t.notRegex(view()?.waitsFor ?? '', /as told/, "the first wave's results are not reported for the second")
  core.verdict = 'failed'
  await wait(1)
  t.like(core.group('web').committed, { revision: 3, restores: 1 })
})

test('a wave with an unknown verdict waits for a user, including the last wave', async t => {
  const { story: scenario, core, view, bake, promote } = await rolling(t, CHECKS, '[1, 100%]')
  core.verdict = 'unknown'
  for (const nodes of [1, 6]) {
    await bake()
    t.like(view(), { phase: 'undecided', needsPerson: true, wave: { nodes } })
    await promote()
  }
  t.is(scenario.committed, 2)
})

test('a policy without checks requests no verdict', async t => {
  const { story: scenario, core, view, bake } = await rolling(t, 'checks: []', '[100%]')
  core.verdict = 'failed'
  await scenario.passWave(2)
  t.is(view()?.phase, 'baking')
  await bake()
  t.is(scenario.committed, 2)
})

test('promotion is not requested until the window opens, and the status shows the opening time', async t => {
  const { view, bake, wait } = await rolling(t, `promote: manual, ${HOURS}`)
  await bake()
  t.like(view(), { phase: 'closed', needsPerson: undefined })
  t.regex(view()?.waitsFor ?? '', /outside of its windows; it opens wed 2025-01-01 01:00 UTC/)
  await wait(60)
  t.like(view(), { phase: 'waiting', needsPerson: true })
})

test('a user can promote while the window is closed, and the commit does not wait for it', async t => {
  const { story: scenario, view, bake, promote } = await rolling(t, HOURS, '[1, 100%]')
  await bake()
  t.is(scenario.offered().length, 1)
  await promote()
  await scenario.passWave(2)
  t.is(view()?.waitsFor, 'this wave is baking')
  await bake()
  t.is(scenario.committed, 2)
})

test('checks continue while the window is closed', async t => {
  const { core, view, bake, wait } = await rolling(t, `${CHECKS}, ${HOURS}`)
  core.verdict = 'unknown'
  await bake()
  t.like(view(), { phase: 'closed', needsPerson: undefined })
  core.verdict = 'failed'
  await wait(6)
  t.like(core.group('web').committed, { revision: 3, restores: 1 })
})

test('node progress extends silenceTimeout, but a flapping node does not', async t => {
  const { core, view, wait } = await rolling(t, 'silenceTimeout: 3m, progressTimeout: 1m', '[100%]')
  for (const node of ['a', 'b', 'c']) {
    await wait(2)
    await core.applied('web', 2, node)
  }
  for (let minute = 0; minute < 3; minute++) {
    t.is(view()?.phase, 'listening')
    await core.liveness('offline', 'a')
    await core.liveness('alive', 'a')
    await wait(1)
  }
  t.like(view(), { state: 'paused', reason: 'progress-timeout' })
})

test('a policy without the newer options keeps the digest of approved plans', t => {
  const digestWith = (more: object) =>
    resolvePolicy({ name: 'mine', uses: 'gradual', with: { bake: '1m', ...more } })?.digest
  const approved = '8c65b786681659ec148fb32bb944f264e0fbe1939fe1f1642547b00c4ab0dfdb'
  t.is<unknown, string>(digestWith({}), approved)
  t.not<unknown, string>(digestWith({ checks: ['healthy'] }), approved)
})

test('the built-in policies keep the digests that approvals of 0.9.0 cover', t => {
  const digestsOf = (uses: string) =>
    chainOf(resolvePolicy({ name: 'p', uses, with: {} }) ?? t.fail()).map(({ digest }) => digest.slice(0, 16))
  t.deepEqual(['gradual', 'guarded', 'guarded-strict', 'canary', 'constrained'].map(digestsOf), [
    ['249f0b84a096e94d'],
    ['9d8bd3ed0631ac96'],
    ['65f64d3797e8d99f'],
    ['6aaad44fe60d13eb', 'fb6ba9c35f278c59'],
    ['1348af74da6d7d66', 'fb6ba9c35f278c59'],
  ])
})

for (const [waves, expected] of [
  ['[1, 50%, 100%]', [1, 2, 3, 4, 4]],
  ['[{ each: zone }]', [1, 2, 3, 1, 1]],
  ['[1, { step: 2 }]', [1, 2, 3, 4, 4]],
] as const)
  test(`the current step follows a wave, its bake, a promotion and a pause with the waves ${waves}`, async t => {
    const { story: scenario, core, view, wait, promote } = await rolling(t, 'promote: manual', waves)
    const pause = () => core.submit(ADMIN, 'control', { group: 'web', action: 'pause' })
    const seen = [view()?.step]
    for (const advance of [() => scenario.passWave(2), () => wait(3), promote, pause]) {
      await advance()
      seen.push(view()?.step)
    }
    t.deepEqual(seen, [...expected])
  })
