import type { Compose, UpRequest, UpResult } from './compose.ts'
import type { Situation } from './open-release.ts'
import type { UpFailure } from './start-services.ts'
import type { FetchedApp } from './fetch-repositories.ts'
import { type Container, rejectedImages, type Step } from './plan-pass.ts'
import type { Releases } from './releases.ts'
import { completedServicesOf } from './observed-containers.ts'
import type { Log } from './settings.ts'
import { imageIdsOf, type ObtainedImages } from './images.ts'
import { type Retry, type AppState, type Crashes, type Release, withEntry } from './state.ts'
import type { StateStore } from './state-file.ts'

export interface StepContext {
  readonly state: StateStore
  readonly compose: Pick<Compose, 'up' | 'down' | 'leftovers' | 'restartUnhealthy'>
  readonly releases: Pick<Releases, 'folderOf' | 'withPreview'>
  readonly apps: ReadonlyMap<string, FetchedApp>
  readonly settings: UpRequest['settings']
  /** The containers at the start of the sync. */
  readonly containers: readonly Container[]
  readonly log: Log
  /** The repositories that could not be read. `apps` lacks their applications. */
  readonly unread?: readonly string[]
  readonly allowEmpty?: boolean
  /**
   * Aborted when konta is signaled to stop. Compose may be killed too, which does not mean that the application
   * failed.
   */
  readonly signal?: AbortSignal | undefined
  /** Collects the applications that failed to start for a reason that a later step may remove. */
  readonly blocked: Set<string>
}

/** Maximum attempts for a release that cannot start. Each attempt stops the running release. */
const TRIES_MAX = 3

/** An automatic rollback returns to the storage that was just in use. */
const RESTORE = { isExact: true, isRestore: true, isRollback: true }

type DeployStep = Step & { readonly do: 'deploy' }
type HealStep = Step & { readonly do: 'heal' }

const LOG_LABELS = {
  keep: 'unchanged',
  leave: 'skipped',
  tell: 'drifted',
  block: 'blocked',
  remove: 'removing',
  deploy: 'deploying',
  heal: 'restoring',
} as const

/**
 * The outcome of a step. `failed again`: the first attempt already reported the failure. `cut off`: konta was signaled
 * to stop.
 */
export type StepOutcome = 'well' | 'failed' | 'failed again' | 'cut off'

/**
 * Runs one step for one application and records its outcome. If a deployment fails, the cause determines what follows:
 *
 * - `could-not-prepare`: the previous release is only repaired. The new one is retried with exponential backoff.
 * - `could-not-start`: the previous release is restored. The new one gets `TRIES_MAX` attempts in total.
 * - `unhealthy`: the previous release is restored. The new one is abandoned until a new commit or a retry.
 */
export async function runStep(tools: StepContext, step: Step): Promise<StepOutcome> {
  const { app, reason } = step
  const { state, log, apps } = tools
  const repository = apps.get(app)?.repository
  const before = {
    ...state.appState(app),
    isRetried: false,
    ...(repository === undefined ? {} : { repository }),
  }
  const level = step.do === 'keep' ? 'debug' : 'info'
  log(`${app}: ${LOG_LABELS[step.do]}${reason === '' ? '' : `, ${reason}`}`, level)
  switch (step.do) {
    case 'keep':
      await state.saveApp(app, withRetriesCleared(before, completedServicesOf(tools.containers, app)))
      return 'well'
    case 'leave':
      return 'well'
    case 'tell':
      await state.saveApp(app, { ...before, state: 'drifted', reason })
      return 'well'
    case 'block':
      await state.saveApp(app, blocked(before, reason))
      return 'well'
    case 'remove':
      return remove(tools, app)
    case 'deploy':
      return deploy(tools, before, step)
    case 'heal':
      return heal(tools, before, step)
  }
}

/** The application is in its desired state, so this clears all pending retries. */
function withRetriesCleared(before: AppState, done: NonNullable<Release['done']>): AppState {
  const known = withCurrentReleaseUpdated(before, { done })
  return withRollbackEntry({ ...known, ...healthyState(before), again: null, healing: null })
}

/** An earlier failure keeps its own reason. The new reason only means that there is no attempt now. */
function blocked(before: AppState, reason: string): AppState {
  if ((before.again || before.healing) && before.state !== 'healthy') return before
  if (before.failed === null && !before.envProblem) return { ...before, state: 'blocked', reason }
  return { ...before, state: 'failed', reason: before.reason || reason }
}

