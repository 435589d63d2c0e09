import test from 'ava'
import { ROOT } from '../../../core/leader/core.test.kit.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import { FOLLOWING_MAX } from './follow-outputs.ts'
import { manifest, output } from './fake-platform.test.kit.ts'
import { db, dbOffer, startFakeUpgrades } from './fake-upgrades.test.kit.ts'

const pathsOf = (count: number) => Array.from({ length: count }, (_, index) => `/d/${index}`)
const all = (paths: readonly string[]) => paths.map(path => db(path)).join('')
const ALL_AT_ONCE = { waves: ['100%'], failureBudget: 0 }

test('a new version reaches volunteers first and then waves, exactly once, across failovers', async t => {
  const { apply, pass, on, upgrade, applied, failOver, controlUpgrade } = await startFakeUpgrades(t, {
    waves: [1, '50%'],
    promote: 'once',
  })
  const others = pathsOf(4)
  const paths = ['/v/1', '/v/2', ...others, '/pinned', '/never']
  await apply(all(others) + db('/v/1', {}, { upgrade: 'first' }) + db('/v/2', {}, { upgrade: 'first' }))
  await apply(db('/pinned', {}, { version: 1 }) + db('/never', {}, { upgrade: 'never' }))
  t.is(upgrade().state, 'none')
  applied.length = 0
  await apply(dbOffer({ release: 2 }))
  t.deepEqual(on(2, paths), ['/v/1', '/v/2'])
  t.deepEqual(
    upgrade().waves.map(({ reach }) => reach),
    ['early adopters', '50%', '100%'],
  )
  failOver()
  await pass(24)
  t.like(upgrade(), { wave: 1, needsPerson: true })
  await controlUpgrade('promote', ROOT, { wave: 1 })
  await t.throwsAsync(controlUpgrade('promote', ROOT, { wave: 1 }), { code: 'KONOR_ENGINE_VERSION_MOVED' })
  t.is(on(2, paths).length, 3)
  failOver()
  await pass(1)
  t.is(upgrade().state, 'rolling')
  await pass(1)
  t.like(upgrade(), { state: 'succeeded', counts: { upgraded: 6, pinned: 1, never: 1 } })
  t.deepEqual(on(1, paths), ['/pinned', '/never'])
  t.is(applied.length, 6)
})

test('without a policy an upgrade starts only manually, and it requires a gradual policy', async t => {
  const { apply, on, upgrade, controlUpgrade } = await startFakeUpgrades(t, ALL_AT_ONCE)
  await apply(db('/a') + dbOffer({ release: 1 }))
  await apply(dbOffer({ release: 2 }, {}))
  t.like(upgrade(), { state: 'none', actions: ['start'], counts: { waiting: 1 } })
  await t.throwsAsync(controlUpgrade('start'), { message: /has no upgrade policy/ })
  await t.throwsAsync(controlUpgrade('abort'), { message: /no upgrade has started/ })
  await t.throwsAsync(controlUpgrade('start', ROOT, { policy: 'canary' }), {
    message: /does not use gradual/,
  })
  await t.throwsAsync(apply(dbOffer({}, { upgrade: { policy: 'lost' } })), { message: /it does not exist/ })
  await controlUpgrade('start', ROOT, { policy: 'waves' })
  t.deepEqual(on(2, ['/a']), ['/a'])
})

test('one failure rolls back all upgraded deployments, and new ones get the previous version', async t => {
  const { apply, pass, on, upgrade, applied, world, condition, stack } = await startFakeUpgrades(t, {
    waves: [2, '100%'],
    failureBudget: 0,
  })
  const good = db('/good', { fail: 'never' }, { upgrade: 'first' })
  const paths = ['/good', ...pathsOf(3)]
  await apply(good + all(pathsOf(3)))
  applied.length = 0
  await apply(dbOffer({ release: 2, fail: 'apply' }))
  t.deepEqual(on(2, paths), ['/good'])
  await pass(1)
  t.like(upgrade(), { state: 'undone', counts: { 'went-back': 2, waiting: 2 } })
  t.regex(upgrade().deployments[0]?.reason ?? '', /version 2 failed in job \w+: no room/)
  t.true(paths.every(path => world.get(path)?.['release'] === 1 && condition(path)?.state === 'ready'))
  t.is(new Set(applied).size, 2)
  await apply(db('/new') + good)
  await pass(24)
  t.deepEqual(on(1, ['/new', '/good']), ['/new', '/good'])
  t.is(stack('/new')?.declared.spec.version, undefined)
})

