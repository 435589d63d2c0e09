import { isDeepStrictEqual } from 'node:util'
import { type Attachments, missingAttachment, outdatedNetwork, outdatedVolume } from './attachments.ts'
import { crashLoopOf, type Restarts } from './crash-loops.ts'
import type { AppState, KontaState, Reason, Release } from './state.ts'

/** An application as its repository declares it. */
export interface WantedApp {
  readonly name: string
  readonly content: string
  readonly commit: string
  /** The name of its repository. Omitted if there is only one. */
  readonly repository?: string
  /** Why it cannot run as written. */
  readonly problem?: string
}

/** One of our containers, running or not. */
export interface Container {
  readonly app: string
  readonly service: string
  /** Whether it is running and not unhealthy, or has completed successfully. */
  readonly isHealthy: boolean
  /** It exited successfully, but a user stopped it or its settings require it to keep running. */
  readonly isStopped?: boolean
  /** It exited successfully, and Docker no longer knows whether a user stopped it. */
  readonly isEndUnknown?: boolean
  readonly health: string
  readonly image: string
  readonly attached?: Attachments
  /** A mount's source that is now another folder than the one that the container has. */
  readonly replacedFolder?: string
  /** A mount's source that no longer has the data that konta saw in it. */
  readonly vanishedFolder?: string
  readonly restarts?: Restarts
}

export type Step = {
  readonly app: string
  readonly reason: string
  /** A crash loop that the step does not end. Docker already restarts the container, so konta only reports it. */
  readonly crashLoop?: string
} & (
  | {
      readonly do: 'deploy'
      readonly release: Omit<Release, 'images'> & Partial<Pick<Release, 'images'>>
      readonly why: Reason
      /** The key under which a failure is recorded. Defaults to the content ID. */
      readonly attempt?: string
      /** The repair that the current release needs if this one is refused. */
      readonly repair?: Step
    }
  | {
      readonly do: 'heal'
      readonly release: Omit<Release, 'images'>
      readonly why: Reason
      /** Reuses the release's images, regardless of the server's .env. */
      readonly isExact?: boolean
      /** Why a newer release does not run. The application is then not healthy even after this one is restored. */
      readonly held?: string
      /** The release that ran last, if it needs a repair. It is repaired if this one is refused. */
      readonly running?: Release
    }
  | {
      readonly do: 'remove'
      /** New applications that must run first, because one of them may be this application under a new name. */
      readonly after?: readonly string[]
    }
  | { readonly do: 'keep' | 'leave' | 'tell' | 'block' }
)

export interface Observed {
  readonly wanted: readonly WantedApp[]
  /** Repositories that were read. Only applications missing from these count as removed. */
  readonly read: readonly string[]
  /** Repositories that could not be read. Their applications stay and are still repaired. */
  readonly unread?: readonly string[]
  /** Repositories whose location in the settings has changed since their applications were read. */
  readonly moved?: readonly string[]
  readonly containers: readonly Container[]
  /** Applications whose server-side .env has changed since it was last used. */
  readonly renewed?: readonly string[]
  /** By application, the services whose tag now points to another image, with its ID. */
  readonly newer?: Readonly<Record<string, Release['images']>>
  /** By application, why it must keep its current release for the sake of another one. */
  readonly held?: ReadonlyMap<string, string>
}

export interface PassOptions {
  readonly heal: boolean
  /** Removes applications even if most of them disappeared at once. */
  readonly prune: boolean
  /** The current time, for the backoff after transient failures. Omit it to retry immediately. */
  readonly nowMs?: number
}

/**
 * Plans a sync, as a pure function of the repository, the containers and the stored state. It is idempotent: after the
 * steps have run, it plans nothing.
 */
