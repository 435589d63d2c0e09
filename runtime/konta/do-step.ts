import type { Compose, Up, UpFailure, UpResult } from './compose.ts'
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

/** Tries of a release that cannot be started: each of them stops what runs. */
const TRIES_MAX = 3

type Deploying = Step & { readonly do: 'deploy' }
type Healing = Step & { readonly do: 'heal' }

const LOG_WORDS = {
  keep: 'unchanged',
  leave: 'skipped',
  tell: 'drifted',
  block: 'blocked',
  remove: 'removing',
  deploy: 'deploying',
  heal: 'restoring',
} as const

/** What came of a step. `failed again`: that was told with the first try. `cut off`: konta was told to end. */
export type StepEnd = 'well' | 'failed' | 'failed again' | 'cut off'

/**
 * Does one step for one application, and notes what came of it. When a deployment fails, its cause decides:
 *
 *     cause              the release before   the new release
 *     could-not-prepare  was never touched    is tried again, later each time
 *     could-not-start    is brought back      is tried again, `TRIES_MAX` times in all
 *     unhealthy          is brought back      is given up until a new commit or a retry
 */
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
  say(`${app}: ${LOG_WORDS[step.do]}${reason === '' ? '' : `, ${reason}`}`, level)
  switch (step.do) {
    case 'keep':
      await state.note(app, kept(before, doneOf(tools.containers, app)))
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

/** All runs as it should: no try is waited for any more. */
function kept(before: AppState, done: NonNullable<Release['done']>): AppState {
  const known = withKnownOfCurrent(before, { done })
  return withRollbackEntry({ ...known, ...well(before), again: null, healing: null })
}

/** What failed before keeps its own reason: this one only says that it is not tried now. */
function blocked(before: AppState, reason: string): AppState {
  if ((before.again || before.healing) && before.state !== 'healthy') return before
  if (before.failed === null && !before.envProblem) return { ...before, state: 'blocked', reason }
  return { ...before, state: 'failed', reason: before.reason || reason }
}

/** Adds what is known since to the release that should run: its images, and services that have done their work. */
function withKnownOfCurrent(
  before: AppState,
  { done, ...images }: Pick<Release, 'done'> & Partial<Pick<Release, 'images' | 'names' | 'traits'>>,
): AppState {
  const current = before.pin ?? before.good
  if (current === null) return before
  const known = { ...current, ...images, done: [...new Set([...(current.done ?? []), ...(done ?? [])])] }
  return before.pin === null ? { ...before, good: known } : { ...before, pin: known }
}

function well({ pin }: AppState) {
  return { state: pin === null ? 'healthy' : 'pinned', reason: '' } as const
}

async function deploy(tools: StepTools, before: AppState, step: Deploying): Promise<StepEnd> {
  const { app, release } = step
  await tools.state.note(app, { ...before, state: 'deploying', reason: step.reason, applied: null })
  const result = await bringUp(tools, app, release, { hasWayBack: before.good !== null })
  if ('problem' in result) return failDeployment(tools, before, step, result)
  await tools.state.note(app, deployed(before, step, { ...release, ...result }))
  return 'well'
}

/** The state after `good` became healthy. A step has an `attempt` when it tries newer images of the same content. */
function deployed(before: AppState, { why, attempt, reason }: Deploying, good: Release): AppState {
  // A commit that left the images as they were is no reason to try the rejected ones again.
  const hasSameImages = Object.entries(before.good?.traits ?? {}).every(
    ([service, { tag }]) => tag === undefined || good.images[service] === before.good?.images[service],
  )
  const rejected = attempt === undefined && hasSameImages ? rejectedImages(before) : []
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
  const entry = { at: new Date().toISOString(), commit: good.commit, why }
  const detail = attempt === undefined ? '' : reason
  return withEntry(after, { ...entry, outcome: 'healthy', detail, release: good })
}

/** Does what the table above `doStep` says. */
async function failDeployment(
  tools: StepTools,
  before: AppState,
  step: Deploying,
  { cause, problem }: UpFailure,
): Promise<StepEnd> {
  const { app, release, why, attempt = release.content } = step
  const entry = { at: new Date().toISOString(), commit: release.commit, why }
  // The state still says `deploying`: the next pass begins anew.
  if (tools.signal?.aborted === true && cause !== 'unhealthy') return 'cut off'
  if (cause === 'could-not-start') tools.hindered.add(app)
  const again = againAfter(before.again, attempt)
  const isFirstTry = again.times === 1
  const isGivenUp = cause === 'unhealthy' || (cause === 'could-not-start' && again.times >= TRIES_MAX)
  const { applied, sequel } =
    cause === 'could-not-prepare'
      ? { applied: before.applied, sequel: `retrying at ${again.at}` }
      : await goBack(tools, app, before)
  const reason = `${step.attempt === undefined ? '' : 'with a newer image, '}${problem}; ${sequel}`
  tools.say(`${app}: failed, ${reason}`, 'error')
  const next = isGivenUp ? { failed: attempt, rejected: rejectedImages(before), again: null } : { again }
  const after = { ...before, state: 'failed', reason, applied, ...next } as const
  const failure = { ...entry, outcome: 'failed', detail: reason, release: null } as const
  // Tries in between stay out of the history, since its length is also how far one can go back.
  await tools.state.note(app, isFirstTry || isGivenUp ? withEntry(after, failure) : after)
  return isFirstTry ? 'failed' : 'failed again'
}

/** Brings the release before back, with the very images that it ran. `sequel` ends the reason that people read. */
async function goBack(tools: StepTools, app: string, { good }: AppState) {
  if (good === null) return { applied: null, sequel: 'no earlier release to roll back to' }
  const result = await bringUp(tools, app, good, { isExact: true })
  const commit = good.commit.slice(0, 12)
  return 'problem' in result
    ? { applied: null, sequel: `rollback to ${commit} failed: ${result.problem}` }
    : { applied: good.content, sequel: `rolled back to ${commit}` }
}

/** Brings up the release that should run already: after drift, a rollback or a change of the .env. */
async function heal(tools: StepTools, before: AppState, step: Healing): Promise<StepEnd> {
  const { app, release, isExact = false } = step
  const { state, compose, signal } = tools
  // Its files are written before its containers have them: cut off in between, only this tells that they do not.
  await state.note(app, { ...before, applied: null })
  await compose.restartIll(app)
  const result = await bringUp(tools, app, { ...(before.pin ?? before.good), ...release }, { isExact })
  if (!('problem' in result)) {
    const after = {
      ...withKnownOfCurrent(before, result),
      ...afterHealing(before, step),
      applied: release.content,
      healing: null,
    }
    await state.note(app, withRollbackEntry(isExact ? after : { ...after, envProblem: null }))
    return 'well'
  }
  const { cause, problem, hasOtherImages } = result
  if (signal?.aborted === true) return 'cut off'
  if (cause === 'could-not-start') tools.hindered.add(app)
  if (hasOtherImages === true && (await restoreImages(tools, before, step, problem))) return 'failed'
  const healing = againAfter(before.healing, release.content)
  const after = { ...before, state: 'drifted', applied: null, reason: problem, healing } as const
  await state.note(app, withRollbackEntry(after))
  return healing.times === 1 ? 'failed' : 'failed again'
}

/** That the release before runs again does not make an application healthy whose newest one does not run. */
function afterHealing(before: AppState, { held }: Healing): Pick<AppState, 'state' | 'reason'> {
  if (held === undefined) return well(before)
  const { state, reason, applied, failed, again, envProblem } = before
  if (state === 'failed' && applied !== null) return { state, reason }
  return { state: failed !== null || again || envProblem ? 'failed' : 'blocked', reason: held }
}

/** The .env on this server asks for images that do not run here: the earlier ones are brought back, if they can be. */
async function restoreImages(
  tools: StepTools,
  before: AppState,
  { app, release, why }: Healing,
  problem: string,
): Promise<boolean> {
  const back = await bringUp(tools, app, { ...(before.pin ?? before.good), ...release }, { isExact: true })
  if ('problem' in back) return false
  const reason = `${problem} with the images that its .env on this server specifies; rolled back to the previous images`
  tools.say(`${app}: ${reason}`, 'error')
  const after = {
    ...withKnownOfCurrent(before, back),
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
function withRollbackEntry(after: AppState): AppState {
  const { pin, history, state, reason } = after
  if (pin === null) return after
  const outcome = state === 'pinned' ? 'healthy' : 'failed'
  const [last] = history
  const isNoted = last?.why === 'rollback' && last.commit === pin.commit
  if (isNoted && (last.outcome === outcome || last.outcome === 'healthy')) return after
  const at = new Date().toISOString()
  return withEntry(after, { at, commit: pin.commit, outcome, why: 'rollback', detail: reason, release: null })
}

/** What goes wrong on the way is the problem of this application alone. */
async function bringUp(
  { apps, releases, compose, settings, state }: StepTools,
  app: string,
  release: Omit<Release, 'images'> & Partial<Pick<Release, 'images'>>,
  how: Pick<Up, 'isExact' | 'hasWayBack'>,
): Promise<UpResult> {
  const { content } = release
  const wanted = apps.get(app)
  try {
    const files = wanted?.content === content ? wanted.files : undefined
    const folder = await releases.folderOf({ source: wanted?.source, app, content, files })
    const onImages: Up['onImages'] = brought => noteImages(state, app, brought)
    return await compose.up({ app, folder, settings, before: release, ...how, onImages })
  } catch (thrown) {
    return { problem: (thrown as Error).message, cause: 'could-not-prepare' }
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
