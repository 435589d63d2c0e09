// Supports `npm install --global` from a Git URL. Until npm 12, npm prepares its clone with an `npm install` that
// inherits `--global`. That installs no build tools and symlinks the package's target folder to the clone. The package
// would be unpacked into the clone and deleted with it.
//
// `bundleDependencies` in package.json is part of this workaround. Dependencies that npm installs separately could go
// through the symlink too.
import { execFileSync } from 'node:child_process'
import { lstatSync, mkdirSync, realpathSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'

/** Installs the build tools into the current folder, and replaces the symlink at the package's target folder. */
export function prepareGlobalInstall() {
  // npm's own variables would make this call global too.
  const env = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !/^npm_config_(global|location)$/i.test(name)),
  )
  const npm = (...args) =>
    execFileSync('npm', args, { encoding: 'utf8', env, shell: process.platform === 'win32' }).trim()
  npm('install', '--ignore-scripts', '--include=dev', '--no-audit', '--no-fund')

  const clone = realpathSync('.')
  // `npm install --global .` needs the symlink.
  if (!basename(clone).startsWith('git-clone')) return
  const place = join(npm('root', '--global'), 'konorkestra')
  if (lstatSync(place, { throwIfNoEntry: false })?.isSymbolicLink() !== true) return
  if (realpathSync(place) !== clone) return
  rmSync(place)
  mkdirSync(place)
}
