import { access, constants, mkdir, readFile, rename, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { FetchedRepository } from './fetch-repositories.ts'
import { reasonOf, runCommand } from '../lib/ports/node/run-command.ts'
import type { HookName, KontaSettings, Log } from './settings.ts'
import type { Reason } from './state.ts'

const HOOK_TIMEOUT_MS = 300_000
/** The OS does not start a program whose environment has a very long value. */
const MESSAGE_LENGTH_MAX = 16_000

export interface HookRun {
  readonly name: HookName
  readonly why: Reason
  readonly apps: readonly string[]
  /** What happened, one line per event. */
  readonly message?: string
}

/** Runs the scripts in a repository's `hooks` folder. */
export class Hooks {
  readonly #dataDir: string
  readonly #named: KontaSettings['hooks']
  readonly #log: Log

  constructor(dataDir: string, named: KontaSettings['hooks'], log: Log) {
    this.#dataDir = dataDir
    this.#named = named
    this.#log = log
  }

  /** Writes a repository's hooks to disk, so that they also run while the repository is unreadable. */
  async keep({ source, hooks }: FetchedRepository): Promise<void> {
    if (hooks === undefined) return
    const folder = this.#folderOf(hooks)
    if (!(await isReadable(folder))) await this.#write(folder, draft => source.write(hooks, draft))
  }

  /** Runs a stored hook. Only `pre` can abort the sync. */
  async run(
    { commit, hooks }: Pick<FetchedRepository, 'commit' | 'hooks'>,
    { name, why, apps, message = '' }: HookRun,
  ): Promise<void> {
    if (hooks === undefined) return
    const folder = this.#folderOf(hooks)
    const named = this.#named[name]
    const file = join(folder, named ?? `${name}.sh`)
    if (!(await isReadable(file))) {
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
      if (line.trim() !== '') this.#log(`${name}: ${line}`)
    if (result.code === 0) return
    if (name === 'pre')
      throw new KonorError(
        'KONOR_APPS_FAILED',
        `the pre hook failed, so nothing was changed: ${reasonOf(result)}`,
      )
    this.#log(`the ${name} hook failed: ${reasonOf(result)}`, 'error')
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

/** Parses the shebang as the OS does, but ignores the executable bit, which is often missing in Git. */
async function interpreterOf(file: string): Promise<readonly string[]> {
  const [first = ''] = (await readFile(file, 'utf8')).split(/\r?\n/, 1)
  const [, program, argument] = /^#![ \t]*(\S+)(?:[ \t]+(.*\S))?/.exec(first) ?? []
  if (program === undefined) return ['/bin/sh']
  // The rest of the line is one argument. `env -S` exists to split it.
  const found = argument === undefined ? [program] : [program, argument]
  if (!/\bbash\b/.test(found.join(' '))) return found
  // Minimal systems have no bash, and most hooks do not need it.
  const isMissing = (await runCommand(program, [...found.slice(1), '-c', ':'])).code === 127
  return isMissing
    ? found.map(part => part.replace(/^\/.*\/bash$/, '/bin/sh').replace(/\bbash\b/, 'sh'))
    : found
}

async function isReadable(path: string): Promise<boolean> {
  try {
    await access(path, constants.R_OK)
    return true
  } catch {
    return false
  }
}