/** Updates the current release with its images and its completed services. */
function withCurrentReleaseUpdated(
  before: AppState,
  { done, ...images }: Pick<Release, 'done'> & Partial<Pick<Release, 'images' | 'names' | 'traits'>>,
): AppState {
  const current = before.pin ?? before.good
  if (current === null) return before
  const known = { ...current, ...images, done: [...new Set([...(current.done ?? []), ...(done ?? [])])] }
  return before.pin === null ? { ...before, good: known } : { ...before, pin: known }
}

function healthyState({ pin }: AppState) {
  return { state: pin === null ? 'healthy' : 'pinned', reason: '' } as const
}

async function deploy(tools: StepContext, before: AppState, step: DeployStep): Promise<StepOutcome> {
  const { app, release } = step
  await tools.state.saveApp(app, { ...before, state: 'deploying', reason: step.reason, applied: null })
  const result = await bringUp(tools, app, release, { canRollBack: before.good !== null })
  if ('problem' in result) {
    const outcome = await failDeployment(tools, before, step, result)
    if (outcome !== 'cut off' && result.cause === 'could-not-prepare') await repairCurrent(tools, step)
    return outcome
  }
  await tools.state.saveApp(app, stateAfterDeploy(before, step, { ...release, ...result }))
  return 'well'
}

/** Repairs the current release after a newer one was refused. The state keeps the reason for the refusal. */
async function repairCurrent(tools: StepContext, { app, repair }: DeployStep): Promise<void> {
  if (repair?.do !== 'heal') return
  const { state } = tools
  const { reason } = state.appState(app)
  if ((await runStep(tools, { ...repair, held: reason })) === 'well') return
  const after = state.appState(app)
  if (after.reason !== reason)
    await state.saveApp(app, {
      ...after,
      state: 'failed',
      reason: `${reason}; ${repair.reason}: ${after.reason}`,
    })
}

/**
 * Returns the state after `good` became healthy. A step has an `attempt` if it tries newer images for the same
 * content.
 */
function stateAfterDeploy(before: AppState, { why, attempt, reason }: DeployStep, good: Release): AppState {
  // A commit that did not change the images is no reason to retry the rejected ones.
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
    crashes: noCrashes(),
  } as const
  const entry = { at: new Date().toISOString(), commit: good.commit, why }
  const detail = attempt === undefined ? '' : reason
  return withEntry(after, { ...entry, outcome: 'healthy', detail, release: good })
}

/** A change may be the fix for a crash loop, also in a container that it leaves alone. Only later crashes count. */
function noCrashes(): Crashes {
  return { untilMs: Date.now(), times: {} }
}

/** Handles a failed deployment, as documented on `runStep`. */
async function failDeployment(
  tools: StepContext,
  before: AppState,
  step: DeployStep,
  { cause, problem, isWaiting = false }: UpFailure,
): Promise<StepOutcome> {
  const { app, release, why, attempt = release.content } = step
  const entry = { at: new Date().toISOString(), commit: release.commit, why }
  // The state is still `deploying`, so the next sync starts over.
  if (tools.signal?.aborted === true && cause !== 'unhealthy') return 'cut off'
  if (cause === 'could-not-start') tools.blocked.add(app)
  const again = nextRetry(before.again, attempt)
  const isFirstTry = again.times === 1
  const isGivenUp = cause === 'unhealthy' || (cause === 'could-not-start' && again.times >= TRIES_MAX)
  const { applied, sequel } =
    cause === 'could-not-prepare'
      ? { applied: before.applied, sequel: `retrying at ${again.at}` }
      : await rollBack(tools, app, before)
  const reason = `${step.attempt === undefined ? '' : 'with a newer image, '}${problem}; ${sequel}`
  if (isWaiting) tools.log(`${app}: waiting, ${problem}`)
  else tools.log(`${app}: failed, ${reason}`, 'error')
  const next = isGivenUp ? { failed: attempt, rejected: rejectedImages(before), again: null } : { again }
  const after = { ...before, state: 'failed', reason, applied, ...next } as const
  const failure = { ...entry, outcome: 'failed', detail: reason, release: null } as const
  // Intermediate attempts stay out of the history, because its length also limits how far a rollback can reach.
  await tools.state.saveApp(app, isFirstTry || isGivenUp ? withEntry(after, failure) : after)
  return isFirstTry ? 'failed' : 'failed again'
}

