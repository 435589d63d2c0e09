import { mkdir, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { hostname } from 'node:os'
import { basename, dirname, join, relative } from 'node:path'
import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import { readIfExists } from '../engine-process.ts'
import { EngineFailure, tryParseJson, type EngineContext } from '../engine.ts'
import type { Checkpoint } from './checkpoint.ts'

/**
 * A deployment has two file backends. Only the apply uses the real one, whose stack file is the state file. All other
 * commands use a copy, so they cannot change the state or leave a lock.
 */
export function backendsOf({ scratch, cache }: EngineContext) {
  return {
    real: join(cache, 'backend'),
    copy: join(scratch, 'backend'),
    /** The apply writes its process ID and hostname here. */
    applier: join(cache, 'applier'),
  }
}

/** Returns a stack name that is unique to the path, because Pulumi programs name resources after their stack. */
export function stackOf(path: string): string {
  return `${basename(path)
    .replaceAll(/[^\w-]/g, '-')
    .slice(0, 32)}-${digestOf(path).slice(0, 8)}`
}

export async function prepareCopyBackend(
  engineContext: EngineContext,
  project: string,
  state: Checkpoint,
): Promise<void> {
  const folder = await stacksOf(backendsOf(engineContext).copy, project)
  await mkdir(folder, { recursive: true })
  await writeFile(join(folder, basename(engineContext.stateFile)), JSON.stringify(state), { mode: 0o600 })
}

/**
 * Symlinks the folder instead of the file. Pulumi renames a new file over the old one, which would replace a link to
 * the file.
 */
export async function prepareRealBackend(engineContext: EngineContext, project: string): Promise<void> {
  const folder = await stacksOf(backendsOf(engineContext).real, project)
  await rm(folder, { force: true })
  // A relative link still works when the runner's data directory is moved.
  await symlink(relative(dirname(folder), dirname(engineContext.stateFile)), folder)
}

/**
 * Releases the lock left by this runner's last apply if it was killed. This is safe because the runner plans only
 * after that apply has exited. Any other lock belongs to a user who works on the backend manually, and fails the plan.
 */
export async function releaseOwnLock(engineContext: EngineContext): Promise<void> {
  const { real, applier } = backendsOf(engineContext)
  const locks = join(real, '.pulumi', 'locks')
  await mkdir(locks, { recursive: true })
  const ours = (await readIfExists(applier))?.toString().trim()
  for (const name of (await readdir(locks, { recursive: true })).filter(one => one.endsWith('.json'))) {
    const file = join(locks, name)
    const { pid, hostname: host } = Object(tryParseJson(await readFile(file, 'utf8'))) as {
      pid?: number
      hostname?: string
    }
    if (`${pid} ${host}` !== ours) {
      const summary = `its stack is locked by process ${pid} on ${host}, which this runner did not start`
      throw new EngineFailure([
        { summary, detail: `If that process has exited, remove ${file} on ${hostname()}` },
      ])
    }
    await rm(file)
  }
}

async function stacksOf(backend: string, project: string): Promise<string> {
  await mkdir(join(backend, '.pulumi', 'stacks'), { recursive: true })
  await writeFile(join(backend, '.pulumi', 'meta.yaml'), 'version: 1\n')
  return join(backend, '.pulumi', 'stacks', project)
}
