import test, { type ExecutionContext } from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import type { UpResult } from './compose.ts'
import { runSteps } from './run-steps.ts'
import { rejectedImages, type Step } from './plan-pass.ts'
import { Releases } from './releases.ts'
import { NEW_APP } from './state.ts'
import { readState, StateStore } from './state-file.ts'

const deploy = (app: string): Step => ({
  do: 'deploy',
  app,
  reason: 'it is new',
  why: 'commit',
  release: { content: app, commit: 'c' },
})

/** A fake server with one port. An application starts only if no other holds the port. */
async function serverWithPort(t: ExecutionContext, holder: string, signal?: AbortSignal) {
  const tried: string[] = []
  let has: string | undefined = holder
  const compose = {
    up: async ({ app }: { readonly app: string }): Promise<UpResult> => {
      tried.push(app)
      if (has !== undefined && has !== app)
        return { problem: 'port is already allocated', cause: 'could-not-start' }
      has = app
      return { images: {}, names: {}, done: [] }
    },
    down: async (app: string) => {
      has = has === app ? undefined : has
      return undefined
    },
    leftovers: async () => [],
    restartUnhealthy: async () => undefined,
  }
  const dataDir = tempDir(t)
  const state = new StateStore(dataDir, await readState(dataDir), () => undefined)
  await state.saveApp(holder, { ...NEW_APP, state: 'healthy' })
  const tools = {
    state,
    compose,
    releases: Object.assign(new Releases(dataDir, undefined), { folderOf: async () => dataDir }),
    apps: new Map(),
    settings: { healthTimeoutMs: 1, buildTimeoutMs: 1, removeOrphans: true },
    containers: [],
    log: () => undefined,
    signal,
  }
  return { tried, state, tools }
}

test('retries an application that was blocked by one that is removed in the same sync', async t => {
  const { tried, state, tools } = await serverWithPort(t, 'old')
  const steps = [deploy('new'), { do: 'remove', app: 'old', reason: 'it is gone' } as const]
  t.like(await runSteps(tools, steps), { isWhole: true, failed: [], newlyFailed: [], done: ['new', 'old'] })
  t.deepEqual(tried, ['new', 'new'])
  t.deepEqual(Object.keys(state.now.apps), ['new'])
  t.like(state.appState('new'), { state: 'healthy', again: null })
  t.deepEqual(
    state.appState('new').history.map(({ outcome }) => outcome),
    ['healthy'],
  )
})

test('a removed application stays until its successor runs, and is restored if it was not the blocker', async t => {
  const { state, tools } = await serverWithPort(t, 'old')
  const good = { content: 'old', commit: 'c', images: {} }
  await state.saveApp('old', { ...NEW_APP, state: 'healthy', good, applied: 'old' })
  const steps = [deploy('new'), { do: 'remove', app: 'old', reason: 'it is gone', after: ['new'] } as const]
  const calls: string[] = []
  const compose = (problem: UpResult) => ({
    ...tools.compose,
    up: async ({ app }: { readonly app: string }): Promise<UpResult> => {
      calls.push(`up ${app}`)
      return app === 'new' ? problem : { images: {}, names: {}, done: [] }
    },
    down: async (app: string) => void calls.push(`down ${app}`),
  })
  const ill = await runSteps(
    { ...tools, compose: compose({ problem: 'no image', cause: 'could-not-prepare' }) },
    steps,
  )
  t.like(ill, { isWhole: true, failed: ['new'], done: [] })
  t.deepEqual(calls.splice(0), ['up new'])
  t.like(state.appState('old'), { state: 'blocked', good })
  t.regex(state.appState('old').reason, /kept until the new application new runs/)

  const taken = { problem: 'port is already allocated', cause: 'could-not-start' } as const
  t.like(await runSteps({ ...tools, compose: compose(taken) }, steps), { failed: ['new'], done: ['old'] })
  t.deepEqual(calls, ['up new', 'down old', 'up new', 'up old'])
  t.like(state.appState('old'), { state: 'healthy', applied: 'old' })
})

test('an application that stays blocked fails once and is reported once', async t => {
  const { tried, state, tools } = await serverWithPort(t, 'old')
  t.like(await runSteps(tools, [deploy('new')]), { failed: ['new'], newlyFailed: ['new'] })
  // Another application changed, but it does not hold the port.
  await state.removeApp('new')
  const steps = [deploy('new'), { do: 'remove', app: 'other', reason: 'it is gone' } as const]
  t.like(await runSteps(tools, steps), { failed: ['new'], newlyFailed: ['new'], done: ['other'] })
  t.deepEqual(tried, ['new', 'new', 'new'])
  t.like(state.appState('new').again, { times: 1 })
  t.is(state.appState('new').history.length, 1)
})

test('a sync whose last step was interrupted is incomplete', async t => {
  const { tools } = await serverWithPort(t, 'old', AbortSignal.abort())
  t.like(await runSteps(tools, [deploy('new')]), { isWhole: false, steps: [], failed: [] })
  const ending = new AbortController()
  const releases = Object.assign(tools.releases, { folderOf: async () => (ending.abort(), '') })
  const cut = { ...tools, signal: ending.signal, releases }
  t.like(await runSteps(cut, [deploy('new')]), { isWhole: false, failed: [] })
})

test('a manual rollback is recorded once in the history and is not a rollback target', async t => {
  const { state, tools } = await serverWithPort(t, 'web')
  const pin = { content: '1', commit: 'first', images: {} }
  await state.saveApp('web', { ...NEW_APP, good: { ...pin, content: '2' }, pin })
  const back = { do: 'heal', app: 'web', release: pin, why: 'rollback', reason: 'first is to run' } as const
  const keep = { do: 'keep', app: 'web', reason: '' } as const
  for (const step of [back, keep, { ...back, why: 'drift' } as const]) await runSteps(tools, [step])
  t.is(state.appState('web').state, 'pinned')
  const { history } = state.appState('web')
  t.is(history.length, 1)
  t.like(history[0], { commit: 'first', outcome: 'healthy', why: 'rollback', release: null })
})

test('a rejected image stays rejected across a failed commit and a successful one', async t => {
  const { state, tools } = await serverWithPort(t, 'web')
  const traits = { main: { count: 1, tag: { name: 'web:latest', isAlways: true } } }
  const running = { images: { main: 'old' }, names: {}, done: [], traits }
  const good = { content: 'first', commit: 'c', ...running }
  await state.saveApp('web', { ...NEW_APP, state: 'failed', good, applied: 'first', failed: 'first bad' })
  for (const outcome of [{ problem: 'main is unhealthy', cause: 'unhealthy' } as const, running]) {
    await runSteps({ ...tools, compose: { ...tools.compose, up: async () => outcome } }, [deploy('web')])
    t.deepEqual(rejectedImages(state.appState('web')), ['bad'])
  }
})
