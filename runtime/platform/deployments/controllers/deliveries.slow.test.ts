import test, { type ExecutionContext } from 'ava'
import type { DeploymentContext } from '../../../../actors/deployment/context.ts'
import { jobAddress } from '../../../../actors/domain/addresses.ts'
import { countChanges } from '../../../../actors/domain/engine-plan.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import { ROOT } from '../../../core/leader/core.test.kit.ts'
import { orderForDriftCheck } from '../drift-schedule.ts'
import { upgradeWrites } from '../writes/upgrade-writes.ts'
import { deploymentConditions } from './deployment-conditions.ts'
import { manifest, output, startFakePlatform, deploymentAt } from './fake-platform.test.kit.ts'
import { db, dbOffer, startFakeUpgrades } from './fake-upgrades.test.kit.ts'

const TEAM = manifest('Source', { name: 'team' }, { url: 'git@git.example:team.git', target: true })
const DELIVER = { git: 'team', path: 'staging/{name}' }

function offer(choice: object): string {
  const engines = [{ kubernetes: 'web', runners: 'runners', deliver: DELIVER, ...choice }]
  return manifest('Offer', { name: 'web' }, { engines, form: { additionalProperties: true } })
}

function web(chosen: object = {}): string {
  return manifest('Deployment', { path: '/web' }, { uses: 'web', with: chosen })
}

