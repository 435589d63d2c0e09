import { execFileSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'

/** Returns the folder of a built release, which `npm run test:release` uses too. */
export function buildRelease(commit: string): string {
  const script = fileURLToPath(new URL('../../../../.ci/build-release.mjs', import.meta.url))
  return execFileSync(process.execPath, [script, commit], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  }).trim()
}
