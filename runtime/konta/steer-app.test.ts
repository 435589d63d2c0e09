import test from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { steerApp, withAsked } from './steer-app.ts'
import { NEW_APP, withEntry, type Release } from './state.ts'
import { readState, writeState } from './state-file.ts'

test('what is asked for is kept before it is answered, whatever a pass writes meanwhile, and counts once', async t => {
  const dataDir = tempDir(t)
  const release = (content: string): Release => ({ content, commit: `${content}0`, images: {} })
  const entry = { at: '', outcome: 'healthy', why: 'commit', detail: '' } as const
  const history = (app: typeof NEW_APP, one: Release) =>
    withEntry(app, { ...entry, commit: one.commit, release: one })
  const before = history(history(NEW_APP, release('older')), release('a'))
  const web = { ...history(before, release('b')), state: 'healthy', good: release('b') } as const
  const state = { ...(await readState(dataDir)), apps: { web } }
  await writeState(dataDir, state)
  // The second time because the answer to the first was lost.
  for (const request of ['one', 'one']) await steerApp(dataDir, { app: 'web', action: 'rollback', request })
  await writeState(dataDir, { ...state, checkedAt: 'later' })
  for (let time = 0; time < 2; time++) {
    const asked = await withAsked(dataDir, await readState(dataDir))
    t.is(asked.state.apps['web']?.pin?.content, 'a')
    await writeState(dataDir, asked.state)
    if (time === 1) await asked.forget()
  }
  t.is((await withAsked(dataDir, state)).state.apps['web']?.pin, null)
  await steerApp(dataDir, { app: 'web', action: 'rollback', request: 'two' })
  t.is((await withAsked(dataDir, await readState(dataDir))).state.apps['web']?.pin?.content, 'older')
  // It goes back and back, never forward again.
  await t.throwsAsync(steerApp(dataDir, { app: 'web', action: 'rollback' }), {
    message: 'web has no healthy release before this one',
  })
  await t.throwsAsync(steerApp(dataDir, { app: 'other', action: 'retry' }), { code: 'KONOR_APPS_UNKNOWN' })
  await t.throwsAsync(steerApp(dataDir, { app: 'web', action: 'rollback', to: 'nothing' }), {
    code: 'KONOR_APPS_UNKNOWN',
  })
})

test('another try takes up what the .env of the server asks for', async t => {
  const dataDir = tempDir(t)
  const good = { content: 'good', commit: '1', images: {} }
  const web = { ...NEW_APP, state: 'failed', good, applied: 'good', envProblem: 'main is unhealthy' } as const
  await writeState(dataDir, { ...(await readState(dataDir)), apps: { web } })
  await steerApp(dataDir, { app: 'web', action: 'retry' })
  const { state } = await withAsked(dataDir, await readState(dataDir))
  t.like(state.apps['web'], { applied: null, envProblem: null, isRetried: true })
})

test('while a newer release is being deployed, going back means the one that was healthy until then', async t => {
  const dataDir = tempDir(t)
  const good = { content: 'good', commit: '1', images: {} }
  const entry = { at: '', commit: '', outcome: 'healthy', why: 'commit', detail: '' } as const
  const history = [good, { ...good, content: 'older', commit: '0' }].map(release => ({ ...entry, release }))
  const web = { ...NEW_APP, state: 'deploying', good, history } as const
  await writeState(dataDir, { ...(await readState(dataDir)), apps: { web } })
  for (const wanted of ['good', 'older']) {
    await steerApp(dataDir, { app: 'web', action: 'rollback' })
    t.is((await withAsked(dataDir, await readState(dataDir))).state.apps['web']?.pin?.content, wanted)
  }
})
