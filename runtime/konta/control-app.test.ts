import test from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { controlApp, withQueuedRequests } from './control-app.ts'
import { NEW_APP, withEntry, type Release } from './state.ts'
import { readState, writeState } from './state-file.ts'

test('a request is stored before it is acknowledged, survives a concurrent sync and applies once', async t => {
  const dataDir = tempDir(t)
  const release = (content: string): Release => ({ content, commit: `${content}0`, images: {} })
  const entry = { at: '', outcome: 'healthy', why: 'commit', detail: '' } as const
  const history = (app: typeof NEW_APP, one: Release) =>
    withEntry(app, { ...entry, commit: one.commit, release: one })
  const before = history(history(NEW_APP, release('older')), release('a'))
  const web = { ...history(before, release('b')), state: 'healthy', good: release('b') } as const
  const state = { ...(await readState(dataDir)), apps: { web } }
  await writeState(dataDir, state)
  // The request is repeated, as if the first response was lost.
  for (const request of ['one', 'one']) await controlApp(dataDir, { app: 'web', action: 'rollback', request })
  await writeState(dataDir, { ...state, checkedAt: 'later' })
  for (let time = 0; time < 2; time++) {
    const queued = await withQueuedRequests(dataDir, await readState(dataDir))
    t.is(queued.state.apps['web']?.pin?.content, 'a')
    await writeState(dataDir, queued.state)
    if (time === 1) await queued.forget()
  }
  t.is((await withQueuedRequests(dataDir, state)).state.apps['web']?.pin, null)
  await controlApp(dataDir, { app: 'web', action: 'rollback', request: 'two' })
  t.is((await withQueuedRequests(dataDir, await readState(dataDir))).state.apps['web']?.pin?.content, 'older')
  // Repeated rollbacks only move to older releases.
  await t.throwsAsync(controlApp(dataDir, { app: 'web', action: 'rollback' }), {
    message: 'web has no healthy release before this one',
  })
  await t.throwsAsync(controlApp(dataDir, { app: 'other', action: 'retry' }), { code: 'KONOR_APPS_UNKNOWN' })
  await t.throwsAsync(controlApp(dataDir, { app: 'web', action: 'rollback', to: 'nothing' }), {
    code: 'KONOR_APPS_UNKNOWN',
  })
})

test("a retry applies what the server's .env specifies", async t => {
  const dataDir = tempDir(t)
  const good = { content: 'good', commit: '1', images: {} }
  const web = { ...NEW_APP, state: 'failed', good, applied: 'good', envProblem: 'main is unhealthy' } as const
  await writeState(dataDir, { ...(await readState(dataDir)), apps: { web } })
  await controlApp(dataDir, { app: 'web', action: 'retry' })
  const { state } = await withQueuedRequests(dataDir, await readState(dataDir))
  t.like(state.apps['web'], { applied: null, envProblem: null, isRetried: true })
})

test('during a deployment, a rollback restores the last healthy release', async t => {
  const dataDir = tempDir(t)
  const good = { content: 'good', commit: '1', images: {} }
  const entry = { at: '', commit: '', outcome: 'healthy', why: 'commit', detail: '' } as const
  const history = [good, { ...good, content: 'older', commit: '0' }].map(release => ({ ...entry, release }))
  const web = { ...NEW_APP, state: 'deploying', good, history } as const
  await writeState(dataDir, { ...(await readState(dataDir)), apps: { web } })
  for (const wanted of ['good', 'older']) {
    await controlApp(dataDir, { app: 'web', action: 'rollback' })
    t.is(
      (await withQueuedRequests(dataDir, await readState(dataDir))).state.apps['web']?.pin?.content,
      wanted,
    )
  }
})
