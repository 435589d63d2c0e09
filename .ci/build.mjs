// Compiles incrementally into build/, which takes a fifth of the work of a full build. First removes the output of
// deleted sources, because tests are discovered in that folder.
//
//   node .ci/build.mjs [--if-possible]
//
// With `--if-possible`, does nothing if the compiler is not installed. npm passes it before it packs.
import { spawnSync } from 'node:child_process'
import { copyFileSync, existsSync, readdirSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { buildInspector } from './build-inspector.mjs'
import { writeBuildVersion } from './build-version.mjs'
import { bundlePrograms } from './bundle-programs.mjs'
import { assertLockedVersions } from './locked-versions.mjs'
import { prepareGlobalInstall } from './prepare-global-install.mjs'

process.chdir(fileURLToPath(new URL('..', import.meta.url)))
const compiler = 'node_modules/typescript/bin/tsc'
// `npm install --omit=dev` installs no compiler. Leave any existing build unchanged.
if (process.argv.includes('--if-possible') && !existsSync(compiler)) {
  // npm sets `_PACOTE_NO_PREPARE_` while it prepares a clone, and runs this script again afterwards.
  const { npm_config_global: isGlobal, _PACOTE_NO_PREPARE_: isPreparingClone } = process.env
  if (isGlobal !== 'true' || isPreparingClone !== undefined) process.exit(0)
  prepareGlobalInstall()
}
if (process.argv.includes('--if-possible')) assertLockedVersions('.')

const made = existsSync('build') ? readdirSync('build', { recursive: true, withFileTypes: true }) : []
for (const entry of made) {
  const file = join(entry.parentPath ?? entry.path, entry.name)
  const [, module] = /^build\/(.+?)(\.d\.ts|\.js)(\.map)?$/.exec(file.replaceAll('\\', '/')) ?? []
  // The inspector and the bundles have their own builds, which clean their folders.
  const isGone = module !== undefined && !existsSync(`${module}.ts`) && !existsSync(`${module}.tsx`)
  if (isGone && !/^(inspector|bundle)\//.test(module)) rmSync(file)
}
// Discard the compiler's cache after an install, because it also caches missing packages.
const changedMs = file => statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0
for (const buildInfo of ['build/.tsbuildinfo', 'build/.inspector.tsbuildinfo'])
  if (changedMs('node_modules/.package-lock.json') > changedMs(buildInfo)) rmSync(buildInfo, { force: true })
// The inspector targets browsers and has its own types.
for (const project of ['tsconfig.json', 'runtime/inspector/tsconfig.json']) {
  const { status, error } = spawnSync(process.execPath, [compiler, '-p', project], { stdio: 'inherit' })
  if (error !== undefined) throw error
  if (status !== 0) process.exit(status ?? 1)
}
// The whole package would bring an addon that differs by platform (ADR 71).
copyFileSync('node_modules/cbor-x/dist/decode-no-eval.cjs', 'build/runtime/lib/cbor-x.cjs')
copyFileSync('node_modules/cbor-x/LICENSE', 'build/runtime/lib/cbor-x.cjs.LEGAL.txt')
await buildInspector()
await bundlePrograms()
writeBuildVersion()
copyFileSync('.ci/build.npmignore', 'build/.npmignore')
