import { realpath } from 'node:fs/promises'
import { isDeepStrictEqual } from 'node:util'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { withQueuedRequests } from './control-app.ts'
import { storeInstance, readState, StateStore, withClaim } from './state-file.ts'
import { Compose } from './compose.ts'
import { withNewCrashes } from './crash-loops.ts'
import { checkSteps } from './dry-run.ts'
import { recordImages } from './run-step.ts'
import { runSteps, changesContainers, type StepsResult } from './run-steps.ts'
import { stopLeftovers } from './leftovers.ts'
import {
  type GroupValues,
  fetchRepositories,
  type Fetched,
  movedRepositories,
  locationsToStore,
  problemsOf,
} from './fetch-repositories.ts'
import { heldApps } from './handovers.ts'
import { type HookRun, Hooks } from './hooks.ts'
import { newerImages, removeImages } from './images.ts'
import { primaryReason, sendNotifications, reasonOfStep } from './notifications.ts'
import { planPass, type Step } from './plan-pass.ts'
import { imageDigestsOf } from './recorded-images.ts'
import { Releases } from './releases.ts'
import { allMounts, type ObservedContainer } from './observed-containers.ts'
import type { KontaSettings, Log } from './settings.ts'
import { type KontaState, type Release, type RepositoryProblems, updateRepositoryProblems } from './state.ts'

export interface PassRequest {
  readonly settings: KontaSettings
  /** konta's version. */
  readonly version: string
  readonly dataDir: string
  /** Syncs only these applications. Empty means all. */
  readonly only: readonly string[]
  readonly dryRun?: boolean
  readonly prune?: boolean
  /** Starts services on empty storage even if their data exists elsewhere. */
  readonly allowEmpty?: boolean
  /** How long to wait for another sync to finish. Defaults to no wait. */
  readonly lockWaitMs?: number
  /** Whether another sync will follow. Failed starts then wait for their backoff. */
  readonly willRetry?: boolean
  /** The Konorkestra groups, for applications that use their values. */
  readonly values?: GroupValues
  /** Stops the sync before its next step. The next sync does the rest. */
  readonly signal?: AbortSignal
  readonly log: Log
  /** Called after each state change. */
  onChanged?(): void
}

export interface PassReport {
  /** The commit of the first readable repository. */
  readonly commit: string
  readonly steps: readonly Step[]
  /** Failed applications and unreadable repositories. */
  readonly failed: readonly string[]
  /** Set if no repository was readable. Running applications were still repaired. */
  readonly notRead?: KonorError
}

/** Runs one sync: fetches the repositories and reconciles the applications. It is idempotent. */
export async function runPass(request: PassRequest): Promise<PassReport> {
  // Containers mount files from the data directory, and Docker reports them by their real path.
  const work = async () => pass({ ...request, dataDir: await realpath(request.dataDir) })
  try {
    return await withClaim(request.dataDir, work, request.lockWaitMs)
  } catch (thrown) {
    const problem = { reason: (thrown as Error).message, mayPass: request.willRetry === true }
    if (request.only.length === 0 && request.dryRun !== true) request.values?.settled(() => problem, false)
    throw thrown
  }
}

