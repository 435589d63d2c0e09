import { execFile, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { promisify } from 'node:util'
import { needSystemProgram } from '../kit/system-program.test.kit.ts'
import type { TeardownContext } from '../kit/teardown-context.test.kit.ts'

const run = promisify(execFile)

/** The lab touches only namespaces with this prefix: `konor-lab-PID-SECONDS-NAME`. */
const PREFIX = 'konor-lab-'
/** Minimum age for deleting an orphaned namespace. A newer one may still be in teardown. */
const STALE_AFTER_S = 60

const made = new Set<string>()
let watching = false
let count = 0

/** A factory for network namespaces, or the reason why this machine cannot create them. */
export type Namespaces =
  | { readonly missing: string; readonly make?: never }
  | { readonly make: (t: TeardownContext) => Promise<string>; readonly missing?: never }

/**
 * Checks whether this process can create network namespaces, which requires Linux, root and the machine's permission.
 */
export async function findNamespaces(): Promise<Namespaces> {
  const ip = needSystemProgram('ip')
  if (ip.path === undefined) return { missing: ip.missing }
  const trial = `${PREFIX}${process.pid}-${seconds()}-trial`
  try {
    await run('ip', ['netns', 'add', trial])
    await run('ip', ['netns', 'del', trial])
  } catch (error) {
    return { missing: `Cannot create network namespaces (requires Linux and root): ${String(error)}` }
  }
  await sweepStale()
  return { make: makeNamespace }
}

/** Returns the command that runs a program in the namespace, if there is one. The PID stays the same. */
export function insideNamespace(
  namespace: string | undefined,
  file: string,
  args: readonly string[],
): readonly [file: string, args: readonly string[]] {
  return namespace === undefined ? [file, args] : ['ip', ['netns', 'exec', namespace, file, ...args]]
}

/** Creates a namespace with its loopback up. It is deleted at teardown or when this process exits. */
async function makeNamespace(t: TeardownContext): Promise<string> {
  const name = `${PREFIX}${process.pid}-${seconds()}-${count++}`
  removeAtExit()
  made.add(name)
  await run('ip', ['netns', 'add', name])
  t.teardown(() => {
    remove(name)
    made.delete(name)
  })
  await run('ip', ['-n', name, 'link', 'set', 'lo', 'up'])
  return name
}

function removeAtExit(): void {
  if (watching) return
  watching = true
  process.once('exit', () => made.forEach(remove))
}

function remove(name: string): void {
  spawnSync('ip', ['netns', 'del', name])
}

/** Deletes namespaces that killed runs left behind. */
async function sweepStale(): Promise<void> {
  const { stdout } = await run('ip', ['netns', 'list'])
  for (const line of stdout.split('\n')) {
    const match = /^(konor-lab-(\d+)-(\d+)-\w+)/.exec(line)
    if (match === null) continue
    const [, name = '', pid, madeAt] = match
    const isOld = seconds() - Number(madeAt) > STALE_AFTER_S
    if (isOld && !existsSync(`/proc/${pid}`)) remove(name)
  }
}

function seconds(): number {
  return Math.floor(Date.now() / 1_000)
}