/**
 * Restores the previous release with exactly the images that it ran. `sequel` is appended to the user-facing reason.
 */
async function rollBack(tools: StepContext, app: string, { good }: AppState) {
  if (good === null) return { applied: null, sequel: 'no earlier release to roll back to' }
  const result = await bringUp(tools, app, good, RESTORE)
  const commit = good.commit.slice(0, 12)
  return 'problem' in result
    ? { applied: null, sequel: `rollback to ${commit} failed: ${result.problem}` }
    : { applied: good.content, sequel: `rolled back to ${commit}` }
}

/** Starts the release that should already be running: after drift, a rollback or a change to the .env. */
async function heal(tools: StepContext, before: AppState, step: HealStep): Promise<StepOutcome> {
  const { app, release, isExact = false } = step
  const { state, compose, signal } = tools
  // The files are written before the containers load them. After an interruption in between, only `applied: null`
  // shows that.
  await state.saveApp(app, { ...before, applied: null })
  await compose.restartUnhealthy(app, tools.allowEmpty === true)
  const result = await bringUp(
    tools,
    app,
    { ...(before.pin ?? before.good), ...release },
    { isExact, isRestore: true },
  )
  if (!('problem' in result)) {
    const after = {
      ...withCurrentReleaseUpdated(before, result),
      ...stateAfterHeal(before, step),
      ...(step.why === 'rollback' || !isExact ? { crashes: noCrashes() } : {}),
      applied: release.content,
      healing: null,
    }
    await state.saveApp(app, withRollbackEntry(isExact ? after : { ...after, envProblem: null }))
    return 'well'
  }
  const { cause, problem, hasOtherImages } = result
  if (signal?.aborted === true) return 'cut off'
  if (cause === 'could-not-start') tools.blocked.add(app)
  if (hasOtherImages === true && (await restoreImages(tools, before, step, problem))) return 'failed'
  const healing = nextRetry(before.healing, release.content)
  const after = { ...before, state: 'drifted', applied: null, reason: problem, healing } as const
  const isRefused = cause === 'could-not-prepare' || 'holder' in result
  const isPending = isRefused && before.applied !== release.content
  await state.saveApp(app, withRollbackEntry(isPending ? { ...after, applied: before.applied } : after))
  if (isPending && step.running !== undefined) await repairRunning(tools, app, step.running)
  return healing.times === 1 ? 'failed' : 'failed again'
}

/** Repairs the release that a refused rollback leaves in place. `healing` already has the rollback's backoff. */
async function repairRunning(tools: StepContext, app: string, running: Release): Promise<void> {
  const commit = running.commit.slice(0, 12)
  tools.log(`${app}: restoring ${commit}, because the rollback is refused`)
  const result = await bringUp(tools, app, running, { isExact: true, isRestore: true })
  const before = tools.state.appState(app)
  if (!('problem' in result)) return tools.state.saveApp(app, { ...before, again: null })
  const reason = `${before.reason}; repair of ${commit} failed: ${result.problem}`
  return tools.state.saveApp(app, { ...before, reason, again: nextRetry(before.again, running.content) })
}

/** An application whose newest release does not run is not healthy, even if the previous release runs again. */
function stateAfterHeal(before: AppState, { held, crashLoop }: HealStep): Pick<AppState, 'state' | 'reason'> {
  if (held === undefined)
    return crashLoop === undefined ? healthyState(before) : { state: 'drifted', reason: crashLoop }
  const { state, reason, applied, failed, again, envProblem } = before
  if (state === 'failed' && applied !== null) return { state, reason }
  return { state: failed !== null || again || envProblem ? 'failed' : 'blocked', reason: held }
}

/** The server's .env specifies images that do not work. Tries to restore the previous images. */
async function restoreImages(
  tools: StepContext,
  before: AppState,
  { app, release, why }: HealStep,
  problem: string,
): Promise<boolean> {
  const restored = await bringUp(tools, app, { ...(before.pin ?? before.good), ...release }, RESTORE)
  if ('problem' in restored) return false
  const reason = `${problem} with the images that its .env on this server specifies; rolled back to the previous images`
  tools.log(`${app}: ${reason}`, 'error')
  const after = {
    ...withCurrentReleaseUpdated(before, restored),
    state: 'failed',
    reason,
    envProblem: reason,
    applied: release.content,
    healing: null,
  } as const
  const entry = { at: new Date().toISOString(), commit: release.commit, why, detail: reason } as const
  await tools.state.saveApp(app, withEntry(after, { ...entry, outcome: 'failed', release: null }))
  return true
}

