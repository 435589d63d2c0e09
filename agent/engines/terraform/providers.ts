// Pins provider versions for an offer version, and shares provider files between deployments.

import { createHash } from 'node:crypto'
import { createReadStream, existsSync } from 'node:fs'
import { copyFile, link, mkdir, readdir, rename, rm, stat, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { nodeDisk } from '../../../runtime/lib/ports/node/node-disk.ts'
import { readIfExists } from '../engine-process.ts'
import type { EngineContext } from '../engine.ts'

export const LOCK_FILE = '.terraform.lock.hcl'

/**
 * Runs `init` with the lock file of the first `init` of this offer version. The deployment's own copy moves with it to
 * another runner. The runner's copy gives new deployments the same providers.
 */
export async function withPinnedProviders(
  engineContext: EngineContext,
  init: () => Promise<unknown>,
): Promise<void> {
  const { module, kept, shared, version } = engineContext
  const [ofDeployment, ofRunner] = [join(kept, 'providers.hcl'), join(shared, 'locks', `${version}.hcl`)]
  const header = `# ${version}\n`
  const own = (await readIfExists(ofDeployment))?.toString()
  const pinned = own?.startsWith(header) ? own.slice(header.length) : await readIfExists(ofRunner)
  if (pinned !== undefined) {
    await rm(join(module, LOCK_FILE), { force: true })
    await writeFile(join(module, LOCK_FILE), pinned)
  }
  await init()
  const lock = await readIfExists(join(module, LOCK_FILE))
  if (lock === undefined) return
  await nodeDisk.writeFileAtomic(ofDeployment, Buffer.from(header + lock.toString()), 0o600)
  await nodeDisk.ensureDir(dirname(ofRunner), 0o700)
  if (!existsSync(ofRunner)) await nodeDisk.writeFileAtomic(ofRunner, lock, 0o600)
}

/**
 * Replaces the symlinks into the plugin cache with hard links to a content-addressed store. A provider that ran from
 * the cache would make the next `init` fail with "text file busy", and absolute symlinks would break when the data
 * directory moves. Not safe for concurrent calls.
 */
export async function detachFromCache(providers: string, shared: string): Promise<void> {
  if (!existsSync(providers)) return
  const [store, detached] = [join(shared, 'providers'), `${providers}.detached`]
  await mkdir(store, { recursive: true })
  await rm(detached, { recursive: true, force: true })
  await linkTree(providers, detached, store)
  await rm(providers, { recursive: true })
  await rename(detached, providers)
  for (const name of await readdir(store))
    if ((await stat(join(store, name))).nlink === 1) await rm(join(store, name))
}

async function linkTree(from: string, to: string, store: string): Promise<void> {
  const found = await stat(from)
  if (found.isDirectory()) {
    await mkdir(to)
    for (const name of await readdir(from)) await linkTree(join(from, name), join(to, name), store)
    return
  }
  const hash = createHash('sha256').update(`${found.mode}\n`)
  await pipeline(createReadStream(from), hash)
  const stored = join(store, hash.digest('hex'))
  if (!existsSync(stored)) {
    await copyFile(from, `${stored}.part`)
    await rename(`${stored}.part`, stored)
  }
  // Some file systems have no hard links.
  await link(stored, to).catch(() => copyFile(stored, to))
}