export function planPass(state: KontaState, observed: Observed, options: PassOptions): readonly Step[] {
  const { wanted, read, unread = [], moved = [], held } = observed
  const others = Object.entries(state.apps).filter(([name]) => wanted.every(one => one.name !== name))
  const from = (names: readonly string[]) =>
    others.filter(([, { repository = '' }]) => names.includes(repository))
  const gone = from(read).filter(([, { pin, pausedAt }]) => pin === null && !pausedAt)
  const known = Object.values(state.apps).filter(({ repository = '' }) => read.includes(repository)).length
  const guard = options.prune ? '' : whyNotRemove(known, gone.length, wanted.length)
  const own = wanted.map(app => {
    const before = state.apps[app.name]
    const problem = held?.get(app.name)
    const step = stepFor(problem === undefined ? app : { ...app, problem }, before, observed, options)
    if (step.do !== 'deploy') return step
    const repair = stepForCurrent({ app: app.name, before, held: '' }, observed, options)
    return repair.do === 'heal' ? { ...step, repair } : step
  })
  const stepForOther = ([app, before]: (typeof others)[number]): Step => {
    const { pin, good, repository = '' } = before
    if (pin !== null || unread.includes(repository))
      return stepForCurrent({ app, before, held: previousFailureReason(before) }, observed, options)
    const isMoved = moved.includes(repository) && !options.prune
    const reason = read.includes(repository)
      ? isMoved
        ? MOVED
        : guard
      : options.prune
        ? ''
        : NOT_IN_SETTINGS
    if (reason !== '') return { do: 'block', app, reason }
    const after = options.prune || good === null ? [] : neverHealthyApps(repository, wanted, state)
    const waiting = after.find(name => own.every(step => step.app !== name || step.do !== 'deploy'))
    const hold = waiting === undefined ? held?.get(app) : keptUntilReason(waiting)
    if (hold !== undefined) return stepForCurrent({ app, before, held: hold }, observed, options)
    return { do: 'remove', app, after, reason: 'it was removed from the repository (its volumes are kept)' }
  }
  const steps = [...own, ...others.map(stepForOther)]
  return steps.map(step => pausedStep(step.app, state.apps[step.app]) ?? step)
}

/** A commit that failed to run stays failed while its repository is unreadable. */
function previousFailureReason({ pin, state, reason, envProblem }: AppState): string {
  return pin === null && !envProblem && (state === 'failed' || state === 'blocked') ? reason : ''
}

function pausedStep(app: string, before: AppState | undefined): Step | undefined {
  return before?.pausedAt ? { do: 'leave', app, reason: `paused since ${before.pausedAt}` } : undefined
}

const NOT_IN_SETTINGS = 'its repository is no longer in the settings: run konta run --prune to remove it'
const MOVED =
  'it is not at the repository location in the current settings: check url, branch and path, or run konta run --prune to remove it'

/** Returns why an application stays although its repository no longer has it. */
export function keptUntilReason(name: string): string {
  return `it was removed from the repository, but is kept until the new application ${name} runs: run konta run --prune to remove it now`
}

/** Returns the applications that have never been healthy on this server. */
function neverHealthyApps(
  repository: string,
  wanted: readonly WantedApp[],
  { apps }: KontaState,
): readonly string[] {
  return wanted
    .filter(one => (one.repository ?? '') === repository && !apps[one.name]?.good)
    .map(({ name }) => name)
}

/** Guards against mass removal, which is what an empty or mistyped folder looks like. A single rename passes. */
function whyNotRemove(known: number, gone: number, wanted: number): string {
  const removesMajority = gone > 1 && gone * 2 > known
  if (gone === 0 || !(removesMajority || wanted === 0)) return ''
  return `${gone} of ${known} applications were removed from the repository at once: run konta run --prune to confirm`
}

function stepFor(
  { name: app, content, commit, problem }: WantedApp,
  before: AppState | undefined,
  observed: Observed,
  options: PassOptions,
): Step {
  const good = before?.good ?? null
  const isNew = (before?.pin ?? null) === null && good?.content !== content
  if (!isNew) {
    const newer = problem === undefined ? imageStep(app, before, observed, options) : problem
    return typeof newer === 'string' ? stepForCurrent({ app, before, held: newer }, observed, options) : newer
  }
  const wait = backoffUntil(before, content, options)
  const hasFailed = before?.failed === content
  if (problem === undefined && wait === undefined && !hasFailed)
    return {
      do: 'deploy',
      app,
      release: { content, commit, ...previousImages(before) },
      why: before?.isRetried === true ? 'manual' : 'commit',
      reason: good === null ? 'it is new' : 'it changed',
    }
  const held =
    problem ??
    (hasFailed
      ? 'this release did not become healthy: run konta retry to try again'
      : `retrying this release at ${wait}`)
  return stepForCurrent({ app, before, held }, observed, options)
}

