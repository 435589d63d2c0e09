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
    const isWell = !ill.includes(app)
    return { app, service: 'web', isWell, health: isWell ? 'running' : 'unhealthy', image: 'sha256:1' }
  })
  return { wanted, read: [''], containers }
}

const told = (state: KontaState, seen: Observed, options = OPTIONS) =>
  planPass(state, seen, options).map(step => `${step.app}: ${step.do}`)

test('only what changed is touched', t => {
  const state = stateOf({ web: running('1'), api: running('1') })
  const wanted = [want('web', '1'), want('api', '2'), want('new', '1')]
  t.deepEqual(told(state, observed(wanted)), ['web: keep', 'api: deploy', 'new: deploy'])
})

test('what drifted is put right, or only told', t => {
  const state = stateOf({ web: running('1') })
  const seen = observed([want('web', '1')], 'web')
  t.deepEqual(told(state, seen), ['web: heal'])
  t.deepEqual(told(state, { ...seen, containers: [] }), ['web: heal'])
  t.deepEqual(told(state, seen, { ...OPTIONS, heal: false }), ['web: tell'])
  const well = observed([want('web', '1')])
  t.deepEqual(told(state, { ...well, renewed: ['web'] }), ['web: heal'])
})

test('a release comes back with its images, unless its .env changed or somebody asks for another try', t => {
  const seen = observed([want('web', '1')], 'web')
  const isExact = (app: Partial<AppState>, renewed: readonly string[] = []) => {
    const [step] = planPass(stateOf({ web: { ...running('1'), ...app } }), { ...seen, renewed }, OPTIONS)
    return step?.do === 'heal' ? step.isExact : step?.do
  }
  t.deepEqual([isExact({}), isExact({}, ['web'])], [true, false])
  t.true(isExact({ pin: release('0') }), 'somebody went back')
  t.false(isExact({ applied: null }), 'it was cut off, perhaps before it had the images of a new .env')
  const refused = stateOf({ web: { ...running('1'), envProblem: 'no' } })
  t.deepEqual(told(refused, observed([want('web', '1')])), ['web: block'])
})

test('content that did not become healthy is not tried again, and what is pinned stays', t => {
  const failed = { ...running('1'), failed: '2' }
  const seen = observed([want('web', '2')])
  t.deepEqual(told(stateOf({ web: failed }), seen), ['web: block'])
  t.deepEqual(told(stateOf({ web: { ...failed, failed: null } }), seen), ['web: deploy'])
  t.deepEqual(told(stateOf({ web: { ...running('1'), pin: release('1') } }), seen), ['web: keep'])
  t.deepEqual(told(stateOf({ web: { ...running('1'), pin: release('0') } }), seen), ['web: heal'])
  t.deepEqual(told(stateOf({ web: { ...running('1'), applied: null } }), observed([want('web', '1')])), [
    'web: heal',
  ])
})

test('what somebody asked to try again is their doing, for hooks and the history', t => {
  const whys = (app: AppState, ...ill: readonly string[]) =>
    planPass(stateOf({ web: app }), observed([want('web', '2')], ...ill), OPTIONS).map(
      step => 'why' in step && step.why,
    )
  t.deepEqual(whys(running('1')), ['commit'])
  t.deepEqual(whys({ ...running('1'), isRetried: true }), ['manual'])
  t.deepEqual(whys(running('2'), 'web'), ['drift'])
  t.deepEqual(whys({ ...running('2'), isRetried: true }, 'web'), ['manual'])
})

test('what is paused is left alone, whatever became of it', t => {
  const web: AppState = { ...running('1'), pausedAt: 'noon' }
  const apps = { web, api: running('1'), db: running('1') }
  const seen = (...wanted: readonly string[]) =>
    observed(
      wanted.map(name => want(name, '2')),
      'web',
    )
  const left = ['web: leave', 'api: deploy', 'db: deploy']
  t.deepEqual(told(stateOf(apps), seen('web', 'api', 'db')), left)
  t.deepEqual(told(stateOf(apps), seen('api', 'db')), ['api: deploy', 'db: deploy', 'web: leave'])
})

test('one application that is gone is removed; when most are, somebody has to say so', t => {
  const state = stateOf({ a: running('1'), b: running('1'), c: running('1') })
  const left = (...names: readonly string[]) => observed(names.map(name => want(name, '1')))
  t.deepEqual(told(state, left('a', 'b')), ['a: keep', 'b: keep', 'c: remove'])
  t.deepEqual(told(state, left()), ['a: block', 'b: block', 'c: block'])
  t.deepEqual(told(state, left('a')), ['a: keep', 'b: block', 'c: block'])
  t.deepEqual(told(state, left('a'), { ...OPTIONS, prune: true }), ['a: keep', 'b: remove', 'c: remove'])
  const only = stateOf({ a: running('1') })
  t.deepEqual(
    [told(only, left('renamed')), told(only, left())],
    [['renamed: deploy', 'a: remove'], ['a: block']],
  )
})

