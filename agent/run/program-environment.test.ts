import test from 'ava'
import { cleanEnvironment, keysOfTheSystem, withoutKeys } from './entries-as-environment.ts'

test('an entry does not replace what the system needs, unless its key says so', t => {
  const entries = { path: '/orders', home: 'https://shop', PATH: '/opt/bin', user: 'shop', port: 1 }
  t.deepEqual(keysOfTheSystem(entries), ['path', 'home'])
  t.deepEqual(withoutKeys(entries, ['path', 'home']), { PATH: '/opt/bin', user: 'shop', port: 1 })
})

test('a clean environment holds no key of ours', t => {
  const ours = { PATH: '/bin', HOME: '/h', LC_ALL: 'C', KONOR_API_KEY: 'secret', AWS_SECRET: 'secret' }
  t.deepEqual(cleanEnvironment(ours), { PATH: '/bin', HOME: '/h', LC_ALL: 'C' })
})