test('a failure within the budget rolls back only that deployment and leaves the upgrade incomplete', async t => {
  const { apply, pass, on, upgrade } = await startFakeUpgrades(t, { waves: [1, '100%'], failureBudget: 1 })
  await apply(db('/bad', {}, { upgrade: 'first' }) + db('/good', { fail: 'never' }))
  await apply(dbOffer({ release: 2, fail: 'plan' }))
  await pass(1)
  await pass(1)
  t.like(upgrade(), { state: 'incomplete', counts: { 'went-back': 1, upgraded: 1 } })
  t.deepEqual(on(2, ['/bad', '/good']), ['/good'])
})

test('upgrade and rollback plans wait days for approval, even if the document is reapplied', async t => {
  const { apply, pass, on, upgrade, control, controlUpgrade, stack, applied } = await startFakeUpgrades(
    t,
    ALL_AT_ONCE,
  )
  await apply(db('/a'))
  await apply(dbOffer({ release: 2, size: 2 }))
  const plan = stack('/a')?.plan
  await pass(72)
  await apply(db('/a'))
  t.like(upgrade(), { state: 'paused', needsPerson: true, counts: { 'at-gate': 1 } })
  t.is(stack('/a')?.plan, plan)
  await control('promote', '/a')
  await pass(1)
  t.is(upgrade().state, 'succeeded')
  await apply(db('/a'))
  await controlUpgrade('undo')
  await apply(db('/a'))
  t.like(upgrade(), { state: 'returning', needsPerson: true })
  await control('abort', '/a')
  t.like(upgrade(), { state: 'stranded', deployments: [{ path: '/a', is: 'stranded' }] })
  t.deepEqual(on(2, ['/a']), ['/a'])
  await controlUpgrade('undo')
  applied.length = 0
  await control('promote', '/a')
  t.is(upgrade().state, 'undone')
  t.deepEqual([on(1, ['/a']), applied], [['/a'], ['apply /a']])
})

test('the owner can advance past a plan that waits for approval, but cannot approve it', async t => {
  const { apply, pass, on, upgrade, control, controlUpgrade, condition } = await startFakeUpgrades(
    t,
    ALL_AT_ONCE,
  )
  await apply(db('/slow', {}, { upgrade: 'first' }) + db('/b', { size: 1 }) + db('/c', { size: 1 }))
  await apply(dbOffer({ release: 2, size: 2 }))
  await controlUpgrade('promote')
  t.is(on(2, ['/b', '/c']).length, 1, 'the next deployment in line tries it instead')
  await pass(1)
  await pass(1)
  t.like(upgrade(), { state: 'finishing', needsPerson: true, counts: { upgraded: 2, 'at-gate': 1 } })
  t.is(condition('/slow')?.state, 'paused')
  await control('promote', '/slow')
  t.is(upgrade().state, 'succeeded')
})

test('teams can pin, opt out, abort, delete and change deployments during an upgrade', async t => {
  const { apply, pass, on, upgrade, control, remove, world } = await startFakeUpgrades(t, ALL_AT_ONCE)
  const paths = ['/pins', '/opts', '/aborts', '/deletes', '/changes']
  await apply(all(paths))
  await apply(dbOffer({ release: 2, size: 2 }))
  await apply(
    db('/pins', {}, { version: 1 }) + db('/opts', {}, { upgrade: 'never' }) + db('/changes', { more: 1 }),
  )
  await apply(db('/changes', { more: 2 }))
  await control('abort', '/aborts')
  await remove('/deletes')
  for (const path of ['/deletes', '/changes']) await control('promote', path)
  await pass(1)
  t.like(upgrade(), { state: 'incomplete', counts: { upgraded: 1, pinned: 1, never: 1, 'left-out': 1 } })
  t.deepEqual(on(2, paths), ['/changes'])
  t.like(world.get('/changes'), { more: 2, release: 2 })
})

