import type { Compose, Outcome, Up } from './compose.ts'
import type { LookedApp } from './look.ts'
import { type Container, rejectedImages, type Step } from './plan-pass.ts'
import type { Releases } from './releases.ts'
import { doneOf } from './seen-containers.ts'
import type { Say } from './settings.ts'
import type { Brought } from './images.ts'
import { type Again, type AppState, type Release, withEntry } from './state.ts'
import type { StateKeeper } from './state-file.ts'

export interface StepTools {
  readonly state: StateKeeper
  readonly compose: Pick<Compose, 'up' | 'down' | 'restartIll'>
  readonly releases: Pick<Releases, 'folderOf'>
  readonly apps: ReadonlyMap<string, LookedApp>
  readonly settings: Up['settings']
  /** As they were when the pass began. */
  readonly containers: readonly Container[]
  readonly say: Say
  /** Aborted when konta is told to end. Compose may be ended with it, which says nothing of the application. */
  readonly signal?: AbortSignal | undefined
  /** Gets the applications that could not be brought up for a reason that a later step may end. */
  readonly hindered: Set<string>
}

/** So often is content tried that stops what runs before it fails. */
const TRIES_MAX = 3

type Deploying = Step & { readonly do: 'deploy' }
type Healing = Step & { readonly do: 'heal' }

const WORDS = {
  keep: 'stays',
  leave: 'left alone',
  tell: 'drifted',
  block: 'stays as it is',
  remove: 'removing',
  deploy: 'deploying',
  heal: 'bringing back',
} as const

/** What came of a step. `failed again`: that was told with the first try. `cut off`: konta was told to end. */
export type StepEnd = 'well' | 'failed' | 'failed again' | 'cut off'

export async function doStep(tools: StepTools, step: Step): Promise<StepEnd> {
  const { app, reason } = step
  const { state, say, apps } = tools
  const repository = apps.get(app)?.repository
  const before = {
    ...state.of(app),
    isRetried: false,
    ...(repository === undefined ? {} : { repository }),
  }
  const level = step.do === 'keep' ? 'debug' : 'info'
  say(`${app}: ${WORDS[step.do]}${reason === '' ? '' : `, ${reason}`}`, level)
  switch (step.do) {
    case 'keep':
      await state.note(
        app,
        withWayBack({
          ...before,
          ...well(before),
          ...standingWith(before, { done: doneOf(tools.containers, app) }),
          again: null,
          healing: null,
        }),
      )
      return 'well'
    case 'leave':
      return 'well'
    case 'tell':
      await state.note(app, { ...before, state: 'drifted', reason })
      return 'well'
    case 'block':
      await state.note(app, blocked(before, reason))
      return 'well'
    case 'remove':
      return remove(tools, app)
    case 'deploy':
      return deploy(tools, before, step)
    case 'heal':
      return heal(tools, before, step)
  }
}

/** What failed before keeps its own reason: this one only says that it is not tried now. */
function blocked(before: AppState, reason: string): AppState {
  if ((before.again || before.healing) && before.state !== 'healthy') return before
  if (before.failed === null && !before.envProblem) return { ...before, state: 'blocked', reason }
  return { ...before, state: 'failed', reason: before.reason || reason }
}

/** The release that runs, with what is known of it since: its images, and services that have done their work. */
function standingWith(
  { pin, good }: AppState,
  { done, ...images }: Pick<Release, 'done'> & Partial<Pick<Release, 'images' | 'names' | 'traits'>>,
): Partial<AppState> {
  const standing = pin ?? good
  if (standing === null) return {}
  const known = { ...standing, ...images, done: [...new Set([...(standing.done ?? []), ...(done ?? [])])] }
  return pin === null ? { good: known } : { pin: known }
}

function well({ pin }: AppState) {
  return { state: pin === null ? 'healthy' : 'pinned', reason: '' } as const
}

