import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import test from 'ava'
import { typedEntries } from '../../../cli/typed-entries.ts'
import { changeCommands } from './change-commands.ts'

/** Returns the arguments that a shell would pass to `konor`. */
async function searchTextOf(command: string): Promise<readonly string[]> {
  const script = `konor() { printf '%s\\0' "$@"; }; ${command}`
  const { stdout } = await promisify(execFile)('sh', ['-c', script])
  return stdout.split('\0').slice(0, -1)
}

test('the suggested command sets the values that the page shows', async t => {
  const changes = [
    { text: "it's $HOME, `x` and\ntwo lines", count: 5, list: [1, 'a b'], none: null, on: false },
    { port: '8080', flag: 'true', file: '@home', version: '1.10', long: 'x'.repeat(300) },
    { 'a key': 'with blanks' },
    { 'a=b': 'c=d', 'x\\=': 1 },
  ]
  for (const set of changes) {
    const { apply = '' } = changeCommands('/shop', { set, remove: [] })
    const [verb, action, path, ...rest] = await searchTextOf(apply)
    t.deepEqual([verb, action, path], ['config', 'set', '/shop'])
    const isAsText = rest[0] === '--string'
    t.deepEqual({ ...typedEntries(rest.slice(isAsText ? 1 : 0), isAsText) }, set)
  }
  const { apply = '', request = '' } = changeCommands('/shop', { set: {}, remove: ['a key', 'b'] })
  t.deepEqual(await searchTextOf(apply), ['config', 'rm', '/shop', 'a key', 'b'])
  t.deepEqual((await searchTextOf(request)).slice(3), ['--remove', 'a key', '--remove', 'b', '--submit'])
})

test('suggests no command if a single one cannot make the change', t => {
  const none = [{ port: '8080', count: 5 }, { text: 'x'.repeat(600) }, { id: 2 ** 60 }, { '-a': 1 }]
  for (const set of none) t.deepEqual(changeCommands('/shop', { set, remove: [] }), {})
  t.deepEqual(changeCommands('/shop', { set: { a: 1 }, remove: ['b'] }), {
    request: 'konor request create /shop a=1 --remove b --submit',
  })
})

test('both commands include the reason', t => {
  t.deepEqual(changeCommands('/shop', { set: { a: 1 }, remove: [] }, undefined, 'a sale'), {
    apply: "konor config set /shop a=1 --message 'a sale'",
    request: "konor request create /shop a=1 --title 'a sale' --submit",
  })
})

test('both commands include the base version', t => {
  t.deepEqual(changeCommands('/shop', { set: { a: 1 }, remove: [] }, 3), {
    apply: 'konor config set /shop a=1 --from 3',
    request: 'konor request create /shop a=1 --from 3 --submit',
  })
})