/** Returns the IDs of the newer images that did not become healthy with the running release. */
export function rejectedImages({ good, failed, rejected = [] }: AppState): readonly string[] {
  return good !== null && failed?.startsWith(`${good.content} `) === true
    ? failed.split(' ').slice(1)
    : rejected
}

/** While a tag points to a rejected image, a commit with the same tag gets the running image. */
function previousImages(before: AppState | undefined): Partial<Pick<Release, 'images' | 'names'>> {
  if (!before?.good || rejectedImages(before).length === 0) return {}
  const { images, traits = {} } = before.good
  const tags = Object.entries(traits).flatMap(([service, { tag }]) =>
    tag ? [[service, tag.name] as const] : [],
  )
  const names = Object.fromEntries(tags)
  return { names, images: Object.fromEntries(Object.entries(images).filter(([service]) => service in names)) }
}

/**
 * Returns a step that deploys newer images like a commit. Otherwise returns why not, or an empty string if there are
 * none.
 */
function imageStep(
  app: string,
  before: AppState | undefined,
  { newer = {} }: Observed,
  options: PassOptions,
): Step | string {
  const images = newer[app]
  if (images === undefined || !before?.good) return ''
  const { good, isRetried } = before
  const attempt = [good.content, ...Object.values(images)].join(' ')
  if (rejectedImages(before).join(' ') === Object.values(images).join(' '))
    return 'a newer image did not become healthy: run konta retry to try again'
  const wait = backoffUntil(before, attempt, options)
  if (wait !== undefined) return `retrying a newer image at ${wait}`
  return {
    do: 'deploy',
    app,
    release: { ...good, images: { ...good.images, ...images } },
    attempt,
    why: isRetried === true ? 'manual' : 'image',
    reason: `a newer image is available for ${Object.keys(images).join(', ')}`,
  }
}

interface HeldApp {
  readonly app: string
  readonly before: AppState | undefined
  /** Why a newer release does not run. Empty if there is none. */
  readonly held: string
}

/** Plans the step for the release that runs or should run. */
function stepForCurrent(
  { app, before, held }: HeldApp,
  { containers, renewed = [] }: Observed,
  options: PassOptions,
): Step {
  const release = before?.pin ?? before?.good ?? null
  if (release === null) return { do: 'block', app, reason: held }
  const isStarted = before?.applied === release.content
  const renewal = renewed.includes(app)
    ? 'its .env or another of its files on this server changed'
    : undefined
  const drift = isStarted
    ? (driftOf(app, release, containers) ?? renewal)
    : `${release.commit.slice(0, 12)} is not running yet`
  const hold = held || (before?.envProblem ?? '')
  const crashLoop =
    isStarted && renewal === undefined ? crashLoopOf(app, before.crashes, containers) : undefined
  const loop = crashLoop === undefined ? {} : { crashLoop }
  if (drift === undefined) {
    if (hold !== '') return { do: 'block', app, reason: hold }
    const reason = reportedDriftOf(app, release, containers) ?? crashLoop ?? ''
    return { do: reason === '' ? 'keep' : 'tell', app, reason, ...loop }
  }
  if (isStarted && !options.heal) return { do: 'tell', app, reason: drift, ...loop }
  const wait = backoffUntil(before, release.content, options)
  const running = isStarted || !before ? undefined : releaseToRepair(app, before, containers, options)
  if (wait !== undefined && running === undefined)
    return { do: 'block', app, reason: `${drift}; retrying at ${wait}` }
  const isDrift = isStarted || (before?.pin === null && before.applied === null)
  const why = before?.isRetried === true ? 'manual' : isDrift ? 'drift' : 'rollback'
  // If konta was interrupted, the images of a new .env may not have been tried yet.
  // A retry tries them too, unless it continues a rollback.
  const isRollingBack = before?.pin !== null && before?.state !== 'failed'
  const isExact = isStarted ? renewal === undefined : why === 'rollback' || isRollingBack
  const still = isExact ? hold : held
  const more = { ...(still === '' ? {} : { held: still }), ...(running && { running }) }
  return { do: 'heal', app, release, why, isExact, reason: drift, ...more, ...loop }
}

