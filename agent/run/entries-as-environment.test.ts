import test from 'ava'
import {
  cleanEnvironment,
  entriesAsEnvironment,
  reservedKeys,
  withoutKeys,
} from './entries-as-environment.ts'
import { variableName } from '../../runtime/lib/text/variable-name.ts'

test('keys become variables, strings stay unchanged and other values become JSON', t => {
  const entries = {
    'rate-limit': 1000,
    'api.version': '2024-01-01',
    '2fa': true,
    list: [1, 'a'],
    nothing: null,
    hook: { $secret: 'vault://kv/x#y' },
  }
  t.deepEqual(entriesAsEnvironment(entries), {
    API_VERSION: '2024-01-01',
    HOOK: '{"$secret":"vault://kv/x#y"}',
    LIST: '[1,"a"]',
    NOTHING: '',
    RATE_LIMIT: '1000',
    _2FA: 'true',
    hook: '{"$secret":"vault://kv/x#y"}',
    list: '[1,"a"]',
    nothing: '',
  })
  t.is(variableName('a-b.c_d'), 'A_B_C_D')
})

test('two keys that map to one name are rejected, and the error names both', t => {
  const error = t.throws(() => entriesAsEnvironment({ 'a-b': 1, x: 1, 'a.b': 2 }), {
    code: 'KONOR_RUN_ENV_COLLISION',
  })
  t.regex(error?.message ?? '', /a-b.*a\.b.*A_B/)
})

test('a key that is a valid variable name also retains its own spelling', t => {
  t.deepEqual(entriesAsEnvironment({ http_proxy: 'a' }), { HTTP_PROXY: 'a', http_proxy: 'a' })
  const pair = { HTTP_PROXY: 'b', http_proxy: 'a' }
  t.deepEqual(entriesAsEnvironment(pair), pair)
  for (const other of ['http-proxy', 'Http_Proxy'])
    t.throws(() => entriesAsEnvironment({ http_proxy: 1, [other]: 2 }), { code: 'KONOR_RUN_ENV_COLLISION' })
  t.throws(() => entriesAsEnvironment({ HTTP_PROXY: 1, 'http-proxy': 2 }), {
    code: 'KONOR_RUN_ENV_COLLISION',
  })
})

test('only the upper-case spelling is used if both do not fit', t => {
  const large = Object.fromEntries(Array.from({ length: 9 }, (_, n) => [`k${n}`, 'x'.repeat(100_000)]))
  const names = Object.keys(entriesAsEnvironment({ ...large, a: 1, http_proxy: 1, HTTP_PROXY: 2 }))
  t.deepEqual(names, ['A', 'HTTP_PROXY', ...Object.keys(large).map(key => key.toUpperCase()), 'http_proxy'])
})

test('entries that an environment cannot hold are rejected', t => {
  for (const entries of [{ a: 'x\0y' }, { a: 'x'.repeat(131_072) }, manyLarge()]) {
    t.throws(() => entriesAsEnvironment(entries), { code: 'KONOR_RUN_ENV_INVALID' })
  }
  t.is(entriesAsEnvironment({ a: 'x'.repeat(131_000) })['A']?.length, 131_000)
})

function manyLarge(): Record<string, string> {
  return Object.fromEntries(Array.from({ length: 11 }, (_, n) => [`k${n}`, 'x'.repeat(100_000)]))
}

test('an entry replaces a system variable only if its key is spelled exactly like it', t => {
  const entries = { path: '/orders', home: 'https://shop', PATH: '/opt/bin', user: 'shop', port: 1 }
  t.deepEqual(reservedKeys(entries), ['path', 'home'])
  t.deepEqual(withoutKeys(entries, ['path', 'home']), { PATH: '/opt/bin', user: 'shop', port: 1 })
})

test('a clean environment contains no API key', t => {
  const ours = { PATH: '/bin', HOME: '/h', LC_ALL: 'C', KONOR_API_KEY: 'secret', AWS_SECRET: 'secret' }
  t.deepEqual(cleanEnvironment(ours), { PATH: '/bin', HOME: '/h', LC_ALL: 'C' })
})