/**
 * Records a manual rollback and its outcome in the history, once. The entry has no release, because the history's
 * releases define the order of further rollbacks.
 */
function withRollbackEntry(after: AppState): AppState {
  const { pin, history, state, reason } = after
  if (pin === null) return after
  const outcome = state === 'pinned' ? 'healthy' : 'failed'
  const [last] = history
  const isRecorded = last?.why === 'rollback' && last.commit === pin.commit
  if (isRecorded && (last.outcome === outcome || last.outcome === 'healthy')) return after
  const at = new Date().toISOString()
  return withEntry(after, { at, commit: pin.commit, outcome, why: 'rollback', detail: reason, release: null })
}

/** Converts any error into a failure of only this application. */
async function bringUp(
  tools: StepContext,
  app: string,
  release: Omit<Release, 'images'> & Partial<Pick<Release, 'images'>>,
  how: Pick<UpRequest, 'isExact' | 'canRollBack' | 'isRestore' | 'isRollback'>,
): Promise<UpResult> {
  const { apps, releases, compose, settings, state } = tools
  const { content } = release
  const wanted = apps.get(app)
  try {
    const files = wanted?.content === content ? wanted.files : undefined
    const folder = await releases.folderOf({ source: wanted?.source, app, content, files })
    const onImages: UpRequest['onImages'] = obtained => recordImages(state, app, obtained)
    return await compose.up({
      ...situationOf(tools, app),
      app,
      folder,
      settings,
      before: release,
      digests: state.now.imageDigests ?? {},
      knownImages: imageIdsOf(state.appState(app)),
      rejected: rejectedImages(state.appState(app)),
      ...how,
      onImages,
    })
  } catch (thrown) {
    return { problem: (thrown as Error).message, cause: 'could-not-prepare' }
  }
}

export type SituationContext = Pick<
  StepContext,
  'state' | 'apps' | 'releases' | 'unread' | 'log' | 'allowEmpty'
>

export function situationOf(
  { state, apps, releases, unread = [], log, allowEmpty = false }: SituationContext,
  app: string,
): Situation {
  const deployed = Object.keys(state.now.apps).filter(name => state.appState(name).good !== null)
  const leaving = deployed.filter(
    name => !apps.has(name) && !unread.includes(state.appState(name).repository ?? ''),
  )
  const changing = [...apps.values()]
    .filter(({ name, content }) => state.appState(name).good?.content !== content)
    .map(({ name }) => name)
  const preview: Situation['preview'] = (name, read) => {
    const { source, content = '', files } = apps.get(name) ?? {}
    return releases.withPreview({ source, app: name, content, files }, read)
  }
  const isPinned = state.appState(app).pin !== null
  return {
    deployed,
    leaving,
    changing,
    preview,
    allowEmpty,
    isPinned,
    warn: text => log(`${app}: ${text}`, 'warn'),
  }
}

/** Records the images that konta pulled or built, so that it can remove them later. */
export function recordImages(
  state: StateStore,
  app: string,
  { images, names }: Pick<ObtainedImages, 'images' | 'names'>,
): Promise<void> {
  const imageNames = { ...state.now.imageNames }
  for (const [name, id] of Object.entries(names))
    imageNames[id] = [...new Set([...(imageNames[id] ?? []), name])]
  const own = Object.fromEntries(images.map(id => [id, app]))
  return state.save({ images: { ...state.now.images, ...own }, imageNames })
}

/** Retains the state. Whether it can be deleted is known only after the other steps. */
async function remove({ compose, state }: StepContext, app: string): Promise<StepOutcome> {
  const problem = await compose.down(app)
  if (problem === undefined) return 'well'
  const before = state.appState(app)
  await state.saveApp(app, { ...before, state: 'blocked', reason: problem })
  return before.state === 'blocked' && before.reason === problem ? 'failed again' : 'failed'
}

const FIRST_WAIT_MS = 60_000
const LONGEST_WAIT_MS = 60 * 60_000

/** Schedules the next attempt for content that failed to start, with exponential backoff. */
function nextRetry(before: Retry | null | undefined, content: string, nowMs = Date.now()): Retry {
  const times = before?.content === content ? before.times + 1 : 1
  const waitMs = Math.min(FIRST_WAIT_MS * 2 ** (times - 1), LONGEST_WAIT_MS)
  return { content, times, at: new Date(nowMs + waitMs).toISOString() }
}
