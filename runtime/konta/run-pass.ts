import { realpath } from 'node:fs/promises'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { withAsked } from './steer-app.ts'
import { keepInstance, readState, StateKeeper, withClaim } from './state-file.ts'
import { Compose } from './compose.ts'
import { noteImages } from './do-step.ts'
import { doSteps, isMoving, type StepsDone } from './do-steps.ts'
import { endLeftovers } from './leftovers.ts'
import { type GroupValues, lookAtRepositories, type Looked, movedFrom, placesOf, problemsOf } from './look.ts'
import { type HookRun, Hooks } from './hooks.ts'
import { newerImages, removeImages } from './images.ts'
import { chiefReason, tellNews, whyOf } from './news.ts'
import { planPass, type Step } from './plan-pass.ts'
import { Releases } from './releases.ts'
import { allMounts, type SeenContainer } from './seen-containers.ts'
import type { KontaSettings, Say } from './settings.ts'
import { type KontaState, type Release, type Troubles, troublesWith } from './state.ts'

export interface PassRequest {
  readonly settings: KontaSettings
  /** Of this program. */
  readonly version: string
  readonly dataDir: string
  /** Only these applications; empty: all. */
  readonly only: readonly string[]
  readonly dryRun?: boolean
  readonly prune?: boolean
  /** How long to wait for another pass to end; left out: not at all. */
  readonly patienceMs?: number
  /** There is a next pass: what could not be brought up waits for its time. */
  readonly isPatient?: boolean
  /** Groups of Konorkestra, for applications that run with their values. */
  readonly values?: GroupValues
  /** Ends the pass before its next step; what is left is for the next pass. */
  readonly signal?: AbortSignal
  readonly say: Say
  /** Told of each change in the state. */
  onChanged?(): void
}

export interface PassReport {
  /** Of the first repository that could be read. */
  readonly commit: string
  readonly steps: readonly Step[]
  /** Applications, and repositories that could not be read. */
  readonly failed: readonly string[]
  /** Why no repository could be read; what runs was kept well all the same. */
  readonly notRead?: KonorError
}

/** One look at the repositories and all that follows from it. A second one changes nothing. */
export async function runPass(request: PassRequest): Promise<PassReport> {
  // Containers have files from there: docker names them by their real path.
  const work = async () => pass({ ...request, dataDir: await realpath(request.dataDir) })
  try {
    return await withClaim(request.dataDir, work, request.patienceMs)
  } catch (thrown) {
    const problem = { reason: (thrown as Error).message, mayPass: request.isPatient === true }
    if (request.only.length === 0 && request.dryRun !== true) request.values?.settled(() => problem, false)
    throw thrown
  }
}

async function pass(request: PassRequest): Promise<PassReport> {
  const { settings, version, dataDir, only, dryRun = false, prune = false, values, say } = request
  const asked = await withAsked(dataDir, await readState(dataDir))
  const state = new StateKeeper(dataDir, asked.state, () => request.onChanged?.())
  const { version: versionBefore, checkedAt } = state.now
  // The name of this instance is on its containers: it is written before there are any.
  if (!dryRun) {
    await keepInstance(dataDir, state.now.instance)
    await state.save({ version })
    await asked.forget()
    await endLeftovers(state.now.instance)
  }
  const looked = await lookAtRepositories(settings, dataDir, { values, known: Object.keys(state.now.apps) })
  const unread = [...looked.unread.keys()]
  if (!dryRun) await state.save({ troubles: { ...state.now.troubles, ...troublesOf(looked, state.now) } })
  const [notRead] = looked.repositories.length > 0 ? [] : looked.unread.values()
  if (notRead !== undefined && Object.keys(state.now.apps).length === 0) {
    if (dryRun) throw notRead
    settle(request, looked, state.now)
    await tell(request, { state, looked }, state.now, { steps: [], news: [], done: [] })
    throw notRead
  }
  if (notRead === undefined)
    for (const [name, { message }] of looked.unread) say(`${name}: ${message}`, 'error')
  const compose = new Compose(state.now.instance, dataDir)
  const releases = new Releases(dataDir, settings.ageKeyFile)
  const renewed = await releases.renewed(state.now)
  const observed = {
    // Before the containers are looked at: a pull may take long.
    newer: dryRun ? {} : await followTags(request, { state, looked, compose, releases }, renewed),
    wanted: looked.apps,
    read: looked.repositories.map(({ name }) => name),
    unread,
    moved: movedFrom(state.now, settings),
    containers: await compose.containers(),
    renewed,
  }
  const nowMs = request.isPatient === true ? { nowMs: Date.now() } : {}
  const planned = planPass(state.now, observed, { heal: settings.heal, prune, ...nowMs })
  const unknown = only.find(name => planned.every(({ app }) => app !== name))
  if (unknown !== undefined) throw new KonorError('KONOR_APPS_UNKNOWN', `application ${unknown} not found`)
  const wanted = planned.filter(({ app }) => only.length === 0 || only.includes(app))
  const commit = looked.repositories[0]?.commit ?? ''
  const report = { commit, ...(notRead === undefined ? {} : { notRead }) }
  if (dryRun) return { ...report, steps: wanted, failed: [] }
  for (const step of planned) {
    const left = state.of(step.app)
    if (step.do !== 'deploy' || wanted.includes(step) || left.state !== 'healthy') continue
    await state.note(step.app, {
      ...left,
      state: 'drifted',
      reason: `${step.reason}; waiting for the next run`,
    })
  }
  const { containers } = observed
  const isUpdated = checkedAt !== null && versionBefore !== version
  return {
    ...report,
    ...(await carryOut(request, { state, looked, compose, releases, containers, wanted, isUpdated })),
  }
}

