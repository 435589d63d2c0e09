// Compiles to build/, and only what changed since the last time: a fifth of the work. What is left there of sources that
// are gone is removed first, since tests are found by looking into that folder.
//
//   node .ci/build.mjs [--if-possible]     with the option: does nothing where the compiler is not installed
import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { buildInspector } from './build-inspector.mjs'
import { writeBuildVersion } from './build-version.mjs'
import { bundlePrograms } from './bundle-programs.mjs'
import { prepareGlobalInstall } from './prepare-global-install.mjs'

process.chdir(fileURLToPath(new URL('..', import.meta.url)))
const compiler = 'node_modules/typescript/bin/tsc'
// `npm install --omit=dev` brings no compiler; what is built already stays as it is.
if (process.argv.includes('--if-possible') && !existsSync(compiler)) {
  // npm sets the second one while it prepares a clone, and calls this again afterwards.
  const { npm_config_global: isGlobal, _PACOTE_NO_PREPARE_: comesAgain } = process.env
  if (isGlobal !== 'true' || comesAgain !== undefined) process.exit(0)
  prepareGlobalInstall()
}

const made = existsSync('build') ? readdirSync('build', { recursive: true, withFileTypes: true }) : []
for (const entry of made) {
  const file = join(entry.parentPath ?? entry.path, entry.name)
  const [, module] = /^build\/(.+?)(\.d\.ts|\.js)(\.map)?$/.exec(file.replaceAll('\\', '/')) ?? []
  // The inspector and the bundles have builds of their own, which empty their folders.
  const isGone = module !== undefined && !existsSync(`${module}.ts`) && !existsSync(`${module}.tsx`)
  if (isGone && !/^(inspector|bundle)\//.test(module)) rmSync(file)
}
// What the compiler remembers holds packages that were missing then, also when they were installed since.
const changedMs = file => statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0
for (const memory of ['build/.tsbuildinfo', 'build/.inspector.tsbuildinfo'])
  if (changedMs('node_modules/.package-lock.json') > changedMs(memory)) rmSync(memory, { force: true })
// The inspector is for browsers and has types of its own.
for (const project of ['tsconfig.json', 'runtime/inspector/tsconfig.json']) {
  const { status, error } = spawnSync(process.execPath, [compiler, '-p', project], { stdio: 'inherit' })
  if (error !== undefined) throw error
  if (status !== 0) process.exit(status ?? 1)
}
await buildInspector()
await bundlePrograms()
writeBuildVersion()
