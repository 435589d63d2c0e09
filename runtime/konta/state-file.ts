import { randomBytes } from 'node:crypto'
import { mkdir, open, readFile, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { claimDirectory } from '../lib/ports/node/claim-directory.ts'
import { type AppState, type KontaState, NEW_APP } from './state.ts'

/** Returns the stored state, or a new one if there is none. A corrupt file is an error and is never reset. */
export async function readState(dataDir: string): Promise<KontaState> {
  const file = join(dataDir, 'state.json')
  let text: string
  try {
    text = await readFile(file, 'utf8')
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'ENOENT') return newState(dataDir)
    throw thrown
  }
  try {
    return { ...(await newState(dataDir)), ...(JSON.parse(text) as Partial<KontaState>) }
  } catch (cause) {
    const message = `${file} is damaged: restore it from a backup, or move it away so that konta treats the running applications as new`
    throw new KonorError('KONOR_CLI_CONFIG_INVALID', message, { cause })
  }
}

/**
 * Stores the instance ID, which labels our containers, in its own file. The containers then stay ours if a lost or
 * corrupt state is reset.
 */
export async function storeInstance(dataDir: string, instance: string): Promise<void> {
  if ((await storedInstance(dataDir)) !== instance)
    await writeAtomically(join(dataDir, 'instance'), `${instance}\n`)
}

async function storedInstance(dataDir: string): Promise<string> {
  try {
    return (await readFile(join(dataDir, 'instance'), 'utf8')).trim()
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'ENOENT') return ''
    throw thrown
  }
}

async function newState(dataDir: string): Promise<KontaState> {
  return {
    version: '',
    last_commit: null,
    commits: {},
    last_deploy_time: null,
    instance: (await storedInstance(dataDir)) || randomBytes(8).toString('hex'),
    checkedAt: null,
    apps: {},
  }
}

export function writeState(dataDir: string, state: KontaState): Promise<void> {
  return writeAtomically(join(dataDir, 'state.json'), `${JSON.stringify(state, null, 2)}\n`)
}

/** Writes a file atomically. A crash leaves the previous content. */
export async function writeAtomically(path: string, text: string): Promise<void> {
  const file = await open(`${path}.draft`, 'w', 0o600)
  try {
    await file.writeFile(text)
    await file.sync()
  } finally {
    await file.close()
  }
  await rename(`${path}.draft`, path)
}

/** The state during a sync. Each change is on disk before the next step starts. */
export class StateStore {
  #state: KontaState
  readonly #dataDir: string
  readonly #onChanged: () => void

  constructor(dataDir: string, state: KontaState, onChanged: () => void) {
    this.#dataDir = dataDir
    this.#state = state
    this.#onChanged = onChanged
  }

  get now(): KontaState {
    return this.#state
  }

  appState(app: string): AppState {
    return this.#state.apps[app] ?? NEW_APP
  }

  saveApp(app: string, state: AppState): Promise<void> {
    return this.save({ apps: { ...this.#state.apps, [app]: state } })
  }

  removeApp(app: string): Promise<void> {
    const { [app]: _, ...apps } = this.#state.apps
    return this.save({ apps })
  }

  async save(changes: Partial<KontaState>): Promise<void> {
    this.#state = { ...this.#state, ...changes }
    await writeState(this.#dataDir, this.#state)
    this.#onChanged()
  }
}

const POLL_MS = 250

/**
 * Runs `work` with an exclusive lock on the data directory. The lock is released when the process exits for any
 * reason. `lockWaitMs` is how long to wait for another holder.
 */
export async function withClaim<Result>(
  dataDir: string,
  work: () => Promise<Result>,
  lockWaitMs = 0,
): Promise<Result> {
  await mkdir(dataDir, { recursive: true, mode: 0o700 })
  const untilMs = performance.now() + lockWaitMs
  let release = await claimDirectory(dataDir)
  while (release === undefined && performance.now() < untilMs) {
    await new Promise(resolve => setTimeout(resolve, POLL_MS))
    release = await claimDirectory(dataDir)
  }
  if (release === undefined)
    throw new KonorError('KONOR_APPS_BUSY', `another konta process is using ${dataDir}`)
  try {
    return await work()
  } finally {
    await release()
  }
}
