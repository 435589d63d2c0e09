import { access, constants, mkdir, readFile, rename, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { LookedRepository } from './look.ts'
import { reasonOf, runCommand } from '../lib/ports/node/run-command.ts'
import type { HookName, KontaSettings, Say } from './settings.ts'
import type { Reason } from './state.ts'

const HOOK_TIMEOUT_MS = 300_000
/** The system starts no program whose environment has a very long value. */
const MESSAGE_LENGTH_MAX = 16_000

export interface HookRun {
  readonly name: HookName
  readonly why: Reason
  readonly apps: readonly string[]
  /** What happened, a line for each. */
  readonly message?: string
}

/** Runs the scripts of a repository's folder `hooks`. */
export class Hooks {
  readonly #dataDir: string
  readonly #named: KontaSettings['hooks']
  readonly #say: Say

  constructor(dataDir: string, named: KontaSettings['hooks'], say: Say) {
    this.#dataDir = dataDir
    this.#named = named
    this.#say = say
  }

  /** Puts the hooks of a repository on the disk: they run from there, also when it cannot be read. */
  async keep({ source, hooks }: LookedRepository): Promise<void> {
    if (hooks === undefined) return
    const folder = this.#folderOf(hooks)
    if (!(await isThere(folder))) await this.#write(folder, draft => source.write(hooks, draft))
  }

  /** Runs one of those that were kept. Only `pre` can stop what comes after it. */
  async run(
    { commit, hooks }: Pick<LookedRepository, 'commit' | 'hooks'>,
    { name, why, apps, message = '' }: HookRun,
  ): Promise<void> {
    if (hooks === undefined) return
    const folder = this.#folderOf(hooks)
    const named = this.#named[name]
    const file = join(folder, named ?? `${name}.sh`)
    if (!(await isThere(file))) {
      if (named === undefined) return
      throw new KonorError('KONOR_APPS_FAILED', `hooks.${name}: hooks/${named} not found`)
    }
    const env = {
      KONTA_REASON: why,
      KONTA_COMMIT: commit,
      KONTA_APPS: apps.join(' '),
      KONTA_MESSAGE: message.slice(0, MESSAGE_LENGTH_MAX),
    }
    const [program = '', ...args] = await interpreterOf(file)
    const result = await runCommand(program, [...args, file], {
      cwd: folder,
      env,
      timeoutMs: HOOK_TIMEOUT_MS,
    })
    for (const line of `${result.stdout}${result.stderr}`.split('\n'))
      if (line.trim() !== '') this.#say(`${name}: ${line}`)
    if (result.code === 0) return
    if (name === 'pre')
      throw new KonorError(
        'KONOR_APPS_FAILED',
        `the pre hook failed, so nothing was changed: ${reasonOf(result)}`,
      )
    this.#say(`the ${name} hook failed: ${reasonOf(result)}`, 'error')
  }

  #folderOf(tree: string): string {
    return join(this.#dataDir, 'hooks', tree.slice(0, 16))
  }

  async #write(folder: string, write: (draft: string) => Promise<unknown>): Promise<void> {
    const draft = `${folder}.draft`
    await mkdir(dirname(folder), { recursive: true })
    await rm(draft, { recursive: true, force: true })
    await mkdir(draft)
    await write(draft)
    await rename(draft, folder)
  }
}

/** As the system reads the first line of a script, but whether or not it may be executed: Git often has it not so. */
async function interpreterOf(file: string): Promise<readonly string[]> {
  const [first = ''] = (await readFile(file, 'utf8')).split(/\r?\n/, 1)
  const [, program, argument] = /^#![ \t]*(\S+)(?:[ \t]+(.*\S))?/.exec(first) ?? []
  if (program === undefined) return ['/bin/sh']
  // All that follows is one argument: `env -S` is there to split it.
  const found = argument === undefined ? [program] : [program, argument]
  if (!/\bbash\b/.test(found.join(' '))) return found
  // Small systems have no bash, and most hooks need none.
  const isMissing = (await runCommand(program, [...found.slice(1), '-c', ':'])).code === 127
  return isMissing
    ? found.map(part => part.replace(/^\/.*\/bash$/, '/bin/sh').replace(/\bbash\b/, 'sh'))
    : found
}

async function isThere(path: string): Promise<boolean> {
  try {
    await access(path, constants.R_OK)
    return true
  } catch {
    return false
  }
}
