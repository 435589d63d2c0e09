// Says in build/version.json what was built: `0.2.0` at the tag `v0.2.0`, otherwise `0.2.0+COMMIT`. The programs read that
// file when they start, so a new commit compiles and bundles nothing.
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'

const COMMIT_DIGITS = 10
/** Git fills these in when it makes an archive (.gitattributes). npm takes one from GitHub and GitLab in place of a clone. */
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
  // Without this Git would answer for any repository that the folder lies in.
  if (!existsSync('.git')) return undefined
  const head = git('-c', 'log.showSignature=false', 'log', '-1', '--format=%H%n%D')
  // npm writes its lock file anew, as its own version and registry have it.
  const changes = git('status', '--porcelain', '--untracked-files=no', '--', '.', ':!package-lock.json')
  if (head === undefined || changes === undefined) return undefined
  const [commit, refs = ''] = head.split('\n')
  return { commit, refs, isChanged: changes !== '' }
}

function ofArchive() {
  return /^[0-9a-f]+$/.test(ARCHIVED.commit) ? { ...ARCHIVED, isChanged: false } : undefined
}

/** Undefined where there is no Git, or where it refuses the folder. */
function git(...args) {
  const { status, stdout } = spawnSync('git', ['--no-optional-locks', ...args], { encoding: 'utf8' })
  return status === 0 ? stdout.trim() : undefined
}
