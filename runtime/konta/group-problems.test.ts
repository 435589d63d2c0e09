import test from 'ava'
import { problemsOf } from './look.ts'
import { type AppState, NEW_APP } from './state.ts'

test('a change is turned down at once only when nothing is tried again', t => {
  const again = { content: '2', times: 1, at: 'soon' }
  const problem = (apps: Readonly<Record<string, Partial<AppState>>>, isPatient = true) => {
    const looked = {
      apps: Object.keys(apps).map(name => ({ name, repository: '', group: 'edge' })),
      repositories: [],
      unread: new Map(),
    }
    const failed = Object.entries(apps).map(([name, app]) => [name, { ...NEW_APP, state: 'failed', ...app }])
    const state = { apps: Object.fromEntries(failed) }
    return problemsOf({ repositories: [] }, looked as never, state as never, isPatient).get('edge')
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
