import { execFile } from 'node:child_process'
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import test from 'ava'
import type { TeardownContext } from './teardown-context.test.kit.ts'
import { tempDir } from './temp-dir.test.kit.ts'
import { testWithout } from './test-with.test.kit.ts'

const run = promisify(execFile)
const SMALL_DISK_BYTES = 24 * 1024 * 1024

/** Declares tests that need a small disk to fill safely. Without permission to mount, they use `testWithout`. */
export const testWithSmallDisk = (await canMount())
  ? test
  : testWithout('A disk that fills up needs `mount -t tmpfs`: run as root on Linux.')

/** Mounts a private 24 MiB file system for this test. */
export async function smallDisk(t: TeardownContext): Promise<string> {
  const disk = join(tempDir(t), 'disk')
  mkdirSync(disk)
  await mount(disk)
  t.teardown(() => run('umount', ['--lazy', disk]).then(() => undefined))
  return disk
}

/** Mounts a directory read-only. Use it only within `testWithSmallDisk`, which ensures permission to mount. */
export async function readOnlyView(t: TeardownContext, directory: string): Promise<string> {
  const view = join(tempDir(t), 'view')
  mkdirSync(view)
  await run('mount', ['--bind', '-o', 'ro', directory, view])
  t.teardown(() => run('umount', ['--lazy', view]).then(() => undefined))
  return view
}

async function mount(disk: string): Promise<void> {
  await run('mount', ['-t', 'tmpfs', '-o', `size=${SMALL_DISK_BYTES}`, 'tmpfs', disk])
}

async function canMount(): Promise<boolean> {
  const teardowns: (() => void | Promise<void>)[] = []
  const disk = join(tempDir({ teardown: fn => void teardowns.push(fn) }), 'disk')
  mkdirSync(disk)
  try {
    await mount(disk)
    await run('umount', [disk])
    return true
  } catch {
    return false
  } finally {
    rmSync(disk, { recursive: true, force: true })
    for (const teardown of teardowns) await teardown()
  }
}