/** Returns the release that a rollback has yet to replace, if its repair is due. */
function releaseToRepair(
  app: string,
  before: AppState,
  containers: readonly Container[],
  options: PassOptions,
): Release | undefined {
  const { good, pin, history, applied } = before
  const releases = [good, ...history.map(({ release }) => release)]
  const hasContainers = ({ images }: Release) =>
    containers.every(one => one.app !== app || (images[one.service] ?? one.image) === one.image)
  // A rollback that changes only images has cleared `applied`, so the containers identify the release.
  const running =
    applied === null
      ? releases.find(
          one =>
            one &&
            one.content === pin?.content &&
            !isDeepStrictEqual(one.images, pin.images) &&
            hasContainers(one),
        )
      : releases.find(one => one?.content === applied)
  if (!running || !options.heal || backoffUntil(before, running.content, options) !== undefined)
    return undefined
  return driftOf(app, running, containers) === undefined ? undefined : running
}

/** Returns the time of this content's next attempt, if it is in backoff. */
function backoffUntil(
  before: AppState | undefined,
  content: string,
  { nowMs = Infinity }: PassOptions,
): string | undefined {
  const again = [before?.again, before?.healing].find(one => one?.content === content)
  return again && nowMs < Date.parse(again.at) ? again.at : undefined
}

/** Returns how the containers differ from when the release was healthy. */
export function driftOf(
  app: string,
  { images, done = [], traits = {} }: Release,
  containers: readonly Container[],
): string | undefined {
  const services = Object.keys(images)
  const own = containers.filter(one => one.app === app && services.includes(one.service))
  const missing = services.find(service => own.every(one => one.service !== service))
  if (missing !== undefined) return `${missing} is missing`
  const unhealthy = own.find(({ isHealthy }) => !isHealthy)
  if (unhealthy !== undefined) return `${unhealthy.service} is ${unhealthy.health}`
  for (const [name, { count }] of Object.entries(traits)) {
    const { length } = own.filter(({ service }) => service === name)
    if (length < count) return `${name} has ${length} of ${count} containers`
  }
  for (const { service, health, isStopped, isEndUnknown, attached } of own) {
    const detached = missingAttachment(traits[service]?.attached, attached)
    if (detached !== undefined && health !== 'exited with 0') return `${service} ${detached}`
    const role = traits[service]?.role
    // An older konta treated every service that exited with 0 as completed.
    if (done.includes(service) && role !== 'lasting') continue
    if (isStopped === true) return `${service} was stopped`
    if (health === 'exited with 0' && (role === 'lasting' || (role === undefined && isEndUnknown === true)))
      return `${service} exited but should keep running (set restart: "no" for a one-off job)`
  }
  return undefined
}

/** Returns drift that konta only reports. A repair would delete a volume or a network, or start on a partial copy. */
export function reportedDriftOf(
  app: string,
  { traits = {} }: Release,
  containers: readonly Container[],
): string | undefined {
  for (const { service, attached, replacedFolder, vanishedFolder } of containers.filter(
    one => one.app === app,
  )) {
    if (vanishedFolder !== undefined)
      return `${vanishedFolder} is missing or is a new folder without the data of ${service}: mount its disk or restore the folder, or run \`konta run ${app} --allow-empty\` to continue without it`
    if (replacedFolder !== undefined)
      return `${replacedFolder} was replaced, and ${service} still has the earlier folder: restart its container`
    const wanted = traits[service]?.attached
    const outdated = outdatedVolume(wanted, attached) ?? outdatedNetwork(wanted, attached)
    if (outdated !== undefined) return outdated
  }
  return undefined
}