interface Planned {
  readonly state: StateKeeper
  readonly looked: Looked
  readonly compose: Compose
  readonly releases: Releases
  readonly containers: readonly SeenContainer[]
  readonly wanted: readonly Step[]
  /** Whether konta itself is another version than the one of the last pass. */
  readonly isUpdated: boolean
}

/** Newer images of the applications that are as the repository says, and that nobody holds. */
async function followTags(
  { settings, only, say }: PassRequest,
  { state, looked, compose, releases }: Pick<Planned, 'state' | 'looked' | 'compose' | 'releases'>,
  renewed: readonly string[],
) {
  const following = new Map<string, Release>()
  for (const { name: app, content, source, files, problem } of looked.apps) {
    const before = state.of(app)
    const { good, pin, pausedAt, envProblem } = before
    if (good?.content !== content || pin !== null || pausedAt || envProblem || problem !== undefined) continue
    if (renewed.includes(app) || (only.length > 0 && !only.includes(app))) continue
    const read = async () => compose.traits(app, await releases.folderOf({ source, app, content, files }))
    // What is wrong with a release is told when it has to be brought up.
    const traits = good.traits ?? (await read().catch(() => undefined))
    if (traits === undefined) continue
    if (good.traits === undefined) await state.note(app, { ...before, good: { ...good, traits } })
    following.set(app, { ...good, traits })
  }
  return newerImages(following, {
    followTags: settings.followTags === true,
    say,
    onImages: (app, brought) => noteImages(state, app, brought),
  })
}

function tell(
  { settings, dataDir, say }: PassRequest,
  { state, looked: { unread, repositories } }: Pick<Planned, 'state' | 'looked'>,
  before: KontaState,
  done: Pick<StepsDone, 'steps' | 'news' | 'done'>,
): Promise<void> {
  const hooks = new Hooks(dataDir, settings.hooks, say)
  const read = repositories.map(({ name }) => name)
  return tellNews({ state, hooks, receivers: settings.notify ?? [], say }, { before, done, unread, read })
}