async function deploy(tools: StepTools, before: AppState, step: Deploying): Promise<StepEnd> {
  const { app, release, why, attempt = release.content } = step
  const { state, signal } = tools
  await state.note(app, { ...before, state: 'deploying', reason: step.reason, applied: null })
  const outcome = await bringUp(tools, app, release, { hasWayBack: before.good !== null })
  const entry = { at: new Date().toISOString(), commit: release.commit, why }
  if ('images' in outcome) {
    const good = { ...release, ...outcome }
    // A commit that left the images as they were is no reason to try the rejected ones again.
    const isSame = Object.entries(before.good?.traits ?? {}).every(
      ([service, { tag }]) => tag === undefined || good.images[service] === before.good?.images[service],
    )
    const rejected = step.attempt === undefined && isSame ? rejectedImages(before) : []
    const after = {
      ...before,
      state: 'healthy',
      reason: '',
      good,
      applied: good.content,
      failed: rejected.length === 0 ? null : [good.content, ...rejected].join(' '),
      rejected: [],
      again: null,
      healing: null,
      envProblem: null,
    } as const
    const detail = step.attempt === undefined ? '' : step.reason
    await state.note(app, withEntry(after, { ...entry, outcome: 'healthy', detail, release: good }))
    return 'well'
  }
  // The state says that it was cut off: the next pass begins anew.
  if (signal?.aborted === true && outcome.lies !== 'content') return 'cut off'
  if (outcome.lies === 'moment') tools.hindered.add(app)
  const again = againAfter(before.again, attempt)
  const isWorthIt = outcome.lies === 'before' || (outcome.lies === 'moment' && again.times < TRIES_MAX)
  const back =
    outcome.lies === 'before'
      ? { applied: before.applied, told: `tried again at ${again.at}` }
      : await goBack(tools, app, before)
  const reason = `${step.attempt === undefined ? '' : 'with a newer image, '}${outcome.problem}; ${back.told}`
  tools.say(`${app}: failed, ${reason}`, 'error')
  const after = {
    ...before,
    state: 'failed',
    reason,
    applied: back.applied,
    ...(isWorthIt ? { again } : { failed: attempt, rejected: rejectedImages(before), again: null }),
  } as const
  const failure = { ...entry, outcome: 'failed', detail: reason, release: null } as const
  // Only the first of several tries: the history is also how far one can go back.
  await state.note(app, again.times === 1 || !isWorthIt ? withEntry(after, failure) : after)
  return again.times === 1 ? 'failed' : 'failed again'
}

/** The release before, with the very images that it ran. */
async function goBack(tools: StepTools, app: string, { good }: AppState) {
  if (good === null) return { applied: null, told: 'there is no release before it' }
  const outcome = await bringUp(tools, app, good, { isExact: true })
  const commit = good.commit.slice(0, 12)
  return 'images' in outcome
    ? { applied: good.content, told: `${commit} runs again` }
    : { applied: null, told: `and ${commit} does not come back: ${outcome.problem}` }
}

async function heal(tools: StepTools, before: AppState, step: Healing): Promise<StepEnd> {
  const { app, release, isExact = false } = step
  const { state, compose, signal } = tools
  const standing = { ...(before.pin ?? before.good), ...release }
  // Its files are written before its containers have them: cut off in between, only this tells that they do not.
  await state.note(app, { ...before, applied: null })
  await compose.restartIll(app)
  const outcome = await bringUp(tools, app, standing, { isExact })
  if ('images' in outcome) {
    const healed = standingWith(before, outcome)
    const after = {
      ...before,
      ...afterHealing(before, step),
      ...healed,
      applied: release.content,
      healing: null,
    }
    await state.note(app, withWayBack(isExact ? after : { ...after, envProblem: null }))
    return 'well'
  }
  if (signal?.aborted === true) return 'cut off'
  if (outcome.lies === 'moment') tools.hindered.add(app)
  if (outcome.hasOthers === true && (await keepImages(tools, before, step, outcome.problem))) return 'failed'
  const healing = againAfter(before.healing, release.content)
  const after = { ...before, state: 'drifted', applied: null, reason: outcome.problem, healing } as const
  await state.note(app, withWayBack(after))
  return healing.times === 1 ? 'failed' : 'failed again'
}

