// Shared packaging helpers that run programs and write files.
import { execFile, execFileSync, spawnSync } from 'node:child_process'
import { copyFileSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { promisify } from 'node:util'

const SOURCES = {
  strip: 'the Debian package binutils',
  rpmbuild: 'the Debian package rpm',
  'dpkg-deb': 'the Debian package dpkg',
  'dpkg-query': 'the Debian package dpkg',
  gcc: 'the Debian packages gcc and libc6-dev',
  'apt-get': 'the Debian package apt',
  'apt-cache': 'the Debian package apt',
  python3: 'Python 3.15 or later, with its venv module',
  mvn: 'Maven 3.10 or later',
  javac: 'a JDK 25 or later',
  helm: 'Helm 3 or 4',
  go: 'Go 1.27',
}
/** Some distributions ship python3 without the module that a virtual environment needs. */
const PROBES = { python3: ['-c', 'import ensurepip'], go: ['version'], helm: ['version'] }

/** The architecture name that Debian and container images use. */
export const ARCH = process.arch === 'x64' ? 'amd64' : process.arch

/** Exits with a list of missing programs before the build starts. */
export function requirePrograms(programs) {
  const fails = name => spawnSync(name, PROBES[name] ?? ['--version']).status !== 0
  const missing = [...new Set(programs)].filter(fails)
  if (missing.length === 0) return
  for (const name of missing)
    console.error(
      `${name} is missing or does not work. Install ${SOURCES[name] ?? `the Debian package ${name}`}.`,
    )
  console.error('To build only some kinds, name them: npm run package -- npm node-sdk')
  process.exit(1)
}

/** Returns the program's stdout. Throws with its output if it fails. */
export function run(file, args, cwd) {
  return execFileSync(file, args, { cwd, encoding: 'utf8', stdio: 'pipe', maxBuffer: Infinity })
}

/** An asynchronous `run`, because compression takes most of the build time. */
export const runAsync = promisify(execFile)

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
