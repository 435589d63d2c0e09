import { isDeepStrictEqual } from 'node:util'
import { randomBytes } from 'node:crypto'
import { mkdir, readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { AppAction } from '../network/links/protocol.ts'
import { readState, withClaim, writeState, writeAtomically } from './state-file.ts'
import type { AppState, KontaState, Release } from './state.ts'

/** A user's request for an application. The next sync executes it. */
export interface ControlOptions {
  readonly app: string
  readonly action: AppAction | 'pause' | 'resume'
  /** For a rollback, the commit to restore. Defaults to the previous release. */
  readonly to?: string
  /** Idempotency key. A repeated request is ignored. */
  readonly request?: string
}

/** Resolves when the request is stored durably. Throws if it is invalid, and then changes nothing. */
export async function controlApp(dataDir: string, options: ControlOptions): Promise<void> {
  const { state } = await withQueuedRequests(dataDir, await readState(dataDir))
  const { app, request } = options
  if (request !== undefined && state.apps[app]?.steered === request) return
  const change = changeOf(state, options)
  await queueRequest(dataDir, {
    app,
    change: request === undefined ? change : { ...change, steered: request },
  })
}

function changeOf({ apps }: KontaState, { app, action, to }: ControlOptions): Partial<AppState> {
  const before = apps[app]
  if (before === undefined) throw new KonorError('KONOR_APPS_UNKNOWN', `application ${app} not found`)
  switch (action) {
    case 'rollback':
      return pinned(app, before, to)
    case 'unpin':
      // The pinned release becomes the rollback target in case a newer release fails.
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

/** Applies queued requests to the state without a sync. Waits for a running sync to finish. */
export function applyQueuedRequests(dataDir: string, lockWaitMs: number): Promise<void> {
  const take = async (): Promise<void> => {
    const queued = await withQueuedRequests(dataDir, await readState(dataDir))
    await writeState(dataDir, queued.state)
    await queued.forget()
  }
  return withClaim(dataDir, take, lockWaitMs)
}

/** Whether a rollback without a commit has a release to restore. */
export function hasEarlierRelease(app: AppState): boolean {
  return releaseBefore(app, healthyReleases(app)) !== undefined
}

function healthyReleases({ history }: AppState): readonly Release[] {
  return history.flatMap(({ release }) => (release === null ? [] : [release]))
}

/** Pins the application to an earlier healthy release. */
function pinned(app: string, before: AppState, to: string | undefined): Partial<AppState> {
  const releases = healthyReleases(before)
  const found =
    to === undefined
      ? releaseBefore(before, releases)
      : releases.find(one => to !== '' && one.commit.startsWith(to))
  if (found === undefined)
    throw new KonorError('KONOR_APPS_UNKNOWN', `${app} has no healthy release ${to ?? 'before this one'}`)
  const pin = { pin: found, envProblem: null, reason: `pinned to ${found.commit.slice(0, 12)}` }
  // The same content with different images also needs a restart.
  // The pinned release is not the running one if its rollback was refused.
  const running = [before.pin, before.good].find(one => one?.content === before.applied)
  const isOther = before.applied === found.content && !isDeepStrictEqual(running?.images, found.images)
  return { ...pin, state: 'pinned', ...(isOther ? { applied: null } : {}) }
}

function releaseBefore({ state, pin, good }: AppState, releases: readonly Release[]): Release | undefined {
  // During a deployment, users see the newer release, so "previous" means the last healthy one.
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

interface QueuedRequest {
  readonly app: string
  /** Absolute values, so that applying the change is idempotent. */
  readonly change: Partial<AppState>
}

/** Queues a request in its own file, because a running sync owns the state. The next sync applies it. */
async function queueRequest(dataDir: string, queued: QueuedRequest): Promise<void> {
  const folder = join(dataDir, 'asked')
  await mkdir(folder, { recursive: true, mode: 0o700 })
  const name = `${String(Date.now()).padStart(16, '0')}-${randomBytes(4).toString('hex')}.json`
  await writeAtomically(join(folder, name), JSON.stringify(queued))
}

/** Returns the state with all queued requests applied. Call `forget` after that state is on disk. */
export async function withQueuedRequests(
  dataDir: string,
  state: KontaState,
): Promise<{ readonly state: KontaState; forget(): Promise<void> }> {
  const folder = join(dataDir, 'asked')
  const names = await readdir(folder).catch(() => [])
  const files = names.filter(name => name.endsWith('.json')).sort()
  const apps = { ...state.apps }
  for (const name of files) {
    const { app, change } = JSON.parse(await readFile(join(folder, name), 'utf8')) as QueuedRequest
    const before = apps[app]
    if (before !== undefined) apps[app] = { ...before, ...change }
  }
  return {
    state: { ...state, apps },
    forget: async () => void (await Promise.all(files.map(name => rm(join(folder, name), { force: true })))),
  }
}
