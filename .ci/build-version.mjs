// Writes the build's version to build/version.json: `0.2.0` at the tag `v0.2.0`, otherwise `0.2.0+COMMIT`. Programs
// read the file at startup, so a new commit requires no compiling or bundling.
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'

const COMMIT_DIGITS = 10
/**
 * `git archive` fills these in (see .gitattributes). npm fetches an archive from GitHub and GitLab instead of cloning.
 */
const ARCHIVED = { commit: '$Format:%H$', refs: '$Format:%D$' }

export function writeBuildVersion() {
  const { version: release } = JSON.parse(readFileSync('package.json', 'utf8'))
  const version = versionOf(release, ofClone() ?? ofArchive())
  writeFileSync('build/version.json', `${JSON.stringify({ version })}\n`)
}

function versionOf(release, source) {
  if (source === undefined) return `${release}+unknown`
  const { commit, refs, isChanged } = source
  if (!isChanged && refs.split(', ').includes(`tag: v${release}`)) return release
  return `${release}+${commit.slice(0, COMMIT_DIGITS)}${isChanged ? '.changed' : ''}`
}

function ofClone() {
  // Otherwise Git would use any enclosing repository.
  if (!existsSync('.git')) return undefined
  const head = git('-c', 'log.showSignature=false', 'log', '-1', '--format=%H%n%D')
  // Ignore the lock file, which npm rewrites for its own version and registry.
  const changes = git('status', '--porcelain', '--untracked-files=no', '--', '.', ':!package-lock.json')
  if (head === undefined || changes === undefined) return undefined
  const [commit, refs = ''] = head.split('\n')
  return { commit, refs, isChanged: changes !== '' }
}

function ofArchive() {
  return /^[0-9a-f]+$/.test(ARCHIVED.commit) ? { ...ARCHIVED, isChanged: false } : undefined
}

/** Returns undefined if Git is missing or rejects the folder. */
function git(...args) {
  const { status, stdout } = spawnSync('git', ['--no-optional-locks', ...args], { encoding: 'utf8' })
  return status === 0 ? stdout.trim() : undefined
}
