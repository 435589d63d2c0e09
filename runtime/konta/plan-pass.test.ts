import test from 'ava'
import { type Container, type Observed, type PassOptions, planPass, type WantedApp } from './plan-pass.ts'
import { type AppState, type KontaState, NEW_APP } from './state.ts'

const OPTIONS: PassOptions = { heal: true, prune: false }
const release = (content: string) => ({ content, commit: `of-${content}`, images: { web: 'sha256:1' } })
const running = (content: string): AppState => ({
  ...NEW_APP,
  state: 'healthy',
  good: release(content),
  applied: content,
})

const want = (name: string, content: string): WantedApp => ({ name, content, commit: 'new' })

function stateOf(apps: KontaState['apps']): KontaState {
  return { version: '1', last_commit: null, last_deploy_time: null, instance: 'i', checkedAt: null, apps }
}

function observed(wanted: readonly WantedApp[], ...ill: readonly string[]): Observed {
  const containers = wanted.map(({ name: app }): Container => {
    const isHealthy = !ill.includes(app)
    return { app, service: 'web', isHealthy, health: isHealthy ? 'running' : 'unhealthy', image: 'sha256:1' }
  })
  return { wanted, read: [''], containers }
}

const planned = (state: KontaState, seen: Observed, options = OPTIONS) =>
  planPass(state, seen, options).map(step => `${step.app}: ${step.do}`)

test('touches only what changed', t => {
  const state = stateOf({ web: running('1'), api: running('1') })
  const wanted = [want('web', '1'), want('api', '2'), want('new', '1')]
  t.deepEqual(planned(state, observed(wanted)), ['web: keep', 'api: deploy', 'new: deploy'])
})

test('drift is repaired, or only reported', t => {
  const state = stateOf({ web: running('1') })
  const seen = observed([want('web', '1')], 'web')
  t.deepEqual(planned(state, seen), ['web: heal'])
  t.deepEqual(planned(state, { ...seen, containers: [] }), ['web: heal'])
  t.deepEqual(planned(state, seen, { ...OPTIONS, heal: false }), ['web: tell'])
  const well = observed([want('web', '1')])
  t.deepEqual(planned(state, { ...well, renewed: ['web'] }), ['web: heal'])
})

test('a release is restored with its images, unless its .env changed or a user retries it', t => {
  const seen = observed([want('web', '1')], 'web')
  const isExact = (app: Partial<AppState>, renewed: readonly string[] = []) => {
    const [step] = planPass(stateOf({ web: { ...running('1'), ...app } }), { ...seen, renewed }, OPTIONS)
    return step?.do === 'heal' ? step.isExact : step?.do
  }
  t.deepEqual([isExact({}), isExact({}, ['web'])], [true, false])
  t.true(isExact({ pin: release('0') }), 'a user rolled back')
  t.false(isExact({ applied: null }), 'it was cut off, perhaps before it had the images of a new .env')
  const refused = stateOf({ web: { ...running('1'), envProblem: 'no' } })
  t.deepEqual(planned(refused, observed([want('web', '1')])), ['web: block'])
})

test('unhealthy content is not retried, and a pinned release stays', t => {
  const failed = { ...running('1'), failed: '2' }
  const seen = observed([want('web', '2')])
  t.deepEqual(planned(stateOf({ web: failed }), seen), ['web: block'])
  t.deepEqual(planned(stateOf({ web: { ...failed, failed: null } }), seen), ['web: deploy'])
  t.deepEqual(planned(stateOf({ web: { ...running('1'), pin: release('1') } }), seen), ['web: keep'])
  t.deepEqual(planned(stateOf({ web: { ...running('1'), pin: release('0') } }), seen), ['web: heal'])
  t.deepEqual(planned(stateOf({ web: { ...running('1'), applied: null } }), observed([want('web', '1')])), [
    'web: heal',
  ])
})

test('a retry has the reason manual in hooks and the history', t => {
  const whys = (app: AppState, ...ill: readonly string[]) =>
    planPass(stateOf({ web: app }), observed([want('web', '2')], ...ill), OPTIONS).map(
      step => 'why' in step && step.why,
    )
  t.deepEqual(whys(running('1')), ['commit'])
  t.deepEqual(whys({ ...running('1'), isRetried: true }), ['manual'])
  t.deepEqual(whys(running('2'), 'web'), ['drift'])
  t.deepEqual(whys({ ...running('2'), isRetried: true }, 'web'), ['manual'])
})

test('a paused application is skipped in any state', t => {
  const web: AppState = { ...running('1'), pausedAt: 'noon' }
  const apps = { web, api: running('1'), db: running('1') }
  const seen = (...wanted: readonly string[]) =>
    observed(
      wanted.map(name => want(name, '2')),
      'web',
    )
  const left = ['web: leave', 'api: deploy', 'db: deploy']
  t.deepEqual(planned(stateOf(apps), seen('web', 'api', 'db')), left)
  t.deepEqual(planned(stateOf(apps), seen('api', 'db')), ['api: deploy', 'db: deploy', 'web: leave'])
})

test('removes one missing application, but needs confirmation if most are missing', t => {
  const state = stateOf({ a: running('1'), b: running('1'), c: running('1') })
  const left = (...names: readonly string[]) => observed(names.map(name => want(name, '1')))
  t.deepEqual(planned(state, left('a', 'b')), ['a: keep', 'b: keep', 'c: remove'])
  t.deepEqual(planned(state, left()), ['a: block', 'b: block', 'c: block'])
  t.deepEqual(planned(state, left('a')), ['a: keep', 'b: block', 'c: block'])
  t.deepEqual(planned(state, left('a'), { ...OPTIONS, prune: true }), ['a: keep', 'b: remove', 'c: remove'])
  const only = stateOf({ a: running('1') })
  t.deepEqual(
    [planned(only, left('renamed')), planned(only, left())],
    [['renamed: deploy', 'a: remove'], ['a: block']],
  )
})

