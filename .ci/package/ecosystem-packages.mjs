// The artifacts for npm, pip, Maven, Helm and Terraform. Each function writes its files to `build.out`.
import { cpSync, mkdtempSync, readdirSync } from 'node:fs'
import { basename, join } from 'node:path'
import { assertLockedVersions } from '../locked-versions.mjs'
import { copy, put, run } from './tools.mjs'

export const PROVIDER_PLATFORMS = [
  'darwin_amd64',
  'darwin_arm64',
  'linux_amd64',
  'linux_arm64',
  'windows_amd64',
]

/** Returns the path of the tarball. The project must already be compiled. */
export function packNpm(destination) {
  assertLockedVersions('.')
  return pack('.', destination)
}

/** Returns the path of the tarball. */
export function packNodeSdk(destination) {
  // Called directly, because a user's `ignore-scripts` setting would skip `prepack`.
  run(process.execPath, ['.ci/gather-sdk.mjs'])
  return pack('./agent/sdk', destination)
}

function pack(folder, destination) {
  const output = run('npm', [
    'pack',
    folder,
    '--silent',
    '--ignore-scripts',
    '--pack-destination',
    destination,
  ])
  return join(destination, output.trim().split('\n').at(-1))
}

/** Returns the path of the build's tarball. All kinds share it, because packing takes 20 seconds. */
export function npmTarball(build) {
  return (build.tarball ??= packNpm(build.work))
}

export function writeNpm(build) {
  const packed = join(build.out, basename(npmTarball(build)))
  cpSync(npmTarball(build), packed)
  nameRepository(build, packed)
}

export function writeNodeSdk(build) {
  nameRepository(build, packNodeSdk(build.out))
}

/** Sets `repository` in a packed file. The sources do not name it, so that any copy of them can release. */
function nameRepository({ work, repository }, packed) {
  if (repository === undefined) return
  const folder = mkdtempSync(join(work, 'packed-'))
  // Listing the same entries again keeps their order, and adds no folders.
  put(join(folder, 'entries'), run('tar', ['-xvf', packed, '--no-same-owner'], folder))
  const fields = ['repository.type=git', `repository.url=git+${repository}.git`]
  run('npm', ['pkg', 'set', ...fields], join(folder, 'package'))
  // npm gives every entry this time, so that equal sources give an equal file.
  const fixed = ['--mtime=1985-10-26T08:15:00Z', '--owner=0', '--group=0', '--numeric-owner']
  run('tar', ['-czf', packed, '--format=ustar', ...fixed, '--files-from=entries'], folder)
}

export function writePython({ work, out }) {
  const venv = join(work, 'venv')
  run('python3', ['-m', 'venv', venv])
  run(join(venv, 'bin/pip'), ['install', '--quiet', 'build'])
  run(join(venv, 'bin/pyproject-build'), ['--outdir', out, cleanCopy('agent/python', work)])
}

/** Also writes the POMs, because a Maven repository needs them with the jars. */
export function writeJava({ work, out, release }) {
  const source = cleanCopy('agent/java', work)
  run('mvn', ['--batch-mode', '--quiet', '-Dmaven.test.skip=true', 'package'], source)
  copy(join(source, 'pom.xml'), join(out, `konorkestra-parent-${release}.pom`))
  for (const module of ['core', 'openfeature', 'spring-boot']) {
    const target = join(source, module, 'target')
    for (const jar of readdirSync(target).filter(name => name.endsWith('.jar'))) {
      copy(join(target, jar), join(out, jar))
      // Maven adds the license to the other jars as a resource.
      if (jar.endsWith('-javadoc.jar')) run('zip', ['--junk-paths', join(out, jar), 'LICENSE'])
      if (jar.endsWith(`-${release}.jar`))
        copy(join(source, module, 'pom.xml'), join(out, jar.replace(/jar$/, 'pom')))
    }
  }
}

/** Renames the archive, because Helm gives it the same name as the npm package. */
export function writeChart({ work, out, release }) {
  const folder = join(work, 'chart')
  run('helm', ['package', 'docs/install/helm/konorkestra', '--destination', folder])
  copy(join(folder, `konorkestra-${release}.tgz`), join(out, `konorkestra-chart-${release}.tgz`))
}

/** The archives and the executables have the names that Terraform's registries and mirrors require. */
export function writeProvider({ work, out, release }) {
  const name = 'terraform-provider-konorkestra'
  for (const platform of PROVIDER_PLATFORMS) {
    const program = join(work, platform, `${name}_v${release}${platform.startsWith('windows') ? '.exe' : ''}`)
    runGoFor(platform, ['build', '-trimpath', '-buildvcs=false', '-ldflags=-s -w', '-o', program])
    run('zip', ['--junk-paths', join(out, `${name}_${release}_${platform}.zip`), program, 'LICENSE'])
  }
}

/** Runs `go` in the provider's module, for one of `PROVIDER_PLATFORMS`. */
export function runGoFor(platform, args) {
  const [system, arch] = platform.split('_')
  const target = ['CGO_ENABLED=0', `GOOS=${system}`, `GOARCH=${arch}`]
  return run('env', [...target, 'go', ...args], 'runtime/go/terraform-provider')
}

/** Copies a source folder without the output of earlier builds, which could end up in an artifact. */
function cleanCopy(folder, work) {
  const target = join(work, basename(folder))
  const filter = path => !/^(target|build|dist|__pycache__|.*\.egg-info)$/.test(basename(path))
  cpSync(folder, target, { recursive: true, filter })
  return target
}
