import { mkdir, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { hostname } from 'node:os'
import { basename, dirname, join, relative } from 'node:path'
import { digestOf } from '../../../actors/vocabulary/canonical/digest.ts'
import { readIfThere } from '../engine-process.ts'
import { EngineFailure, jsonIn, type Workplace } from '../engine.ts'
import type { Checkpoint } from './checkpoint.ts'

/**
 * A deployment has two file backends. The apply alone works on the real one, whose file of the stack is the state
 * file; all else works on a copy, and so can neither change the state nor leave a lock.
 */
export function backendsOf({ scratch, cache }: Workplace) {
  return {
    real: join(cache, 'backend'),
    copy: join(scratch, 'backend'),
    /** The apply writes its process id and its host here. */
    applier: join(cache, 'applier'),
  }
}

/** Programs name resources after their stack, so no two paths may share one. */
export function stackOf(path: string): string {
  return `${basename(path)
    .replaceAll(/[^\w-]/g, '-')
    .slice(0, 32)}-${digestOf(path).slice(0, 8)}`
}

export async function layOutCopy(place: Workplace, project: string, state: Checkpoint): Promise<void> {
  const folder = await stacksOf(backendsOf(place).copy, project)
  await mkdir(folder, { recursive: true })
  await writeFile(join(folder, basename(place.stateFile)), JSON.stringify(state), { mode: 0o600 })
}

/** Links the folder, since Pulumi renames a new file over the old one: that would replace a link to the file. */
export async function layOutReal(place: Workplace, project: string): Promise<void> {
  const folder = await stacksOf(backendsOf(place).real, project)
  await rm(folder, { force: true })
  // A relative link still works when the runner's data directory is moved.
  await symlink(relative(dirname(folder), dirname(place.stateFile)), folder)
}

/**
 * Frees the lock that our last apply left when it was killed: the runner plans only after that one has ended. Any other
 * lock is of a person who works on this backend by hand, and stops the plan.
 */
export async function freeOwnLock(place: Workplace): Promise<void> {
  const { real, applier } = backendsOf(place)
  const locks = join(real, '.pulumi', 'locks')
  await mkdir(locks, { recursive: true })
  const ours = (await readIfThere(applier))?.toString().trim()
  for (const name of (await readdir(locks, { recursive: true })).filter(one => one.endsWith('.json'))) {
    const file = join(locks, name)
    const { pid, hostname: host } = Object(jsonIn(await readFile(file, 'utf8'))) as {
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