test('a removed application stays while its possible successor does not run', t => {
  const wanted = [want('web', '1'), want('site', '1')]
  const seen = { ...observed([...wanted, want('old', '1')]), wanted }
  const apps = { web: running('1'), old: running('1') }
  const plan = (site?: AppState, options = OPTIONS) =>
    planned(stateOf(site === undefined ? apps : { ...apps, site }), seen, options).at(-1)
  t.is(plan(), 'old: remove', 'when the new one runs: the steps see to that')
  const failed: AppState = { ...NEW_APP, state: 'failed', failed: '1' }
  t.is(plan(failed), 'old: block')
  t.is(plan(failed, { ...OPTIONS, prune: true }), 'old: remove')
  t.is(plan(running('1')), 'old: remove')
})

test("a missing application stays if the repository's location has changed", t => {
  const state = stateOf({ web: running('1'), api: running('1') })
  const seen = { ...observed([want('api', '1')]), moved: [''] }
  t.deepEqual(planned(state, seen), ['api: keep', 'web: block'])
  t.deepEqual(planned(state, seen, { ...OPTIONS, prune: true }), ['api: keep', 'web: remove'])
})

test('applications of an unreadable repository stay, are repaired and do not count toward the removal guard', t => {
  const state = stateOf({ a: { ...running('1'), repository: 'other' }, b: running('1'), c: running('1') })
  const seen = { ...observed([want('b', '1')]), unread: ['other'] }
  t.deepEqual(planned(state, seen), ['b: keep', 'a: heal', 'c: remove'])
  const { containers } = observed([want('a', '1')])
  t.deepEqual(planned(state, { wanted: [], read: [], unread: ['', 'other'], containers }), [
    'a: keep',
    'b: heal',
    'c: heal',
  ])
  // The repository was renamed in the settings and could not be read under its new name.
  const renamed = { ...observed([want('b', '1')]), unread: ['new name'] }
  t.deepEqual(planned(state, renamed), ['b: keep', 'a: block', 'c: remove'])
})

test('a failed start waits for its backoff, unless a user requests a sync', t => {
  const again = { content: '2', times: 1, at: new Date(2_000).toISOString() }
  const seen = observed([want('web', '2')])
  const at = (nowMs: number) =>
    planned(stateOf({ web: { ...running('1'), again } }), seen, { ...OPTIONS, nowMs })
  t.deepEqual([at(1_000), at(3_000)], [['web: block'], ['web: deploy']])
  t.deepEqual(planned(stateOf({ web: { ...running('1'), again } }), seen), ['web: deploy'])
  const ill = stateOf({ web: { ...running('1'), healing: { ...again, content: '1' } } })
  t.deepEqual(planned(ill, observed([want('web', '1')], 'web'), { ...OPTIONS, nowMs: 1_000 }), ['web: block'])
})

test('a stopped service counts as drift, and a completed one does not', t => {
  const state = (done: readonly string[]) =>
    stateOf({ web: { ...running('1'), good: { ...release('1'), done } } })
  const seen = observed([want('web', '1')])
  const ended = { ...seen, containers: seen.containers.map(one => ({ ...one, isStopped: true })) }
  t.deepEqual([planned(state([]), ended), planned(state(['web']), ended)], [['web: heal'], ['web: keep']])
})

test('an unobserved exit counts as completion only for a job', t => {
  const seen = observed([want('web', '1')])
  const containers = seen.containers.map(one => ({ ...one, health: 'exited with 0', isEndUnknown: true }))
  const plan = (role: { readonly role?: 'job' }) => {
    const good = { ...release('1'), traits: { web: { count: 1, ...role } } }
    return planned(stateOf({ web: { ...running('1'), good } }), { ...seen, containers })
  }
  t.deepEqual([plan({}), plan({ role: 'job' })], [['web: heal'], ['web: keep']])
})

test('a failed application does not become healthy because its repository is unreadable', t => {
  const web: AppState = { ...running('1'), state: 'failed', reason: 'web is unhealthy', failed: '2' }
  const seen = { ...observed([want('web', '2')]), wanted: [], read: [], unread: [''] }
  t.deepEqual(planned(stateOf({ web }), seen), ['web: block'])
})

test('an exited long-running service counts as drift, even if an older konta marked it done', t => {
  const seen = observed([want('web', '1')])
  const containers = seen.containers.map(one => ({ ...one, health: 'exited with 0' }))
  const good = { ...release('1'), done: ['web'], traits: { web: { count: 1, role: 'lasting' } } } as const
  t.deepEqual(planned(stateOf({ web: { ...running('1'), good } }), { ...seen, containers }), ['web: heal'])
})

test('a commit gets the running image while its tag points to a rejected one', t => {
  const good = { ...release('1'), traits: { web: { count: 1, tag: { name: 'web:1', isAlways: false } } } }
  const state = stateOf({ web: { ...running('1'), good, failed: '1 sha256:bad' } })
  t.like(planPass(state, observed([want('web', '2')]), OPTIONS), [
    { do: 'deploy', release: { content: '2', images: good.images, names: { web: 'web:1' } } },
  ])
})
