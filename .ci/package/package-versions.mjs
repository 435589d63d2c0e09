// Versions for the Debian and RPM packages. A build sorts after builds of earlier commits and before its release.
import { existsSync } from 'node:fs'
import { run } from './tools.mjs'

/**
 * These versions must sort after the older format `RELEASE~COMMIT`. dpkg sorts letters after digits, so its suffix
 * starts with a non-hexadecimal letter. RPM sorts digits after letters.
 */
export function packageVersions(version) {
  const [release, commit] = version.split('+')
  if (commit === undefined) return { deb: release, rpm: release }
  const build = `${positionOf(commit)}.${commit}`
  return { deb: `${release}~git${build}`, rpm: `${release}~${build}` }
}

/**
 * The commit time comes first, because a shallow clone cannot count commits. The count orders commits within one
 * second.
 */
function positionOf(commit) {
  if (commit === 'unknown' || !existsSync('.git')) return `${digitsOf(Date.now())}.0`
  const seconds = run('git', ['-c', 'log.showSignature=false', 'log', '-1', '--format=%ct'])
  return `${digitsOf(Number(seconds) * 1_000)}.${run('git', ['rev-list', '--count', 'HEAD']).trim()}`
}

function digitsOf(timeMs) {
  return new Date(timeMs).toISOString().replaceAll(/\D/g, '').slice(0, 14)
}