async function pass(request: PassRequest): Promise<PassReport> {
  const { settings, version, dataDir, only, dryRun = false, prune = false, values, log } = request
  const requested = await withQueuedRequests(dataDir, await readState(dataDir))
  const state = new StateStore(dataDir, requested.state, () => request.onChanged?.())
  const { version: versionBefore, checkedAt } = state.now
  // The instance ID labels our containers, so it must be stored before any exist.
  if (!dryRun) {
    await storeInstance(dataDir, state.now.instance)
    await state.save({ version })
    await requested.forget()
    await stopLeftovers(state.now.instance)
  }
  const fetched = await fetchRepositories(settings, dataDir, { values, known: Object.keys(state.now.apps) })
  const unread = [...fetched.unread.keys()]
  if (!dryRun)
    await state.save({ troubles: { ...state.now.troubles, ...repositoryProblemsOf(fetched, state.now) } })
  const [notRead] = fetched.repositories.length > 0 ? [] : fetched.unread.values()
  if (notRead !== undefined && Object.keys(state.now.apps).length === 0) {
    if (dryRun) throw notRead
    settle(request, fetched, state.now)
    await notify(request, { state, fetched }, state.now, { steps: [], newlyFailed: [], done: [] })
    throw notRead
  }
  if (notRead === undefined)
    for (const [name, { message }] of fetched.unread) log(`${name}: ${message}`, 'error')
  warnOfIgnoredSettings(request, fetched, state.now)
  const compose = new Compose(state.now.instance, dataDir)
  const releases = new Releases(dataDir, settings.ageKeyFile)
  const renewed = await releases.appsWithChangedEnv(state.now)
  if (!dryRun) await completeReleases({ state, fetched, compose, releases }, renewed)
  const observed = {
    // Pull before listing the containers, because a pull can take a long time.
    newer: dryRun ? {} : await followTags(request, { state, fetched }, renewed),
    wanted: fetched.apps,
    read: fetched.repositories.map(({ name }) => name),
    unread,
    moved: movedRepositories(state.now, settings),
    containers: await observeContainers(request, compose, Object.keys(state.now.apps)),
    renewed,
  }
  const nowMs = request.willRetry === true ? { nowMs: Date.now() } : {}
  const options = { heal: settings.heal, prune, ...nowMs }
  const isWanted = ({ app }: Step) => only.length === 0 || only.includes(app)
  const apps = new Map(fetched.apps.map(app => [app.name, app]))
  const tools = { ...request, state, apps, unread, compose, releases }
  const held = await heldApps(tools, planPass(state.now, observed, options).filter(isWanted))
  const planned = planPass(state.now, { ...observed, held }, options)
  const unknown = only.find(name => planned.every(({ app }) => app !== name))
  if (unknown !== undefined) throw new KonorError('KONOR_APPS_UNKNOWN', `application ${unknown} not found`)
  const wanted = planned.filter(isWanted)
  const commit = fetched.repositories[0]?.commit ?? ''
  const report = { commit, ...(notRead === undefined ? {} : { notRead }) }
  if (dryRun) return { ...report, steps: await checkSteps(tools, wanted), failed: [] }
  for (const step of planned) {
    const left = state.appState(step.app)
    if (step.do !== 'deploy' || wanted.includes(step) || left.state !== 'healthy') continue
    await state.saveApp(step.app, {
      ...left,
      state: 'drifted',
      reason: `${step.reason}; waiting for the next run`,
    })
  }
  const { containers } = observed
  await recordCrashes(state, containers)
  const isUpdated = checkedAt !== null && versionBefore !== version
  return {
    ...report,
    ...(await executePlan(request, { state, fetched, compose, releases, containers, wanted, isUpdated })),
  }
}

/** Continuous syncs warn only until the commit is reconciled. */
function warnOfIgnoredSettings(
  { log, willRetry }: PassRequest,
  { repositories }: Fetched,
  { commits }: KontaState,
): void {
  for (const { name, commit, ignoredSettings } of repositories)
    if (ignoredSettings !== undefined && (willRetry !== true || commits?.[name] !== commit))
      log(
        `${ignoredSettings} in ${name || 'the repository'} is ignored, including its hooks: konta reads settings only from this server's configuration file`,
        'warn',
      )
}

interface Planned {
  readonly state: StateStore
  readonly fetched: Fetched
  readonly compose: Compose
  readonly releases: Releases
  readonly containers: readonly ObservedContainer[]
  readonly wanted: readonly Step[]
  /** Whether konta's own version has changed since the last sync. */
  readonly isUpdated: boolean
}

/** Stores what an older konta did not record about the running releases. It touches no container. */
async function completeReleases(
  { state, fetched, compose, releases }: Pick<Planned, 'state' | 'fetched' | 'compose' | 'releases'>,
  renewed: readonly string[],
): Promise<void> {
  for (const [app, before] of Object.entries(state.now.apps)) {
    const release = before.pin ?? before.good
    if (release === null || before.pausedAt || renewed.includes(app)) continue
    if (release.traits && Object.values(release.traits).every(one => one.attached !== undefined)) continue
    const { content } = release
    const wanted = fetched.apps.find(({ name }) => name === app)
    const files = wanted?.content === content ? wanted.files : undefined
    // Without digests, a deployment stops at a file from Git that a container changed.
    await releases.addDigests({ source: wanted?.source, app, content, files }).catch(() => undefined)
    const read = async () => compose.adopt(app, await releases.folderOf({ source: undefined, app, content }))
    // Problems with a release are reported when it has to start.
    const traits = await read().catch(() => undefined)
    if (traits !== undefined)
      await state.saveApp(app, { ...before, [before.pin === null ? 'good' : 'pin']: { ...release, traits } })
  }
}

