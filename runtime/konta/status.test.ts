import test from 'ava'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { NEW_APP, updateRepositoryProblems } from './state.ts'
import { readState, writeState } from './state-file.ts'
import { readStatus } from './status.ts'
import { controlApp, applyQueuedRequests } from './control-app.ts'

/** A release without services cannot drift. */
const release = { content: 'c', commit: 'c'.repeat(40), images: {} }
const HEALTHY = { ...NEW_APP, state: 'healthy', good: release, applied: 'c' } as const
const PINNED = { ...HEALTHY, state: 'pinned', pin: release } as const

test('an application of an unsynced repository reports that, and becomes blocked if it lasts', async t => {
  const dataDir = tempDir(t)
  const repositories = ['one', 'two'].map(name => ({ name, url: name, branch: 'main', path: '' }))
  const statusSince = async (since: string) => {
    const troubles = { two: { reason: 'it does not answer', since }, removed: { reason: 'as well', since } }
    const apps = {
      api: { ...HEALTHY, repository: 'one' },
      web: { ...HEALTHY, repository: 'two' },
      old: { ...PINNED, repository: 'two' },
    }
    await writeState(dataDir, { ...(await readState(dataDir)), troubles, apps })
    const status = await readStatus(dataDir, { repositories, intervalMs: 1 }, async () => [])
    t.deepEqual(status.troubles, [{ repository: 'two', reason: 'it does not answer', since }])
    return status.apps.map(({ name, state, reason }) => `${name} ${state} ${reason}`.trim())
  }
  const [now, before] = [new Date().toISOString(), '2020-01-01T00:00:00.000Z']
  const why = (since: string) => `not synced since ${since}: it does not answer`
  t.deepEqual(await statusSince(now), ['api healthy', `web healthy ${why(now)}`, 'old pinned'])
  t.deepEqual(await statusSince(before), ['api healthy', `web blocked ${why(before)}`, 'old pinned'])
})

test('a paused application is reported as paused even if nothing runs', async t => {
  const dataDir = tempDir(t)
  await writeState(dataDir, { ...(await readState(dataDir)), apps: { web: HEALTHY } })
  await controlApp(dataDir, { app: 'web', action: 'pause' })
  await applyQueuedRequests(dataDir, 0)
  const { apps } = await readStatus(dataDir, { repositories: [], intervalMs: 1 }, async () => [])
  t.is(apps[0]?.state, 'blocked')
  t.regex(apps[0]?.reason ?? '', /^paused since .*: run konta resume web$/)
})

test('no application is reported healthy while Docker is unreachable', async t => {
  const dataDir = tempDir(t)
  await writeState(dataDir, { ...(await readState(dataDir)), apps: { web: HEALTHY } })
  const unreachable = async () => {
    throw new KonorError('KONOR_APPS_ENGINE', 'docker does not answer: no socket')
  }
  const { apps } = await readStatus(dataDir, { repositories: [], intervalMs: 1 }, unreachable)
  t.like(apps, [{ name: 'web', state: 'drifted', reason: 'docker does not answer: no socket' }])
})

test('an ongoing problem keeps its start time', t => {
  const first = updateRepositoryProblems({}, [['one', 'away']], 't1')
  t.deepEqual(updateRepositoryProblems(first, [['one', 'refused']], 't2'), {
    one: { reason: 'refused', since: 't1' },
  })
  t.deepEqual(updateRepositoryProblems(first, [], 't2'), {})
})