async function carryOut(
  request: PassRequest,
  planned: Planned,
): Promise<Pick<PassReport, 'steps' | 'failed'>> {
  const { settings, dataDir, signal, say } = request
  const { state, looked, compose, releases, containers, wanted, isUpdated } = planned
  const hooks = new Hooks(dataDir, settings.hooks, say)
  const before = state.now
  for (const one of looked.repositories) await hooks.keep(one)
  await state.save({ hooks: hooksOf(looked, before) })
  const run = async (hook: HookRun): Promise<void> => {
    for (const one of concernedBy(looked, hook.apps)) await hooks.run(one, hook)
  }
  if (isUpdated) await run({ name: 'post_update', why: 'manual', apps: [] })
  const apps = new Map(looked.apps.map(app => [app.name, app]))
  const tools = { state, compose, releases, apps, settings, containers, say, signal }
  const moving = wanted.filter(isMoving)
  const why = chiefReason(moving.map(step => whyOf(step)))
  // Before any container changes: a hook that says no leaves everything as it is.
  if (moving.length > 0 && signal?.aborted !== true) {
    const pre = { name: 'pre', why, apps: moving.map(({ app }) => app) } as const
    await run(pre).catch((thrown: Error) => refused(request, planned, { apps: pre.apps, thrown }))
  }
  const { steps, isWhole, failed, news, done } = await doSteps(tools, wanted)
  const names = steps.filter(isMoving).map(({ app }) => app)
  const now = new Date().toISOString()
  if (isWhole) await state.save({ troubles: troublesOf(looked, state.now) })
  if (isWhole && looked.repositories.length > 0)
    await state.save({
      ...commitsOf(looked, state.now),
      places: placesOf(state.now, settings, looked),
      checkedAt: now,
    })
  await releases.switchCurrent(state.now)
  if (names.length > 0) {
    await state.save({ last_deploy_time: now })
    await releases.collect(state.now, await allMounts())
    // A try that failed may be followed by one that needs what was here.
    if (failed.length === 0) await state.save(await removeImages(state.now))
  }
  await tell(request, planned, before, { steps, news, done })
  const blocked = steps.filter(step => step.do === 'block' || 'held' in step).map(({ app }) => app)
  if (isWhole) settle(request, looked, state.now)
  return { steps, failed: [...new Set([...looked.unread.keys(), ...failed, ...blocked])] }
}

interface Refused {
  /** What the pass would have changed. */
  readonly apps: readonly string[]
  readonly thrown: Error
}

/** A hook said no: the state says why nothing changes, and so do groups that wait for one of these changes. */
async function refused(
  request: PassRequest,
  { state, looked }: Planned,
  { apps, thrown }: Refused,
): Promise<never> {
  const concerned = concernedBy(looked, apps)
  const reasons = concerned.map(({ name }) => [name, thrown.message] as const)
  const { troubles = {} } = state.now
  const added = troublesWith(troubles, reasons, new Date().toISOString())
  await state.save({ troubles: { ...troubles, ...added } })
  const own = looked.apps.filter(({ name }) => apps.includes(name))
  settle(
    request,
    looked,
    state.now,
    new Map([...own, ...concerned].map(({ group }) => [group, thrown.message])),
  )
  throw thrown
}

function commitsOf({ repositories }: Looked, { commits }: KontaState) {
  const found = Object.fromEntries(repositories.map(one => [one.name, one.commit]))
  return { last_commit: repositories[0]?.commit ?? '', commits: { ...commits, ...found } }
}

function hooksOf({ repositories, unread }: Looked, { hooks = {} }: KontaState): Record<string, string> {
  const found = repositories.flatMap(({ name, hooks: tree }) => (tree === undefined ? [] : [[name, tree]]))
  return Object.fromEntries([...Object.entries(hooks).filter(([name]) => unread.has(name)), ...found])
}

function troublesOf({ unread }: Looked, { troubles = {} }: KontaState): Troubles {
  const reasons = [...unread].map(([name, { message }]) => [name, message] as const)
  return troublesWith(troubles, reasons, new Date().toISOString())
}

/** Tells groups what came of their values. A pass for some applications says nothing of the others. */
function settle(
  { settings, only, values, isPatient = false }: PassRequest,
  looked: Looked,
  state: KontaState,
  refusals: ReadonlyMap<string | undefined, string> = new Map(),
): void {
  if (only.length > 0) return
  const problems = problemsOf(settings, looked, state, isPatient)
  for (const [group, reason] of refusals)
    if (group !== undefined) problems.set(group, { reason, mayPass: false })
  // What applications of a repository that could not be read want of groups is not known.
  const asked = new Set([...looked.apps, ...looked.repositories].map(({ group }) => group))
  const [unread] = looked.unread.values()
  const unasked = unread && { reason: unread.message, mayPass: true }
  values?.settled(
    group => problems.get(group) ?? (asked.has(group) ? undefined : unasked),
    looked.unread.size === 0,
  )
}

/** Repositories whose hooks have to do with these applications; one that is gone concerns all of them. */
function concernedBy({ repositories, apps }: Looked, names: readonly string[]): Looked['repositories'] {
  const from = names.map(name => apps.find(app => app.name === name)?.repository)
  if (from.length === 0 || from.includes(undefined)) return repositories
  return repositories.filter(({ name }) => from.includes(name))
}
