// The npm package bundles what is in node_modules (ADR 71), so that folder must match the lock file.
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const readJson = file => JSON.parse(readFileSync(file, 'utf8'))

/**
 * Throws unless `folder`, a checkout or an installed package, has the locked version of each runtime dependency. Also
 * throws for a dependency that npm installs only on some platforms, because one packed file must suit all of them.
 */
export function assertLockedVersions(folder, lockFile = 'package-lock.json') {
  const problems = Object.entries(readJson(lockFile).packages).flatMap(([path, locked]) => {
    if (path === '' || locked.dev) return []
    if (locked.os ?? locked.cpu ?? locked.libc) return [`${path} is only for some platforms.`]
    const manifest = join(folder, path, 'package.json')
    const version = existsSync(manifest) ? readJson(manifest).version : undefined
    if (version === locked.version) return []
    if (version === undefined && (locked.optional || locked.devOptional)) return []
    return [`${path} is ${version ?? 'missing'}, but the lock file has ${locked.version}. Run \`npm ci\`.`]
  })
  if (problems.length > 0)
    throw new Error(`The npm package must bundle the tested dependencies:\n${problems.join('\n')}`)
}