test("an offer cannot deliver outside its folder, from the runner's files, or to a missing source", async t => {
  const { apply } = await startFakePlatform(t)
  const refusal = async (text: string): Promise<string> => {
    const thrown = await t.throwsAsync(async () => apply(text))
    return JSON.stringify([thrown.message, thrown])
  }
  for (const path of ['../{name}', '/{name}', '.github/{name}', 'a/../{name}', 'staging'])
    t.regex(await refusal(TEAM + offer({ deliver: { ...DELIVER, path } })), /deliver\/path/)
  t.regex(
    await refusal(TEAM + offer({ kubernetes: '/etc/kubernetes' })),
    /does not commit files from the runner/,
  )
  t.regex(await refusal(TEAM.replace('"target"', '"tokenFile":"/t","target"')), /is not allowed for a target/)
  t.regex(await refusal(offer({}) + web()), /source team, which does not exist/)
  const invalid = [
    [{ branch: 'main' }, /contains \{name\}/],
    [{ branch: '-f/{name}' }, /deliver\/branch/],
    [{ branch: 'a..{name}' }, /valid Git branch name/],
    [{ branch: 'a.lock/{name}' }, /valid Git branch name/],
    [{ message: 'chore: {ticket}' }, /unknown placeholder .*\{ticket\}.*one of \{action\}/],
    [{ branch: 'refs/heads/{name}' }, /without refs\//],
    [{ message: 'chore: {{name}}' }, /braces only around a placeholder/],
    [{ message: 'chore: {message' }, /braces only around a placeholder/],
    [{ message: '\n{path}' }, /a subject in the first line/],
    [{ message: 'a\rb' }, /without control characters/],
  ] as const
  for (const [field, error] of invalid)
    t.regex(await refusal(TEAM + offer({ deliver: { ...DELIVER, ...field } })), error)
  const argocd = { destination: 'https://ana:hunter2@prod.example' }
  t.regex(await refusal(TEAM + offer({ deliver: { ...DELIVER, argocd } })), /^(?!.*hunter2).*without a user/)
})

test('a synced source also accepts deliveries, and its token stays on central', async t => {
  const { apply, tasks } = await startFakePlatform(t, undefined, ['kubernetes'])
  const place = { url: 'https://git.example/platform.git', branch: 'main', path: 'catalog' }
  await apply(manifest('Source', { name: 'team' }, { ...place, tokenFile: '/git-token' }) + offer({}) + web())
  t.like(tasks, [{ do: 'plan', target: place }, { do: 'apply' }])
  t.notRegex(JSON.stringify(tasks), /git-token/)
})

test('an offer version that would orphan files or an Application is rejected', async t => {
  const { apply, condition } = await startFakePlatform(t, undefined, ['kubernetes'])
  const deliver = { ...DELIVER, argocd: true }
  await apply(TEAM + TEAM.replace('"team"', '"other"') + offer({ deliver }) + web())
  const moves = [{ ...deliver, path: 'prod/{name}' }, { ...deliver, git: 'other' }, DELIVER, undefined]
  for (const [at, moved] of moves.entries()) {
    await apply(offer({ deliver: moved }))
    const newest = manifest('Deployment', { path: '/web' }, { uses: 'web', version: at + 2 })
    await t.throwsAsync(async () => apply(newest), { message: /delete it first/ })
  }
  t.is(condition('/web')?.state, 'ready')
})

test('a sealed output fails the operation', async t => {
  const { apply, condition } = await startFakePlatform(t, undefined, ['script', 'kubernetes'])
  await apply(TEAM + offer({}) + web())
  await apply(deploymentAt('/db', { password: 'hunter2' }) + web({ url: output('/db#password') }))
  t.regex(condition('/web')?.waitsFor ?? '', /\/db#password is sealed, and web would commit it to Git/)
})

test("a delivery target is marked automatic for an upgrade, but not for a user's operation", async t => {
  const { apply, tasks } = await startFakeUpgrades(t, { waves: ['100%'] })
  const release = (timeout: string): string => {
    const engines = [
      { kubernetes: 'web', runners: 'runners', deliver: { ...DELIVER, argocd: true }, timeout },
    ]
    return manifest('Offer', { name: 'web' }, { engines, upgrade: { policy: 'waves' } })
  }
  await apply(TEAM + release('1m') + web())
  await apply(release('2m'))
  const applies = tasks.filter(task => task.do === 'apply')
  t.deepEqual(
    applies.map(({ target }) => target?.isAutomatic),
    [undefined, true],
  )
})

/** Creates `/web`. Each later plan's first apply pushes a branch. */
async function startProposing(t: ExecutionContext) {
  const platform = await startFakePlatform(t, undefined, ['kubernetes', 'script'])
  const { runner, world, apply, tasks, core } = platform
  await apply(TEAM + offer({ deliver: { ...DELIVER, branch: 'konor/{name}' } }) + web({ size: 1 }))
  const applied = world.get('/web') ?? {}
  const delivery = { source: 'team', url: '', branch: 'main', folder: '', proposal: { branch: 'konor/web' } }
  const proposed = new Set<string | null>()
  runner.amend = ({ path, do: what, planTask }) => {
    if (path !== '/web' || what !== 'apply' || proposed.has(planTask)) return {}
    proposed.add(planTask)
    world.set('/web', applied)
    return { result: { is: 'proposed' }, delivery }
  }
  tasks.length = 0
  return {
    ...platform,
    steps: () => tasks.flatMap(task => (task.path === '/web' ? task.do : [])).join(' '),
    alerts: () =>
      deploymentConditions(core.clock).flatMap(one => one.evaluate(core.leader.view)?.map(() => one.kind)),
  }
}

test('the wait for a merge outlasts a failover and a week, and delays only dependents of the same job', async t => {
  const { core, apply, settle, failOver, endWatch, condition, stack, world, steps, alerts } =
    await startProposing(t)
  const dependent = (path: string) => deploymentAt(path, { of: output('/web#size') })
  await apply(web({ size: 1, count: 2 }) + dependent('/together'))
  await apply(dependent('/later') + web({ size: 1, count: 2 }).replace('/web', '/other'))
  failOver()
  core.clock.advanceBy(7 * 86_400_000)
  await settle()
  const waitsFor = 'the merge of branch konor/web into main of source team'
  t.deepEqual(condition('/web'), { state: 'changing', waitsFor, needsPerson: true })
  t.deepEqual(alerts(), ['unmerged-deployment'])
  t.deepEqual(
    ['/together', '/later', '/other'].map(path => world.has(path)),
    [false, true, true],
  )
  t.true(condition('/together')?.needsPerson)
  t.is(orderForDriftCheck(stack('/web') as DeploymentContext), null)
  await endWatch('/web', { is: 'merged' })
  t.is(steps(), 'plan apply watch watch apply')
  t.deepEqual([condition('/web')?.state, world.has('/together'), alerts()], ['committed', true, []])
})

test('the same order joins the wait, a newer one replaces it, and an abort names the branch', async t => {
  const { apply, control, condition, steps, stops, tasks } = await startProposing(t)
  for (const count of [2, 2, 3]) await apply(web({ size: 1, count }))
  t.is(steps(), 'plan apply watch plan apply watch')
  await control('abort', '/web')
  t.deepEqual(stops.at(-1), tasks.at(-1)?.id)
  t.regex(condition('/web')?.waitsFor ?? '', /aborted by .* branch konor\/web: close its pull request/)
})

test('the wait for a merge has its own alert, which follows that of an approval', async t => {
  const { apply, control, alerts } = await startProposing(t)
  await apply(web({ size: 2 }))
  t.deepEqual(alerts(), ['waiting-deployment'])
  await control('promote', '/web')
  t.deepEqual(alerts(), ['unmerged-deployment'])
})

test('an upgrade waits for merges without a time limit, and a newer version or an undo replaces them', async t => {
  const platform = await startFakeUpgrades(t, { waves: [1, '100%'], failureBudget: 0 })
  const { runner, apply, pass, endWatch, core, upgradeReads, tasks, on } = platform
  const engines = [{ kubernetes: 'k', runners: 'runners', deliver: { ...DELIVER, branch: 'konor/{name}' } }]
  const version = (release: number) =>
    manifest(
      'Offer',
      { name: 'web' },
      {
        form: { properties: { release: { default: release } } },
        engines,
        files: { 'k/a.yaml': '' },
        upgrade: { policy: 'waves' },
      },
    )
  const paths = ['/a', '/b']
  await apply(
    TEAM + version(1) + paths.map(path => manifest('Deployment', { path }, { uses: 'web' })).join(''),
  )
  const delivery = { source: 'team', url: '', branch: 'main', folder: '', proposal: { branch: 'konor/x' } }
  const proposed = new Set<string | null>()
  runner.amend = ({ do: what, planTask }) =>
    what !== 'apply' || proposed.has(planTask) || !proposed.add(planTask)
      ? {}
      : { result: { is: 'proposed' }, delivery }
  const waiting = () => paths.filter(path => tasks.findLast(one => one.path === path)?.do === 'watch')
  const reason = () => upgradeReads.upgrade('web').reason

  for (const release of [2, 3]) {
    await apply(version(release))
    await pass(7 * 24)
  }
  t.regex(reason(), /^wave 1 of 2 is waiting for approvals of its deployments, or for their merges/)
  const [first = '', ...others] = waiting()
  t.deepEqual(others, [])
  await endWatch(first, { is: 'merged' })
  await pass(2)
  t.deepEqual([on(3, paths), waiting().length], [[first], 1])

  await upgradeWrites(core).controlUpgrade('web', 'undo', ROOT)
  await platform.settle()
  await pass(1)
  t.regex(reason(), /The rollback is waiting for approval or a merge/)
  for (const path of waiting()) await endWatch(path, { is: 'merged' })
  await pass(1)
  t.deepEqual([upgradeReads.upgrade('web').state, on(1, paths)], ['undone', paths])
})

test('a plan that replaces a lost one keeps its approval, unless it destroys more', async t => {
  const { apply, control, condition, endWatch, runner } = await startProposing(t)
  await apply(web({ size: 2 }))
  await control('promote', '/web')
  await endWatch('/web', { is: 'cut-off', unknown: [] })
  t.regex(condition('/web')?.waitsFor ?? '', /^the merge/)
  const changes = [{ address: 'volume', action: 'destroy' }] as const
  runner.amend = () => ({ result: { is: 'planned', counts: countChanges(changes), changes, text: '' } })
  await endWatch('/web', { is: 'cut-off', unknown: [] })
  t.regex(condition('/web')?.waitsFor ?? '', /^approval .* destroy volume/)
})

const OUTAGE = { is: 'failed', diagnostics: [{ summary: 'cannot access team.git', isOutage: true }] } as const

/** Upgrades the first of two deployments, and then takes the Git host down for one step of the second. */
async function startOutage(t: ExecutionContext, step: 'plan' | 'apply') {
  const platform = await startFakeUpgrades(t, { waves: [1, '100%'], failureBudget: 0 })
  const { apply, runner, pass, on } = platform
  const paths = ['/a', '/b']
  await apply(paths.map(path => db(path)).join(''))
  await apply(dbOffer({ release: 2 }))
  const [first = '', second = ''] = [...on(2, paths), ...on(1, paths)]
  runner.amend = task => (task.do === step ? { result: OUTAGE } : {})
  await pass(1)
  return { ...platform, paths, first, second }
}

for (const step of ['plan', 'apply'] as const)
  test(`an outage during the ${step} pauses an upgrade for days, with backoff and one alert`, async t => {
    const platform = await startOutage(t, step)
    const { core, runner, tasks, settle, pass, failOver, upgrade, alerts, on, stack, paths, second } =
      platform
    const logOf = () => contextAt(core.leader.view, jobAddress(stack(second)?.job ?? ''))?.logs
    t.like(upgrade(), { state: 'paused', needsPerson: false, waves: [{ upgraded: 1 }, { failed: 0 }] })
    t.deepEqual(alerts(), [])
    const [before, log] = [tasks.length, logOf()]
    for (let seconds = 0; seconds < 600; seconds += 5) {
      core.clock.advanceBy(5_000)
      await settle()
    }
    const attempts = tasks.length - before
    t.true(attempts > 3 && attempts < 12, `${attempts} attempts`)
    failOver()
    await pass(72)
    t.regex(upgrade().reason, /^the upgrade is waiting for a Git host/)
    t.regex(platform.condition(second)?.waitsFor ?? '', /^the Git host, .*cannot access team\.git$/)
    t.deepEqual(alerts(), [`waiting-deployment deployment${second}`])
    t.deepEqual(logOf(), log)
    runner.amend = () => ({})
    for (const hours of [1, 1, 1]) await pass(hours)
    t.deepEqual([upgrade().state, on(2, paths), alerts()], ['succeeded', paths, []])
  })

test('a rollback also outlasts an outage, and strands no deployment', async t => {
  const { controlUpgrade, pass, runner, upgrade, on, paths } = await startOutage(t, 'apply')
  await controlUpgrade('abort')
  await pass(1)
  t.like(upgrade(), { state: 'returning', counts: { 'going-back': 2 } })
  t.regex(upgrade().reason, /The rollback is waiting for a Git host/)
  runner.amend = () => ({})
  await pass(1)
  t.deepEqual([upgrade().state, on(1, paths)], ['undone', paths])
})

test('a freeze holds a postponed apply, and its abort reports that it may have been applied', async t => {
  const { core, control, condition, pass, runner, tasks, second } = await startOutage(t, 'apply')
  await core.submit(ROOT, 'freeze', {})
  runner.amend = () => ({})
  const before = tasks.length
  await pass(1)
  t.is(tasks.length, before)
  await control('abort', second)
  t.regex(condition(second)?.waitsFor ?? '', /aborted .* may /)
})

test("an outage fails a user's operation, and another error after an outage counts against the version", async t => {
  const { apply, condition, pass, runner, upgrade } = await startOutage(t, 'plan')
  await apply(db('/new'))
  t.is(condition('/new')?.state, 'failed')
  runner.amend = ({ do: what, values }) =>
    what === 'plan' && values['release'] === 2
      ? { result: { is: 'failed', diagnostics: [{ summary: 'no' }] } }
      : {}
  for (const hours of [1, 1]) await pass(hours)
  t.is(upgrade().state, 'undone')
})
