// Builds an earlier commit of this repository in the temporary directory. A later call reuses that build.
//
//   node .ci/build-release.mjs COMMIT    prints the folder of the build
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const CHECKOUT = fileURLToPath(new URL('..', import.meta.url))

/** Standard output is reserved for the folder. */
const run = (cwd, program, ...args) => execFileSync(program, args, { cwd, stdio: ['ignore', 2, 2] })

/** Returns the folder of the build. A caller that changes its files needs a `variant` of its own. */
export function buildRelease(release, variant = 'unchanged') {
  const commit = execFileSync('git', ['rev-parse', '--verify', `${release}^{commit}`], {
    cwd: CHECKOUT,
    encoding: 'utf8',
  }).trim()
  const folder = join(tmpdir(), `konor-release-${commit}-${variant}`)
  // A cleaner of temporary files can leave the folder, and remove its contents.
  if (['node_modules', 'build/runtime/cli/main.js'].every(path => existsSync(join(folder, path))))
    return folder
  const partial = `${folder}.partial`
  for (const stale of [folder, partial]) rmSync(stale, { recursive: true, force: true })
  mkdirSync(partial)
  run(CHECKOUT, 'git', 'clone', '--quiet', '--no-checkout', '.', partial)
  run(partial, 'git', 'checkout', '--quiet', commit)
  run(partial, 'npm', 'ci', '--no-audit', '--no-fund')
  renameSync(partial, folder)
  return folder
}

if (process.argv[1] === fileURLToPath(import.meta.url)) console.log(buildRelease(process.argv[2]))
