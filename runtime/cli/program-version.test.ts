import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'

const NOTE = "import('./.ci/build-version.mjs').then(build => build.writeBuildVersion())"

/** Returns the version that a build in `folder` would have. */
function builtIn(folder: string, env = process.env): unknown {
  mkdirSync(join(folder, 'build'), { recursive: true })
  execFileSync(process.execPath, ['-e', NOTE], { cwd: folder, env })
  return (JSON.parse(readFileSync(join(folder, 'build/version.json'), 'utf8')) as { version: unknown })
    .version
}

test('the build version includes the commit except at a release tag, also in a build from an archive', t => {
  const clone = tempDir(t)
  const git = (...args: readonly string[]): Buffer =>
    execFileSync('git', ['-C', clone, '-c', 'user.name=t', '-c', 'user.email=t@example.org', ...args])
  const archived = (): string => {
    // Extract inside the clone, whose newer commits must not affect the archive's version.
    const folder = join(clone, `archive-${git('tag').length}`)
    mkdirSync(folder)
    execFileSync('tar', ['-x', '-C', folder], { input: git('archive', 'HEAD') })
    return folder
  }
  for (const file of ['.ci/build-version.mjs', '.gitattributes']) cpSync(file, join(clone, file))
  writeFileSync(join(clone, 'package.json'), '{ "version": "1.2.3" }')
  t.is(builtIn(clone), '1.2.3+unknown')

  git('init', '--quiet')
  git('add', '.ci', '.gitattributes', 'package.json')
  git('commit', '-qm', 'first')
  const ofCommit = `1.2.3+${git('rev-parse', 'HEAD').toString().slice(0, 10)}`
  const beforeTag = archived()
  t.is(builtIn(clone), ofCommit)
  t.is(builtIn(clone, { PATH: tempDir(t) }), '1.2.3+unknown', 'without Git')

  git('tag', 'v1.2.3')
  t.deepEqual([builtIn(clone), builtIn(archived()), builtIn(beforeTag)], ['1.2.3', '1.2.3', ofCommit])
  writeFileSync(join(clone, 'package.json'), '{ "version": "1.2.3", "private": true }')
  t.is(builtIn(clone), `${ofCommit}.changed`)
})
