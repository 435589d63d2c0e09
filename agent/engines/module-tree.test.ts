import { mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { runnerOf } from './conformance.test.kit.ts'
import { scriptEngine } from './script.ts'

const sh = (text: string) => Buffer.from(`#!/bin/sh\n${text}\n`)
const BASE = {
  'db/plan': sh('ls -A | sed "s/^/change /"'),
  'db/outputs': sh('echo {}'),
  'db/destroy': sh(''),
}

function runner(t: ExecutionContext, apply: string) {
  const made = runnerOf(t, 'script', scriptEngine)
  const files = { ...BASE, 'db/apply': sh(apply) }
  const listed = async (more: object = {}): Promise<readonly string[]> => {
    const { result } = await made.plan({}, { files, ...more })
    const names = result?.is === 'planned' ? result.changes.map(({ address }) => address) : ['failed']
    return names.filter(name => !['plan', 'apply', 'destroy', 'outputs'].includes(name))
  }
  return {
    ...made,
    files,
    listed,
    inModule: (name: string) => join(made.site(), 'files', '_/'.repeat(8), 'db', name),
  }
}

test('files keep their bytes and modes, and only a Windows script is converted', async t => {
  const { files, listed, inModule } = runner(t, '')
  const archive = Buffer.concat([Buffer.from('#!/usr/bin/env python3\r\nPK'), Buffer.from([0, 200, 13, 10])])
  const more = {
    'db/src/plain.txt': Buffer.from('a\r\n'),
    'db/tool.pyz': archive,
    'db/heredoc.sh': sh('cat <<E\nline\r\nE'),
    'db/windows.sh': Buffer.from('\uFEFF#!/bin/sh\r\ntrue\r\n'),
    'db/id': Buffer.from('-----BEGIN OPENSSH PRIVATE KEY-----\n'),
    'db/bootstrap': Buffer.from('exec app'),
  }
  await listed({ files: { ...files, ...more }, modes: { 'db/bootstrap': '750' } })
  const modeOf = (name: string) => (statSync(inModule(name)).mode & 0o777).toString(8)
  t.deepEqual(['src', 'src/plain.txt', 'tool.pyz', 'id', 'bootstrap'].map(modeOf), [
    '755',
    '644',
    '755',
    '600',
    '750',
  ])
  for (const name of ['src/plain.txt', 'tool.pyz', 'heredoc.sh'] as const)
    t.deepEqual(readFileSync(inModule(name)), more[`db/${name}`])
  t.is(readFileSync(inModule('windows.sh'), 'utf8'), '#!/bin/sh\ntrue\n')
})

test('a file that a run wrote persists across runners, and a file dropped from the offer is removed', async t => {
  const { files, listed, apply, move, inModule } = runner(
    t,
    'mkdir -p made; echo pw >made/password; head -c 3000000 /dev/zero >large',
  )
  t.deepEqual(await listed({ files: { ...files, 'db/old/file': Buffer.from('') } }), ['old'])
  const { kept, log } = await apply()
  t.regex(log.join('\n'), /exist only on this runner: large$/)
  t.deepEqual(await listed({ kept }), ['large', 'made'])
  move()
  t.deepEqual(await listed({ kept, lease: 2 }), ['made'])
  t.is(readFileSync(inModule('made/password'), 'utf8'), 'pw\n')
})

test('a runner-local module keeps generated files and loses files deleted from its source folder', async t => {
  const { files, listed, apply } = runner(t, 'touch made')
  const module = join(tempDir(t), 'db')
  mkdirSync(module)
  for (const [name, bytes] of Object.entries({ ...files, 'db/old': '' }))
    writeFileSync(join(module, '..', name), bytes)
  t.deepEqual(await listed({ module, files: {} }), ['old'])
  await apply()
  rmSync(join(module, 'old'))
  t.deepEqual(await listed({ module, files: {} }), ['made'])
})