test('failed, drifted, invalid and rule-violating deployments are skipped and are not failures', async t => {
  const { apply, pass, upgrade, applied, world, retry, controlUpgrade } = await startFakeUpgrades(
    t,
    ALL_AT_ONCE,
  )
  const rule = manifest(
    'Rule',
    { path: '/rules/old' },
    { expression: 'offer.version == 1', message: 'Not yet.' },
  )
  await apply(rule + manifest('Namespace', { path: '/ruled' }, { approvals: 0, rules: ['/rules/old'] }))
  await apply(all(['/fine', '/drifted', '/failed', '/ruled/a']) + db('/unfit', { old: 1 }))
  world.set('/drifted', { release: 'by hand' })
  await apply(db('/failed', { fail: 'apply' }))
  applied.length = 0
  await apply(
    dbOffer({}, { form: { properties: { release: { default: 2 } } }, upgrade: { policy: 'waves' } }),
  )
  await pass(1)
  t.deepEqual(applied, ['apply /fine'])
  t.like(upgrade(), { state: 'incomplete', counts: { upgraded: 1, 'left-out': 4 } })
  const reasons = upgrade().deployments.map(({ path, reason }) => `${path} ${reason}`)
  t.regex(
    reasons.join('\n'),
    /drifted skipped: its state is drifted.*\n.*its state is failed.*\n.*Not yet.*\n.*invalid values for offer/,
  )
  await retry('/drifted')
  await controlUpgrade('retry')
  t.like(upgrade(), { number: 2, counts: { upgraded: 1, current: 1 } })
})

test('a newer version supersedes an upgrade, and each deployment rolls back to its own version', async t => {
  const { apply, on, upgrade, controlUpgrade, applied } = await startFakeUpgrades(t, { waves: [1, '100%'] })
  const paths = pathsOf(3)
  await apply(all(paths))
  await apply(dbOffer({ release: 2 }))
  const first = on(2, paths)
  applied.length = 0
  await apply(dbOffer({ release: 3 }))
  t.like(upgrade(), { number: 2, version: 3, wave: 1 })
  t.deepEqual(on(3, paths), first)
  await controlUpgrade('promote')
  t.is(applied.length, 3, 'the others skip version 2')
  await controlUpgrade('abort')
  t.deepEqual([on(2, paths), on(1, paths).length], [first, 2])
})

test('a deployment reports when it cannot roll back', async t => {
  const { apply, upgrade, controlUpgrade, on } = await startFakeUpgrades(t, ALL_AT_ONCE)
  await apply(dbOffer({}, { form: {} }) + db('/a'))
  await apply(dbOffer({ release: 3 }))
  await apply(db('/a', { novel: 1 }))
  await controlUpgrade('abort')
  t.is(upgrade().state, 'stranded')
  t.regex(upgrade().deployments[0]?.reason ?? '', /cannot roll back to version 2: invalid values for offer/)
  t.deepEqual(on(3, ['/a']), ['/a'])
})

test('a freeze and a pause block an upgrade, and references are preserved', async t => {
  const { apply, pass, on, core, settle, controlUpgrade, world, upgrade } = await startFakeUpgrades(
    t,
    ALL_AT_ONCE,
  )
  const paths = ['/net', '/user']
  await apply(db('/net', { id: 7 }, { upgrade: 'first' }) + db('/user', { net: output('/net#id') }))
  await core.submit(ROOT, 'freeze', {})
  await apply(dbOffer({ release: 2 })).catch(() => undefined)
  await pass(24)
  t.deepEqual(on(2, paths), [])
  await core.submit(ROOT, 'thaw', {})
  await settle()
  await controlUpgrade('pause')
  await pass(24)
  t.deepEqual([on(2, paths), upgrade().state], [['/net'], 'paused'])
  await controlUpgrade('resume')
  await pass(1)
  t.deepEqual(world.get('/user'), { net: 7, release: 2 })
})

