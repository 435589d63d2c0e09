import test from 'ava'
import { movedFrom, placesOf } from './look.ts'
import { type KontaState, NEW_APP } from './state.ts'

test('another place is asked about in each pass, until nothing is left of the one before', t => {
  const at = (path: string) => ({
    repositories: [{ name: '', url: '/infrastructure', branch: 'main', path }],
  })
  const looked = (...names: readonly string[]) => ({ apps: names.map(name => ({ name })) as never })
  let state: KontaState = {
    version: '1',
    last_commit: null,
    last_deploy_time: null,
    instance: 'i',
    checkedAt: null,
    apps: { web: NEW_APP },
  }
  t.deepEqual(movedFrom(state, at('vps0')), [], 'an older konta remembered no place')
  state = { ...state, places: placesOf(state, at('vps0'), looked('web')) }
  t.deepEqual(movedFrom(state, at('vps0')), [])
  for (let pass = 0; pass < 2; pass++) {
    t.deepEqual(movedFrom(state, at('vps1')), [''])
    state = { ...state, places: placesOf(state, at('vps1'), looked('other')) }
  }
  state = { ...state, places: placesOf(state, at('servers/vps0'), looked('web')) }
  t.deepEqual(movedFrom(state, at('servers/vps0')), [], 'it has the same applications')
})