/** Finds newer images for applications that match the repository and are neither pinned nor paused. */
async function followTags(
  { settings, only, log }: PassRequest,
  { state, fetched }: Pick<Planned, 'state' | 'fetched'>,
  renewed: readonly string[],
) {
  const following = new Map<string, Release>()
  for (const { name: app, content, problem } of fetched.apps) {
    const { good, pin, pausedAt, envProblem } = state.appState(app)
    if (good?.content !== content || pin !== null || pausedAt || envProblem || problem !== undefined) continue
    if (renewed.includes(app) || (only.length > 0 && !only.includes(app))) continue
    following.set(app, good)
  }
  return newerImages(following, {
    followTags: settings.followTags === true,
    log,
    onImages: (app, obtained) => recordImages(state, app, obtained),
  })
}

/** Lists the containers, and records which folders have data before a step can start a service on another one. */
async function observeContainers(
  { dryRun = false, only, allowEmpty = false }: PassRequest,
  compose: Compose,
  apps: readonly string[],
): ReturnType<Compose['containers']> {
  const containers = await compose.containers()
  if (dryRun) return containers
  for (const app of apps) await compose.recordFolders(app, containers, allowEmpty && only.includes(app))
  return allowEmpty ? compose.containers() : containers
}

async function recordCrashes(state: StateStore, containers: readonly ObservedContainer[]): Promise<void> {
  for (const [app, before] of Object.entries(state.now.apps)) {
    const crashes = withNewCrashes(app, before.crashes, containers)
    if (!isDeepStrictEqual(crashes, before.crashes)) await state.saveApp(app, { ...before, crashes })
  }
}

function notify(
  { settings, dataDir, log }: PassRequest,
  { state, fetched: { unread, repositories } }: Pick<Planned, 'state' | 'fetched'>,
  before: KontaState,
  done: Pick<StepsResult, 'steps' | 'newlyFailed' | 'done'>,
): Promise<void> {
  const hooks = new Hooks(dataDir, settings.hooks, log)
  const read = repositories.map(({ name }) => name)
  return sendNotifications(
    { state, hooks, receivers: settings.notify ?? [], log },
    { before, done, unread, read },
  )
}

async function executePlan(
  request: PassRequest,
  planned: Planned,
): Promise<Pick<PassReport, 'steps' | 'failed'>> {
  const { settings, dataDir, signal, log, allowEmpty = false } = request
  const { state, fetched, compose, releases, containers, wanted, isUpdated } = planned
  const hooks = new Hooks(dataDir, settings.hooks, log)
  const before = state.now
  for (const one of fetched.repositories) await hooks.keep(one)
  await state.save({ hooks: hooksOf(fetched, before) })
  const run = async (hook: HookRun): Promise<void> => {
    for (const one of affectedRepositories(fetched, hook.apps)) await hooks.run(one, hook)
  }
  if (isUpdated) await run({ name: 'post_update', why: 'manual', apps: [] })
  const apps = new Map(fetched.apps.map(app => [app.name, app]))
  const unread = [...fetched.unread.keys()]
  const tools = { state, unread, compose, releases, apps, settings, containers, log, signal, allowEmpty }
  const changing = wanted.filter(changesContainers)
  const why = primaryReason(changing.map(step => reasonOfStep(step)))
  // Run the hook before any container changes, so that a failing hook leaves everything unchanged.
  if (changing.length > 0 && signal?.aborted !== true) {
    const pre = { name: 'pre', why, apps: changing.map(({ app }) => app) } as const
    await run(pre).catch((thrown: Error) => handleFailedPreHook(request, planned, { apps: pre.apps, thrown }))
  }
  const { steps, isWhole, failed, newlyFailed, done } = await runSteps(tools, wanted)
  const names = steps.filter(changesContainers).map(({ app }) => app)
  const now = new Date().toISOString()
  if (isWhole) await state.save({ troubles: repositoryProblemsOf(fetched, state.now) })
  if (isWhole && fetched.repositories.length > 0)
    await state.save({
      ...commitsOf(fetched, state.now),
      places: locationsToStore(state.now, settings, fetched),
      checkedAt: now,
    })
  await releases.switchCurrent(state.now)
  await state.save({ imageDigests: await imageDigestsOf(state.now) })
  if (names.length > 0) {
    await state.save({ last_deploy_time: now })
    await releases.collect(state.now, await allMounts())
    // After a failure, the next attempt may need the existing images.
    if (failed.length === 0) await state.save(await removeImages(state.now))
  }
  await notify(request, planned, before, { steps, newlyFailed, done })
  const blocked = steps
    .filter(step => step.do === 'block' || 'held' in step || 'crashLoop' in step)
    .map(({ app }) => app)
  if (isWhole) settle(request, fetched, state.now)
  return { steps, failed: [...new Set([...fetched.unread.keys(), ...failed, ...blocked])] }
}

