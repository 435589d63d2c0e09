import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { runKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'
import { setupRun } from './command-run.test.kit.ts'
import { allowedVariables, interpolate } from './interpolate.ts'
import { readLastRunVariables } from './last-variables.ts'

test('references are replaced once, under either spelling, also inside a list', t => {
  const entries = {
    'db-password': 'a"$${b}$&',
    port: 5432,
    empty: '',
    url: 'pg://${DB_PASSWORD}@${HOST:-db}:${port}/${empty:-$main}${empty}',
    urls: ['${URL}'],
  }
  const url = 'pg://a"${b}$&@db:5432/$main'
  t.deepEqual(interpolate(entries, {}), { ...entries, 'db-password': 'a"${b}$&', url, urls: [url] })
})

test('only the allowed inherited variables can be read, and the group wins', t => {
  const allowed = allowedVariables('PATH,ZONE,POD', { PATH: '/bin', ZONE: 'a', POD: 'p', TOKEN: 't' })
  t.deepEqual(interpolate({ PATH: '/opt:${PATH}', ZONE: 'b', id: '${POD}.${ZONE}' }, allowed), {
    PATH: '/opt:/bin',
    ZONE: 'b',
    id: 'p.b',
  })
  for (const name of ['TOKEN', 'constructor'])
    t.throws(() => interpolate({ a: `\${${name}}` }, allowed), { message: /which is not set/ })
  t.throws(() => allowedVariables('./shop', {}), { code: 'KONOR_RUN_USAGE' })
})

test('a bad reference names its key, and no part of a secret', t => {
  const chain = (length: number, text: (next: string) => string) => ({
    ...Object.fromEntries(Array.from({ length }, (_, at) => [`k${at}`, text(`\${k${at + 1}}`)])),
    [`k${length}`]: 'end',
  })
  for (const [entries, message] of [
    [{ a: '${B}', b: '${A}' }, /cycle: a → b → a/],
    [{ a: '${B-x}' }, /a has a \$\{ that is neither/],
    [{ a: '${B:-${C}}' }, /a has a \$\{ that is neither/],
    [{ pw: 'x${tiger}' }, /pw refers to a variable that is not set$/],
    [chain(40, next => next), /more than 32 references/],
    [chain(30, next => next + next), /beyond the limit/],
  ] as const)
    t.throws(() => interpolate(entries, {}, key => key === 'pw'), {
      code: 'KONOR_RUN_INTERPOLATION',
      message,
    })
})

test('konor run interpolates variables only with the flag, and leaves files alone', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { pw: 'tiger', url: 'pg://${PW}@${POD}', conf: '${host}' })
  const print = (...flags: string[]) =>
    runKonor(
      run.folder,
      ['run', '--once', '--group', 'g', '--socket', run.path, '--file', 'conf=c', ...flags, '--', ...SHOW],
      { env: { POD: 'p' } },
    )
  const SHOW = ['sh', '-c', 'echo "$URL"; cat c']
  t.like(await print(), { out: 'pg://${PW}@${POD}\n${host}' })
  t.like(await print('--interpolate=POD', '--clean-env'), { out: 'pg://tiger@p\n${host}' })
  const { code, err } = await print('--interpolate')
  t.is(code, 2)
  t.regex(err, /url refers to POD, which is not set/)

  const path = join(run.folder, 'last.json')
  writeFileSync(path, '{ "PW": "tiger", "URL": "pg://${PW}" }')
  t.like(await readLastRunVariables([{ path, format: 'json' }], { interpolation: {} }), { URL: 'pg://tiger' })
  writeFileSync(path, '{ "app.baseURL": "/${path}", "path": "p" }')
  t.deepEqual(
    await readLastRunVariables([{ path, format: 'json' }], { interpolation: {}, exactNames: true }),
    {
      'app.baseURL': '/p',
      path: 'p',
    },
  )
})