test('only the owner controls an upgrade, teams keep their approvals, and hidden paths stay hidden', async t => {
  const { apply, member, controlUpgrade, control, upgradeReads, core, on } = await startFakeUpgrades(
    t,
    ALL_AT_ONCE,
  )
  const teams = ['data', 'shop']
    .map(name => manifest('Team', { name }, { members: [`${name}-lead`] }))
    .join('')
  await apply(db('/shop/a') + teams)
  await apply(manifest('Namespace', { path: '/shop' }, { roles: { publisher: ['shop'] } }))
  const [owner, lead, stranger] = [
    await member('dana', 'data'),
    await member('sam', 'shop'),
    await member('eve'),
  ]
  await apply(dbOffer({ release: 2 }, { owner: 'data', for: ['shop'] }))
  await t.throwsAsync(controlUpgrade('start', lead), { message: /this requires its owner, team data/ })
  await t.throwsAsync(controlUpgrade('start', stranger), { code: 'KONOR_ENGINE_NOT_FOUND' })
  await controlUpgrade('start', owner, { policy: 'waves' })
  const view = upgradeReads.upgrade('db', { isOwner: true, shows: () => false })
  t.is(view.counts['at-gate'], 1)
  t.notRegex(JSON.stringify(view), /shop/)
  t.is(upgradeReads.upgrade('db', { isOwner: false, shows: () => false }).counts['at-gate'], 0)
  const { mentionsHidden: isKept } = readerOf(core.leader.view, stranger.principal)
  t.true(['upgrade/db', 'policy-run/offer/db/1', 'turn/shop/a'].every(address => isKept(address)))
  await t.throwsAsync(control('promote', '/shop/a', owner), { code: 'KONOR_ENGINE_DENIED' })
  await control('promote', '/shop/a', lead)
  t.deepEqual(on(2, ['/shop/a']), ['/shop/a'])
})

test('a runner receives a limited number of upgrade operations at a time', async t => {
  const { apply, stall, stack, on } = await startFakeUpgrades(t, ALL_AT_ONCE)
  const paths = pathsOf(FOLLOWING_MAX + 2)
  await apply(all(paths))
  const resumes = paths.map(path => stall(path))
  await apply(dbOffer({ release: 2 }, { upgrade: { policy: 'waves' }, driftCheckInterval: 'never' }))
  t.is(paths.filter(path => stack(path)?.order !== null).length, FOLLOWING_MAX)
  await Promise.all(resumes.map(resume => resume()))
  t.deepEqual(on(2, paths), paths)
})

test('a commit to Git is not a success, and a Git conflict is not a failure of the version', async t => {
  const { apply, pass, upgrade, condition, alerts } = await startFakeUpgrades(t, ALL_AT_ONCE)
  const engines = [
    { kubernetes: 'web', runners: 'runners', deliver: { git: 'team', path: 'staging/{name}' } },
  ]
  const delivered = (defaults: object) => dbOffer(defaults, { engines, upgrade: { policy: 'waves' } })
  const target = manifest('Source', { name: 'team' }, { url: 'git@git.example:team.git', target: true })
  await apply(target + delivered({ release: 2 }) + db('/edited') + db('/kept', { fail: 'never' }))
  await apply(delivered({ release: 3 }))
  await pass(1)
  t.like(upgrade(), { state: 'committed', counts: { upgraded: 2 } })
  await apply(delivered({ release: 4, fail: 'conflict' }))
  await pass(1)
  t.like(upgrade(), { state: 'incomplete', counts: { upgraded: 1, 'left-out': 1 } })
  t.is(condition('/edited')?.state, 'conflict')
  t.deepEqual(alerts(), ['conflicting-deployment deployment/edited'])
})

test('a failed version raises an alert until the next one, but a manual rollback does not', async t => {
  const { apply, pass, upgrade, controlUpgrade, alerts } = await startFakeUpgrades(t, ALL_AT_ONCE)
  await apply(db('/a'))
  await apply(dbOffer({ release: 2, fail: 'apply' }))
  t.deepEqual(alerts(), ['undone-upgrade offer/db'])
  await apply(dbOffer({ release: 3 }))
  await pass(1)
  t.deepEqual(alerts(), [])
  await controlUpgrade('undo')
  t.is(upgrade().state, 'undone')
  t.deepEqual(alerts(), [])
})

test('the catalog shows the version for new deployments, also after the newest was rolled back', async t => {
  const { apply, pass, on, inCatalog } = await startFakeUpgrades(t, ALL_AT_ONCE)
  await apply(db('/a'))
  await apply(dbOffer({ release: 2, fail: 'apply' }))
  t.like(inCatalog(), { version: 2, fallback: 1 })
  await apply(db('/new'))
  t.deepEqual(on(1, ['/new']), ['/new'])
  await apply(dbOffer({ release: 3 }))
  await pass(1)
  t.like(inCatalog(), { version: 3, fallback: undefined })
})
