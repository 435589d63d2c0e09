import { isDeepStrictEqual } from 'node:util'
import { randomBytes } from 'node:crypto'
import { mkdir, readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { AppAction } from '../network/links/protocol.ts'
import { readState, withClaim, writeState, writeWhole } from './state-file.ts'
import type { AppState, KontaState, Release } from './state.ts'

/** What somebody asks of an application; the next pass brings it about. */
export interface SteerOptions {
  readonly app: string
  readonly action: AppAction | 'pause' | 'resume'
  /** Of a rollback: the commit to go back to; left out: the release before. */
  readonly to?: string
  /** Asked again under the same one, it is done already. */
  readonly request?: string
}

/** Resolves when it is kept durably. Throws what stands against it, and changes nothing then. */
export async function steerApp(dataDir: string, options: SteerOptions): Promise<void> {
  const { state } = await withAsked(dataDir, await readState(dataDir))
  const { app, request } = options
  if (request !== undefined && state.apps[app]?.steered === request) return
  const change = changeOf(state, options)
  await keepAsked(dataDir, { app, change: request === undefined ? change : { ...change, steered: request } })
}

function changeOf({ apps }: KontaState, { app, action, to }: SteerOptions): Partial<AppState> {
  const before = apps[app]
  if (before === undefined) throw new KonorError('KONOR_APPS_UNKNOWN', `application ${app} not found`)
  switch (action) {
    case 'rollback':
      return pinned(app, before, to)
    case 'unpin':
      // What ran until now is what a newer release that fails goes back to.
      return {
        pin: null,
        state: 'healthy',
        reason: '',
        ...(before.pin !== null && before.applied === before.pin.content ? { good: before.pin } : {}),
      }
    case 'retry':
      return {
        failed: null,
        rejected: [],
        again: null,
        healing: null,
        isRetried: true,
        ...(before.envProblem ? { envProblem: null, applied: null } : {}),
      }
    case 'pause':
      return { pausedAt: before.pausedAt ?? new Date().toISOString() }
    case 'resume':
      return { pausedAt: null, isRetried: true }
  }
}

/** Takes in what was asked for without a pass; one that is under way ends first. */
export function takeAsked(dataDir: string, patienceMs: number): Promise<void> {
  const take = async (): Promise<void> => {
    const asked = await withAsked(dataDir, await readState(dataDir))
    await writeState(dataDir, asked.state)
    await asked.forget()
  }
  return withClaim(dataDir, take, patienceMs)
}

/** Goes back to a release that was healthy, and stays there. */
function pinned(app: string, before: AppState, to: string | undefined): Partial<AppState> {
  const releases = before.history.flatMap(({ release }) => (release === null ? [] : [release]))
  const found =
    to === undefined
      ? releaseBefore(before, releases)
      : releases.find(one => to !== '' && one.commit.startsWith(to))
  if (found === undefined)
    throw new KonorError('KONOR_APPS_UNKNOWN', `${app} has no healthy release ${to ?? 'before this one'}`)
  const pin = { pin: found, envProblem: null, reason: `pinned to ${found.commit.slice(0, 12)}` }
  // The same content with other images has to be brought up too.
  const { images } = before.pin ?? before.good ?? found
  const isOther = before.applied === found.content && !isDeepStrictEqual(images, found.images)
  return { ...pin, state: 'pinned', ...(isOther ? { applied: null } : {}) }
}

function releaseBefore({ state, pin, good }: AppState, releases: readonly Release[]): Release | undefined {
  // What people see is the newer one that is being deployed: they want back what was healthy until then.
  if (state === 'deploying' && pin === null) return good ?? undefined
  const current = pin ?? good
  const same = releases.filter(one => one.content === current?.content && one.commit === current.commit)
  const own = same.find(({ images }) => isDeepStrictEqual(images, current?.images)) ?? same[0]
  const older = releases.slice(own === undefined ? 0 : releases.indexOf(own) + 1)
  return older.find(
    ({ content, images }) =>
      content !== current?.content || !isDeepStrictEqual(images, (own ?? current).images),
  )
}

interface Asked {
  readonly app: string
  /** Said in full, so that taking it twice is taking it once. */
  readonly change: Partial<AppState>
}

/** Keeps what somebody asks of an application: a pass under way has the state, and the next one takes this in. */
async function keepAsked(dataDir: string, asked: Asked): Promise<void> {
  const folder = join(dataDir, 'asked')
  await mkdir(folder, { recursive: true, mode: 0o700 })
  const name = `${String(Date.now()).padStart(16, '0')}-${randomBytes(4).toString('hex')}.json`
  await writeWhole(join(folder, name), JSON.stringify(asked))
}

/** The state with all that was asked for; `forget` is called when that state is on the disk. */
export async function withAsked(
  dataDir: string,
  state: KontaState,
): Promise<{ readonly state: KontaState; forget(): Promise<void> }> {
  const folder = join(dataDir, 'asked')
  const names = await readdir(folder).catch(() => [])
  const files = names.filter(name => name.endsWith('.json')).sort()
  const apps = { ...state.apps }
  for (const name of files) {
    const { app, change } = JSON.parse(await readFile(join(folder, name), 'utf8')) as Asked
    const before = apps[app]
    if (before !== undefined) apps[app] = { ...before, ...change }
  }
  return {
    state: { ...state, apps },
    forget: async () => void (await Promise.all(files.map(name => rm(join(folder, name), { force: true })))),
  }
}
