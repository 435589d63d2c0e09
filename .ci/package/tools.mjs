// What every part of the packaging does: start programs and write files.
import { execFile, execFileSync, spawnSync } from 'node:child_process'
import { copyFileSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { promisify } from 'node:util'

const DEBIAN_PACKAGES = { strip: 'binutils', rpmbuild: 'rpm', 'dpkg-deb': 'dpkg', 'apt-get': 'apt' }

/** The architecture as Debian and images name it. */
export const ARCH = process.arch === 'x64' ? 'amd64' : process.arch

/** Ends the program when one of these is missing, before minutes were spent. */
export function mustHave(programs) {
  const missing = [...new Set(programs)].filter(name => spawnSync(name, ['--version']).error !== undefined)
  for (const name of missing)
    console.error(`${name} is not on the PATH; Debian has it in the package ${DEBIAN_PACKAGES[name] ?? name}`)
  if (missing.length > 0) process.exit(1)
}

/** Answers what the program printed; throws with what it said when it fails. */
export function run(file, args, cwd) {
  return execFileSync(file, args, { cwd, encoding: 'utf8', stdio: 'pipe' })
}

/** As `run`, beside other work: compressing takes most of the time. */
export const runBeside = promisify(execFile)

export function put(path, text, mode = 0o644) {
  writeFileSync(withFolder(path), text, { mode })
}

export function copy(from, path) {
  copyFileSync(from, withFolder(path))
}

export function link(target, path) {
  symlinkSync(target, withFolder(path))
}

function withFolder(path) {
  mkdirSync(dirname(path), { recursive: true })
  return path
}