interface Refused {
  /** The applications that the sync would have changed. */
  readonly apps: readonly string[]
  readonly thrown: Error
}

/**
 * Handles a failed `pre` hook. Records the reason in the state, and rejects the change for the groups that wait for
 * it.
 */
async function handleFailedPreHook(
  request: PassRequest,
  { state, fetched }: Planned,
  { apps, thrown }: Refused,
): Promise<never> {
  const concerned = affectedRepositories(fetched, apps)
  const reasons = concerned.map(({ name }) => [name, thrown.message] as const)
  const { troubles = {} } = state.now
  const added = updateRepositoryProblems(troubles, reasons, new Date().toISOString())
  await state.save({ troubles: { ...troubles, ...added } })
  const own = fetched.apps.filter(({ name }) => apps.includes(name))
  settle(
    request,
    fetched,
    state.now,
    new Map([...own, ...concerned].map(({ group }) => [group, thrown.message])),
  )
  throw thrown
}

function commitsOf({ repositories }: Fetched, { commits }: KontaState) {
  const found = Object.fromEntries(repositories.map(one => [one.name, one.commit]))
  return { last_commit: repositories[0]?.commit ?? '', commits: { ...commits, ...found } }
}

function hooksOf({ repositories, unread }: Fetched, { hooks = {} }: KontaState): Record<string, string> {
  const found = repositories.flatMap(({ name, hooks: tree }) => (tree === undefined ? [] : [[name, tree]]))
  return Object.fromEntries([...Object.entries(hooks).filter(([name]) => unread.has(name)), ...found])
}

function repositoryProblemsOf({ unread }: Fetched, { troubles = {} }: KontaState): RepositoryProblems {
  const reasons = [...unread].map(([name, { message }]) => [name, message] as const)
  return updateRepositoryProblems(troubles, reasons, new Date().toISOString())
}

/** Reports the outcome of their values to the groups. A sync of only some applications reports nothing. */
function settle(
  { settings, only, values, willRetry = false }: PassRequest,
  fetched: Fetched,
  state: KontaState,
  refusals: ReadonlyMap<string | undefined, string> = new Map(),
): void {
  if (only.length > 0) return
  const problems = problemsOf(settings, fetched, state, willRetry)
  for (const [group, reason] of refusals)
    if (group !== undefined) problems.set(group, { reason, mayPass: false })
  // The groups that an unreadable repository's applications need are unknown.
  const requested = new Set([...fetched.apps, ...fetched.repositories].map(({ group }) => group))
  const [unread] = fetched.unread.values()
  const unknownGroupProblem = unread && { reason: unread.message, mayPass: true }
  values?.settled(
    group => problems.get(group) ?? (requested.has(group) ? undefined : unknownGroupProblem),
    fetched.unread.size === 0,
  )
}

/** Returns the repositories whose hooks apply to these applications. A removed application affects all of them. */
function affectedRepositories(
  { repositories, apps }: Fetched,
  names: readonly string[],
): Fetched['repositories'] {
  const from = names.map(name => apps.find(app => app.name === name)?.repository)
  if (from.length === 0 || from.includes(undefined)) return repositories
  return repositories.filter(({ name }) => from.includes(name))
}
