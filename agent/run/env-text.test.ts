import { execFileSync } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import test from 'ava'
import { envText, isEnvReadAlike, variablesOfEnvFile } from './render-entries.ts'

const ALIKE = [
  'plain',
  '',
  'two words',
  '  around  ',
  "it's",
  'a # b',
  '"new"',
  'C:\\data',
  'one\ntwo\n',
  'é😀',
  '$HOME `x`',
]
const NOT_ALIKE = [`it's "new"`, "it's $5", 'C:\\data\\', 'a\\\\b', 'Hello ${name}', 'a\rb']

test('what a shell and Node read is the text, or it is known that they differ', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'konor-env-'))
  t.teardown(() => rm(folder, { recursive: true, force: true }))
  const path = join(folder, 'x.env')
  const text = ALIKE.map((value, at) => `V${at}=${envText(value)}\n`).join('')
  await writeFile(path, text)
  const show = 'process.stdout.write(JSON.stringify(process.env))'
  const shell = ['-c', 'set -a; . "$1"; exec "$2" -e "$3"', 'sh', path, process.execPath, show]
  const read = [
    execFileSync(process.execPath, [`--env-file=${path}`, '-e', show], { encoding: 'utf8', env: {} }),
    execFileSync('/bin/sh', shell, { encoding: 'utf8', env: {} }),
  ].map(json => JSON.parse(json) as Record<string, string>)
  for (const variables of [...read, variablesOfEnvFile(text)])
    t.deepEqual(
      ALIKE.map((_, at) => variables[`V${at}`]),
      ALIKE,
    )
  t.true(ALIKE.every(isEnvReadAlike))
  t.false(NOT_ALIKE.some(isEnvReadAlike))
})

test('what was written for a shell is read back', t => {
  const text = NOT_ALIKE.map((value, at) => `V${at}=${envText(value)}\n`).join('')
  t.deepEqual(Object.values(variablesOfEnvFile(text)), NOT_ALIKE)
})
