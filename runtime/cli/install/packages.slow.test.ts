import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { findProgram } from '../../../simulations/kit/system-program.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { testWithout } from '../../../simulations/kit/test-with.test.kit.ts'
import { GLIBC_MIN } from '../supported-system.ts'
import { installSteps, PATHS } from './service-steps.ts'
import { shippedUnit } from './single-file.ts'

const onDebian = findProgram('dpkg') === undefined ? testWithout('The package tests need dpkg.') : test
const NOTHING = { unit: undefined, dropIn: undefined, token: undefined }
const FRESH = { ...NOTHING, hasPackagedUnit: false, hasUser: true, isEnabled: false, isActive: false }

/** Creates a root folder with the files that `konor agent install` writes for this program. */
function machineWith(t: ExecutionContext, program: readonly string[]) {
  const root = tempDir(t)
  const put = (path: string, text: string): void => {
    mkdirSync(dirname(root + path), { recursive: true })
    writeFileSync(root + path, text)
  }
  const wanted = { program, copyFrom: undefined, version: '1', token: undefined, flags: ['--name=n7'] }
  for (const step of installSteps({ ...wanted, shippedUnit: shippedUnit() }, FRESH))
    if (step.do === 'write') put(step.path, step.text)
  const install = () => {
    const script = `root=${root} services= home=; . .ci/package/maintainer-scripts.sh; after_install`
    return spawnSync('sh', ['-ec', script], { encoding: 'utf8' })
  }
  return { root, put, install, dropIn: () => readFileSync(root + PATHS.dropIn, 'utf8') }
}

onDebian('a package takes over the service of the single file and keeps its flags', t => {
  const { root, put, install, dropIn } = machineWith(t, [PATHS.program])
  put(PATHS.program, 'the single file')
  t.like(install(), { status: 0, stderr: '' })
  t.regex(dropIn(), /^ExecStart=\/usr\/bin\/konor agent .*\n {2}--name=n7$/m)
  t.is(readlinkSync(root + PATHS.program), '/usr/bin/konor')
  t.deepEqual([existsSync(root + PATHS.unit), existsSync(`${root}/etc/konor`)], [false, true])
})

onDebian('a package takes over the service of the other package', t => {
  const { install, dropIn } = machineWith(t, ['/usr/lib/konorkestra/node', '/usr/lib/konorkestra/main.js'])
  t.like(install(), { status: 0, stderr: '' })
  t.regex(dropIn(), /^ExecStart=\/usr\/bin\/konor agent /m)
})

onDebian('a package warns about a konor from npm and leaves it in place', t => {
  const { root, put, install } = machineWith(t, ['/usr/bin/node', '/usr/local/lib/konorkestra/main.js'])
  put(PATHS.program, 'from npm')
  t.regex(install().stderr, /hides \/usr\/bin\/konor[^]*does not run the konor of this package/)
  t.is(readFileSync(root + PATHS.program, 'utf8'), 'from npm')
})

onDebian('package versions follow commit order, regardless of the hashes', t => {
  const cwd = tempDir(t)
  const git = (env: object, ...args: readonly string[]) =>
    execFileSync('git', ['-c', 'user.name=t', '-c', 'user.email=t@example.org', ...args], {
      cwd,
      env: { ...process.env, ...env },
    })
  git({}, 'init', '--quiet')
  const versionAt = (date: string, version: string): string => {
    git({ GIT_COMMITTER_DATE: date }, 'commit', '--allow-empty', '-qm', version)
    const module = JSON.stringify(resolve('.ci/package/package-versions.mjs'))
    const script = `import(${module}).then(m => console.log(m.packageVersions('${version}').deb))`
    return execFileSync(process.execPath, ['-e', script], { cwd, encoding: 'utf8' }).trim()
  }
  const versions = [
    '1.2.3~ffffffffff',
    versionAt('2026-03-01T12:00:00Z', '1.2.3+eeeeeeeeee'),
    versionAt('2026-03-01T12:00:00Z', '1.2.3+9999999999'),
    versionAt('2026-03-02T08:00:00Z', '1.2.3+0000000000'),
    versionAt('2026-03-03T08:00:00Z', '1.2.3'),
  ]
  for (const [index, later] of versions.slice(1).entries())
    t.is(spawnSync('dpkg', ['--compare-versions', versions[index] ?? '', 'lt', later]).status, 0, later)
})

onDebian('the CLI and the docs name the glibc version that the native modules require', async t => {
  const folders = ['sqlite3', 'sodium-native'].map(name => `node_modules/${name}/prebuilds/linux-x64`)
  const { assertHostGlibcSuffices } = await import(resolve('.ci/package/required-glibc.mjs'))
  const { HOST_GLIBC } = await import(resolve('.ci/package/choose-libraries.mjs'))
  t.notThrows(() => assertHostGlibcSuffices(folders))
  t.is(HOST_GLIBC, GLIBC_MIN)
  t.true(readFileSync('docs/guides/operate/install.md', 'utf8').includes(`glibc ${GLIBC_MIN} or later`))
})