test('what is gone stays while a new one does not run that may be the same', t => {
  const wanted = [want('web', '1'), want('site', '1')]
  const seen = { ...observed([...wanted, want('old', '1')]), wanted }
  const apps = { web: running('1'), old: running('1') }
  const plan = (site?: AppState, options = OPTIONS) =>
    told(stateOf(site === undefined ? apps : { ...apps, site }), seen, options).at(-1)
  t.is(plan(), 'old: remove', 'when the new one runs: the steps see to that')
  const failed: AppState = { ...NEW_APP, state: 'failed', failed: '1' }
  t.is(plan(failed), 'old: block')
  t.is(plan(failed, { ...OPTIONS, prune: true }), 'old: remove')
  t.is(plan(running('1')), 'old: remove')
})

test('what is gone stays when the settings look for it in another place', t => {
  const state = stateOf({ web: running('1'), api: running('1') })
  const seen = { ...observed([want('api', '1')]), moved: [''] }
  t.deepEqual(told(state, seen), ['api: keep', 'web: block'])
  t.deepEqual(told(state, seen, { ...OPTIONS, prune: true }), ['api: keep', 'web: remove'])
})

test('what a repository has that cannot be read stays, is kept well, and is in no count', t => {
  const state = stateOf({ a: { ...running('1'), repository: 'other' }, b: running('1'), c: running('1') })
  const seen = { ...observed([want('b', '1')]), unread: ['other'] }
  t.deepEqual(told(state, seen), ['b: keep', 'a: heal', 'c: remove'])
  const { containers } = observed([want('a', '1')])
  t.deepEqual(told(state, { wanted: [], read: [], unread: ['', 'other'], containers }), [
    'a: keep',
    'b: heal',
    'c: heal',
  ])
  // It has another name in the settings now, and could not be read under that one.
  const renamed = { ...observed([want('b', '1')]), unread: ['new name'] }
  t.deepEqual(told(state, renamed), ['b: keep', 'a: block', 'c: remove'])
})

test('what could not be brought up waits for its time, unless somebody asks', t => {
  const again = { content: '2', times: 1, at: new Date(2_000).toISOString() }
  const seen = observed([want('web', '2')])
  const at = (nowMs: number) =>
    told(stateOf({ web: { ...running('1'), again } }), seen, { ...OPTIONS, nowMs })
  t.deepEqual([at(1_000), at(3_000)], [['web: block'], ['web: deploy']])
  t.deepEqual(told(stateOf({ web: { ...running('1'), again } }), seen), ['web: deploy'])
  const ill = stateOf({ web: { ...running('1'), healing: { ...again, content: '1' } } })
  t.deepEqual(told(ill, observed([want('web', '1')], 'web'), { ...OPTIONS, nowMs: 1_000 }), ['web: block'])
})

test('a service that was stopped is missed, and one that had done its work is not', t => {
  const state = (done: readonly string[]) =>
    stateOf({ web: { ...running('1'), good: { ...release('1'), done } } })
  const seen = observed([want('web', '1')])
  const ended = { ...seen, containers: seen.containers.map(one => ({ ...one, isStopped: true })) }
  t.deepEqual([told(state([]), ended), told(state(['web']), ended)], [['web: heal'], ['web: keep']])
})

test('an end that nobody saw counts as done only for a job', t => {
  const seen = observed([want('web', '1')])
  const containers = seen.containers.map(one => ({ ...one, health: 'exited with 0', isEndUnknown: true }))
  const plan = (role: { readonly role?: 'job' }) => {
    const good = { ...release('1'), traits: { web: { count: 1, ...role } } }
    return told(stateOf({ web: { ...running('1'), good } }), { ...seen, containers })
  }
  t.deepEqual([plan({}), plan({ role: 'job' })], [['web: heal'], ['web: keep']])
})

test('what failed is not called healthy because its repository cannot be read', t => {
  const web: AppState = { ...running('1'), state: 'failed', reason: 'web is unhealthy', failed: '2' }
  const seen = { ...observed([want('web', '2')]), wanted: [], read: [], unread: [''] }
  t.deepEqual(told(stateOf({ web }), seen), ['web: block'])
})

test('a service that should go on is missed, though an older konta took it for done', t => {
  const seen = observed([want('web', '1')])
  const containers = seen.containers.map(one => ({ ...one, health: 'exited with 0' }))
  const good = { ...release('1'), done: ['web'], traits: { web: { count: 1, role: 'lasting' } } } as const
  t.deepEqual(told(stateOf({ web: { ...running('1'), good } }), { ...seen, containers }), ['web: heal'])
})

test('a commit gets the image that runs while its tag means a rejected one', t => {
  const good = { ...release('1'), traits: { web: { count: 1, tag: { name: 'web:1', isAlways: false } } } }
  const state = stateOf({ web: { ...running('1'), good, failed: '1 sha256:bad' } })
  t.like(planPass(state, observed([want('web', '2')]), OPTIONS), [
    { do: 'deploy', release: { content: '2', images: good.images, names: { web: 'web:1' } } },
  ])
})
