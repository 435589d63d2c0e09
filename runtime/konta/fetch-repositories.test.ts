import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { fetchRepositories, movedRepositories, locationsToStore, problemsOf } from './fetch-repositories.ts'
import { type AppState, type KontaState, NEW_APP } from './state.ts'

const SETTINGS = {
  intervalMs: 1,
  healthTimeoutMs: 1,
  buildTimeoutMs: 1,
  heal: true,
  removeOrphans: true,
  logging: { level: 'info', format: 'text' },
  hooks: {},
} as const

test('values that fit no file format fail only their own application, with the reason', async t => {
  const [url, dataDir] = [tempDir(t), tempDir(t)]
  const git = (...args: readonly string[]) =>
    execFileSync('git', ['-C', url, '-c', 'user.name=t', '-c', 'user.email=t@example.org', ...args])
  git('init', '--quiet', '-b', 'main')
  for (const name of ['api', 'web']) {
    mkdirSync(join(url, 'apps', name), { recursive: true })
    writeFileSync(join(url, 'apps', name, 'compose.yaml'), 'services: {}\n')
  }
  writeFileSync(join(url, 'apps/api/konor.yaml'), 'group: g\n')
  git('add', '-A')
  git('commit', '-qm', 'first')
  const files = () => {
    throw new KonorError('KONOR_RUN_ENV_COLLISION', 'rate-limit and rate.limit both become RATE_LIMIT')
  }
  const values = {
    read: async () => ({ values: {}, files }),
    settled: () => undefined,
    close: async () => undefined,
  }
  const repositories = [{ name: '', url, branch: 'main', path: '' }]
  const { apps, unread } = await fetchRepositories({ repositories, ...SETTINGS }, dataDir, {
    values,
    known: [],
  })
  t.is(unread.size, 0)
  t.like(apps, [{ name: 'api', group: 'g' }, { name: 'web' }])
  t.regex(apps[0]?.problem ?? '', /values of group g .*rate-limit and rate\.limit/)
  t.is(apps[1]?.problem, undefined)
})

test('a change is rejected immediately only if nothing will be retried', t => {
  const again = { content: '2', times: 1, at: 'soon' }
  const problem = (apps: Readonly<Record<string, Partial<AppState>>>, willRetry = true) => {
    const fetched = {
      apps: Object.keys(apps).map(name => ({ name, repository: '', group: 'edge' })),
      repositories: [],
      unread: new Map(),
    }
    const failed = Object.entries(apps).map(([name, app]) => [name, { ...NEW_APP, state: 'failed', ...app }])
    const state = { apps: Object.fromEntries(failed) }
    return problemsOf({ repositories: [] }, fetched as never, state as never, willRetry).get('edge')
  }
  t.like(problem({ web: { again } }), { mayPass: true })
  t.like(problem({ web: { again } }, false), { mayPass: false })
  t.like(problem({ web: {} }), { mayPass: false })
  for (const apps of [
    { web: {}, api: { again } },
    { api: { again }, web: {} },
  ])
    t.like(problem(apps), { mayPass: false, reason: 'web is failed: ' })
  t.is(problem({ web: { state: 'healthy' } }), undefined)
})

test('a changed location is flagged in each sync until no application from the old one remains', t => {
  const at = (path: string) => ({
    repositories: [{ name: '', url: '/infrastructure', branch: 'main', path }],
  })
  const fetched = (...names: readonly string[]) => ({ apps: names.map(name => ({ name })) as never })
  let state: KontaState = {
    version: '1',
    last_commit: null,
    last_deploy_time: null,
    instance: 'i',
    checkedAt: null,
    apps: { web: NEW_APP },
  }
  t.deepEqual(movedRepositories(state, at('vps0')), [], 'an older konta remembered no place')
  state = { ...state, places: locationsToStore(state, at('vps0'), fetched('web')) }
  t.deepEqual(movedRepositories(state, at('vps0')), [])
  for (let pass = 0; pass < 2; pass++) {
    t.deepEqual(movedRepositories(state, at('vps1')), [''])
    state = { ...state, places: locationsToStore(state, at('vps1'), fetched('other')) }
  }
  state = { ...state, places: locationsToStore(state, at('servers/vps0'), fetched('web')) }
  t.deepEqual(movedRepositories(state, at('servers/vps0')), [], 'it has the same applications')
})