/** That the release before runs again does not make an application healthy whose newest one does not run. */
function afterHealing(before: AppState, { held }: Healing): Pick<AppState, 'state' | 'reason'> {
  if (held === undefined) return well(before)
  const { state, reason, applied, failed, again, envProblem } = before
  if (state === 'failed' && applied !== null) return { state, reason }
  return { state: failed !== null || again || envProblem ? 'failed' : 'blocked', reason: held }
}

/** The .env on this server asks for images that do not run here: those of until then do again, if they can. */
async function keepImages(
  tools: StepTools,
  before: AppState,
  { app, release, why }: Healing,
  problem: string,
): Promise<boolean> {
  const back = await bringUp(tools, app, { ...(before.pin ?? before.good), ...release }, { isExact: true })
  if ('problem' in back) return false
  const reason = `${problem}, with what its .env on this server asks for; the images of before run again`
  tools.say(`${app}: ${reason}`, 'error')
  const after = {
    ...before,
    ...standingWith(before, back),
    state: 'failed',
    reason,
    envProblem: reason,
    applied: release.content,
    healing: null,
  } as const
  const entry = { at: new Date().toISOString(), commit: release.commit, why, detail: reason } as const
  await tools.state.note(app, withEntry(after, { ...entry, outcome: 'failed', release: null }))
  return true
}

/**
 * Tells in the history that somebody went back, once, and what came of it. It names no release, since those of the
 * history are in the order in which one goes further back.
 */
function withWayBack(after: AppState): AppState {
  const { pin, history, state, reason } = after
  if (pin === null) return after
  const outcome = state === 'pinned' ? 'healthy' : 'failed'
  const [last] = history
  const isTold = last?.why === 'rollback' && last.commit === pin.commit
  if (isTold && (last.outcome === outcome || last.outcome === 'healthy')) return after
  const at = new Date().toISOString()
  return withEntry(after, { at, commit: pin.commit, outcome, why: 'rollback', detail: reason, release: null })
}

/** What goes wrong on the way is the problem of this application alone. */
async function bringUp(
  { apps, releases, compose, settings, state }: StepTools,
  app: string,
  release: Omit<Release, 'images'> & Partial<Pick<Release, 'images'>>,
  how: Pick<Up, 'isExact' | 'hasWayBack'>,
): Promise<Outcome> {
  const { content } = release
  const wanted = apps.get(app)
  try {
    const files = wanted?.content === content ? wanted.files : undefined
    const folder = await releases.folderOf({ source: wanted?.source, app, content, files })
    const onImages: Up['onImages'] = brought => noteImages(state, app, brought)
    return await compose.up({ app, folder, settings, before: release, ...how, onImages })
  } catch (thrown) {
    return { problem: (thrown as Error).message, lies: 'before' }
  }
}

/** Remembers images that konta brought here, so that it can remove them some day. */
export function noteImages(
  state: StateKeeper,
  app: string,
  { images, names }: Pick<Brought, 'images' | 'names'>,
): Promise<void> {
  const imageNames = { ...state.now.imageNames }
  for (const [name, id] of Object.entries(names))
    imageNames[id] = [...new Set([...(imageNames[id] ?? []), name])]
  const own = Object.fromEntries(images.map(id => [id, app]))
  return state.save({ images: { ...state.now.images, ...own }, imageNames })
}

/** Its state stays: whether it can be forgotten shows when the other steps are done. */
async function remove({ compose, state }: StepTools, app: string): Promise<StepEnd> {
  const problem = await compose.down(app)
  if (problem === undefined) return 'well'
  const before = state.of(app)
  await state.note(app, { ...before, state: 'blocked', reason: problem })
  return before.state === 'blocked' && before.reason === problem ? 'failed again' : 'failed'
}

const FIRST_WAIT_MS = 60_000
const LONGEST_WAIT_MS = 60 * 60_000

/** When content is tried next that could not be brought up: each wait is twice the one before. */
function againAfter(before: Again | null | undefined, content: string, nowMs = Date.now()): Again {
  const times = before?.content === content ? before.times + 1 : 1
  const waitMs = Math.min(FIRST_WAIT_MS * 2 ** (times - 1), LONGEST_WAIT_MS)
  return { content, times, at: new Date(nowMs + waitMs).toISOString() }
}
