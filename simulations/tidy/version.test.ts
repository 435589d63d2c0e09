import { spawnSync, type SpawnSyncReturns } from 'node:child_process'
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import test from 'ava'
import { tempDir } from '../kit/temp-dir.test.kit.ts'
import { findProjectRoot, readProjectFiles } from './project-files.ts'

const ROOT = findProjectRoot()

function syncVersion(cwd: string, ...args: string[]): SpawnSyncReturns<string> {
  return spawnSync(process.execPath, [join(ROOT, '.ci/sync-version.mjs'), ...args], { cwd, encoding: 'utf8' })
}

test('every artifact and document states the version in package.json', t => {
  t.like(syncVersion(ROOT, '--check'), { status: 0, stderr: '' })
})

test('a new version fails the check until it is synced, and old release numbers are preserved', t => {
  const copy = tempDir(t)
  for (const { path, text } of readProjectFiles(ROOT).filter(file => !/\.(tsx?|java|py)$/.test(file.path))) {
    mkdirSync(dirname(join(copy, path)), { recursive: true })
    writeFileSync(join(copy, path), text)
  }
  writeFileSync(join(copy, 'package.json'), '{ "version": "10.20.30" }')
  appendFileSync(join(copy, 'README.md'), 'Upgrade from 0.1.0 with konorkestra-agent_0.2.0_amd64.deb')

  const stale = syncVersion(copy, '--check')
  t.is(stale.status, 1)
  t.regex(stale.stderr, /pyproject\.toml does not contain version 10\.20\.30/)

  t.is(syncVersion(copy).status, 0)
  t.is(syncVersion(copy, '--check').status, 0)
  t.regex(
    readFileSync(join(copy, 'README.md'), 'utf8'),
    /from 0\.1\.0 with konorkestra-agent_10\.20\.30_amd64/,
  )
})
