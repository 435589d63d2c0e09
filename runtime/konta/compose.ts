import { mkdir, realpath, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { reasonOf, runCommand } from '../lib/ports/node/run-command.ts'
import { summaryOf } from './abandoned-data.ts'
import { PASS_MARK } from './leftovers.ts'
import { networkInUseProblem } from './networks.ts'
import { withReplacedFolder } from './replaced-folders.ts'
import {
  type ComposeModel,
  type ComposeService,
  contentDigests,
  modelText,
  servicesToRun,
  tmpfsTargetsOf,
  traitsOf,
  variablesOf,
} from './compose-model.ts'
import { withoutFiles } from './compose-call.ts'
import { saveFailureOutput } from './failure-output.ts'
import { appFailedError } from '../lib/git/commit-files.ts'
import { isWithin, overlaps } from './folder-files.ts'
import {
  listContainers,
  type Opened,
  openRelease,
  type OpenRequest,
  type Situation,
  storageOf,
} from './open-release.ts'
import {
  type Handover,
  handoversOf,
  leftoversOf,
  planStorage,
  programsOf,
  type StoragePlan,
} from './plan-storage.ts'
import { planTransfer, transferFiles } from './release-files.ts'
import { type RunCompose, startServices, type UpFailure } from './start-services.ts'
import {
  isSameSlot,
  type Mount,
  readStorage,
  settledStorage,
  withDeclined,
  withReplaced,
  writeStorage,
} from './storage-record.ts'
import {
  isOurService,
  type Owner,
  type ObservedContainer,
  foreignContainerProblem,
  REUSED,
  withExitCauses,
  withDefinitions,
  withRestarts,
} from './observed-containers.ts'
import {
  servicesWithChangedImage,
  type ObtainedImages,
  obtainImages,
  imageOf,
  namesIn,
  presentImages,
  PULL_SILENCE_MS,
  WORK_TIMEOUT_MS,
} from './images.ts'
import type { KontaSettings } from './settings.ts'
import {
  type RecoverOptions,
  recoverImages,
  removedImageProblem,
  withoutSubstitute,
  withRejectedTag,
} from './recorded-images.ts'
import type { Release, Traits } from './state.ts'
import { untilHealthy } from './until-healthy.ts'
import { refreshed, serverPathOf, vanishedData, vanishedMounts, withInode } from './vanished-folders.ts'

/** Limits the recorded mounts of an application that fails many times in a row. */
const PENDING_MAX = 1_000

/** A release to start, with its options. */
export interface UpRequest extends OpenRequest {
  /** The images that a restored release ran. It reuses them unless it now names other images. */
  readonly before?: Partial<Pick<Release, 'images' | 'names'>>
  /** Reuses the images even if the release now names others. */
  readonly isExact?: boolean
  readonly digests: RecoverOptions['digests']
  /** The images of all the application's releases. */
  readonly knownImages: readonly string[]
  /** The newer images that did not become healthy. */
  readonly rejected: readonly string[]
  /** Whether an earlier release exists. If so, this release fails as soon as Docker reports it unhealthy. */
  readonly canRollBack?: boolean
  readonly settings: Pick<
    KontaSettings,
    'healthTimeoutMs' | 'buildTimeoutMs' | 'jobTimeoutMs' | 'removeOrphans'
  >
  /** Called with the pulled or built images before any container uses them. */
  readonly onImages: (obtained: Pick<ObtainedImages, 'images' | 'names'>) => Promise<void>
}

/** The inputs of the override file that konta applies on top of an application's Compose file. */
type Override = Pick<Opened, 'app' | 'project'> & {
  /** Unknown until the images are present. */
  readonly storage?: StoragePlan
  readonly images: Release['images']
  readonly services: Readonly<Record<string, ComposeService>>
  /** Services that must have no containers. */
  readonly off: readonly string[]
  /** Digests of each service's configs and secrets. */
  readonly given: Readonly<Record<string, string>>
}

/** The images and traits of a healthy release, or the reason that it failed. */
export type UpResult =
  | (Required<Pick<Release, 'images' | 'names' | 'done'>> & Pick<Release, 'traits' | 'leftovers'>)
  | UpFailure

/** Another application that has something which a release needs. */
export type Obstacle = UpFailure & { readonly holder: string; readonly network?: string }

/** Drives Docker Compose through its CLI. It only touches containers that were created from our folders. */
export class Compose {
  readonly #owner: Owner

  constructor(instance: string, dataDir: string) {
    this.#owner = { instance, dataDir }
  }

  /** Returns the containers of all our services, including exited ones. */
  async containers(): Promise<readonly ObservedContainer[]> {
    const own = (await listContainers(this.#owner)).filter(isOurService)
    const dataDir = await realpath(this.#owner.dataDir).catch(() => this.#owner.dataDir)
    const checked = await Promise.all(own.map(one => withReplacedFolder(dataDir, one)))
    const vanished = new Map<string, readonly Mount[]>()
    for (const app of new Set(own.map(one => one.app)))
      vanished.set(app, await vanishedMounts(await this.#recordedMounts(app), checked))
    const marked = checked.map(one => {
      const lost = vanished.get(one.app)?.find(old => one.mounts.some(({ source }) => source === old.source))
      return lost === undefined ? one : { ...one, vanishedFolder: serverPathOf(lost) }
    })
    return withDefinitions(await withRestarts(await withExitCauses(marked)))
  }

  /** Records which folders have an application's data. `allowEmpty` accepts those that healthy containers mount. */
  async recordFolders(
    app: string,
    containers: readonly ObservedContainer[],
    allowEmpty: boolean,
  ): Promise<void> {
    const { dataDir } = this.#owner
    // The application's next deployment or repair reports an unreadable record.
    const record = await readStorage(dataDir, app).catch(() => undefined)
    if (record === undefined) return
    const isAccepted = ({ service }: Mount) =>
      allowEmpty && containers.some(one => one.app === app && one.service === service && one.isHealthy)
    const mounts = await Promise.all(
      record.mounts.map(one =>
        isAccepted(one) ? withInode(dataDir, one) : refreshed(dataDir, one, containers),
      ),
    )
    if (!isDeepStrictEqual(mounts, record.mounts)) await writeStorage(dataDir, app, { ...record, mounts })
  }

  async #recordedMounts(app: string): Promise<readonly Mount[]> {
    return (await readStorage(this.#owner.dataDir, app).catch(() => undefined))?.mounts ?? []
  }

  /** Records the storage of a release that an older konta started, and returns its traits. */
  async adopt(app: string, folder: string): Promise<Traits> {
    const alone = {
      deployed: [app],
      leaving: [],
      changing: [],
      preview: () => Promise.reject(new Error('a restore reads no other application')),
    }
    const request = { ...alone, app, folder, isRestore: true, warn: () => undefined }
    const { project, model, record } = await openRelease(this.#owner, request, false)
    const mounts = await Promise.all(record.mounts.map(one => refreshed(this.#owner.dataDir, one, [])))
    await writeStorage(this.#owner.dataDir, app, { ...record, mounts, services: programsOf(project, model) })
    return traitsOf(model)
  }

  /** Throws if `up` would refuse the release with the images that are present. It changes nothing. */
  async check(request: OpenRequest): Promise<{ model: ComposeModel; obstacle: Obstacle | undefined }> {
    const opened = await openRelease(this.#owner, request, true)
    const obstacle = obstacleOf(request, opened, await planStorage({ ...opened, images: {} }))
    if (obstacle?.cause === 'could-not-prepare') throw appFailedError(obstacle.problem)
    return { model: opened.model, obstacle }
  }

  /** Returns the data that a release may take from the services of other applications. It changes nothing. */
  async handovers(request: OpenRequest): Promise<readonly Handover[]> {
    return handoversOf({ ...(await openRelease(this.#owner, request, true)), images: {} })
  }

  /**
   * Deploys a release in three stages, one per `FailureCause`: prepare (read the Compose file, build and pull), start
   * the containers, and wait until all are healthy. It throws only in the first stage.
   */
  async up(request: UpRequest): Promise<UpResult> {
    const { app, folder, before = {}, isExact = false, canRollBack = false, settings } = request
    const opened = await openRelease(this.#owner, request, false)
    const { call, model, project } = opened
    const services = servicesToRun(model)
    const off = Object.entries(model.services ?? {}).flatMap(([name, { provider }]) =>
      services[name] === undefined && provider === undefined ? [name] : [],
    )
    const names = namesIn(project, services)
    const renamed = isExact ? [] : servicesWithChangedImage(before, names)
    const hasOtherImages = renamed.length > 0
    const recorded = Object.entries(before.images ?? {}).filter(([name]) => !renamed.includes(name))
    const values = await this.#valuesOf(app, variablesOf(model), call)
    const given = await contentDigests(model, { folder, values, salt: this.#owner.instance })
    const additions = { app, project, services, off, given }
    const composeWith = async (more: Pick<Override, 'images' | 'storage'>): Promise<RunCompose> => {
      const override = await this.#override({ ...additions, ...more })
      return (args, options) => call(['-f', override, ...args], options)
    }
    const prepared = await this.#images(request, additions, Object.fromEntries(recorded), composeWith)
    if ('problem' in prepared) return prepared
    const { kept } = prepared
    const storage = await planStorage({ ...opened, images: kept })
    const declined = request.allowEmpty === true ? storage.inherited.map(({ old }) => old.source) : []
    const record = withDeclined({ ...opened.record, moves: storage.moves }, declined)
    if (declined.length > 0) await writeStorage(this.#owner.dataDir, app, record)
    const obstacle = obstacleOf(request, opened, storage)
    if (obstacle !== undefined) return obstacle
    const compose = await composeWith({ images: kept, storage })
    const binds = storage.mounts.filter(({ kind, isWritable }) => kind === 'bind' && isWritable)
    const others = (record.pending ?? []).filter(old => binds.every(({ source }) => source !== old.source))
    await writeStorage(this.#owner.dataDir, app, {
      ...record,
      pending: [...others.slice(-PENDING_MAX), ...binds],
    })
    // From here on, running containers are affected.
    try {
      const found = await listContainers(this.#owner, project)
      const running = found.filter(one => canRollBack && isOurService(one) && one.status === 'running')
      const traits = traitsOf(
        model,
        running.map(({ service }) => service),
      )
      // Compose leaves the containers of a disabled profile in place.
      const isOff = (one: ObservedContainer) => settings.removeOrphans && services[one.service] === undefined
      await moveWrittenFiles(storage, found.filter(isOurService), request.warn)
      const unwanted = found.filter(one => isEndedHook(one) || (isOurService(one) && isOff(one)))
      await remove([...unwanted, ...storage.outdated])
      const waiting = {
        listContainers: () => listContainers(this.#owner, project),
        traits,
        timeoutMs: settings.healthTimeoutMs,
      }
      const failed = async (failure: UpFailure): Promise<UpFailure> => {
        if (request.isRollback !== true) await this.#saveOutput(request, project)
        return { ...failure, hasOtherImages }
      }
      const failure = await startServices(compose, waiting, request)
      if (failure !== undefined) return await failed(failure)
      // An untouched container may be unhealthy only because another one is briefly missing.
      const isStarted = (one: ObservedContainer) =>
        found.every(({ id, startedAt }) => id !== one.id || startedAt !== one.startedAt)
      const outcome = await untilHealthy(waiting, one => (canRollBack || hasOtherImages) && isStarted(one))
      if ('problem' in outcome) return await failed({ ...outcome, cause: 'unhealthy' })
      const started = (await listContainers(this.#owner, project)).filter(
        one => isOurService(one) && one.service in services,
      )
      await recordStorage(
        { ...opened, record },
        storage,
        started.flatMap(one => one.mounts),
        request.changing,
      )
      // An older konta stored only image IDs, so such an image may have had another name.
      const certain = Object.entries(names).flatMap(([service, name]) => {
        const known = kept[service] === undefined ? name : before.names?.[service]
        return known === undefined ? [] : [[service, known]]
      })
      const note = opened.isRestore ? {} : { leftovers: summaryOf(storage.leftovers) }
      return { ...outcome, ...note, names: Object.fromEntries(certain), traits: traitsOf(model) }
    } catch (thrown) {
      return { problem: (thrown as Error).message, cause: 'could-not-start', hasOtherImages }
    }
  }

  /** Never throws, so that a full disk does not change the cause of the failure. */
  async #saveOutput({ app, warn }: UpRequest, project: string): Promise<void> {
    try {
      const file = await saveFailureOutput(
        this.#owner.dataDir,
        app,
        await listContainers(this.#owner, project),
      )
      if (file !== undefined) warn(`the last output of its failed containers is in ${file}`)
    } catch (thrown) {
      warn(`cannot save the output of its failed containers: ${(thrown as Error).message}`)
    }
  }

  /**
   * Provides an image for each service, and returns the recorded ones that it reuses. A repair may fall back to a tag's
   * current image, unless that was rejected. A rollback may not, because it usually has to replace that image.
   */
  async #images(
    request: UpRequest,
    { project, services }: Pick<Override, 'project' | 'services'>,
    recorded: Release['images'],
    composeWith: (more: Pick<Override, 'images'>) => Promise<RunCompose>,
  ): Promise<{ readonly kept: Release['images'] } | UpFailure> {
    const { app, before, digests, knownImages, isPinned = false, isRollback = false, warn } = request
    const onPulled = (id: string) => request.onImages({ images: [id], names: {} })
    const removed = await recoverImages(recorded, { project, services, digests, onPulled })
    const images = await presentImages(recorded)
    const withoutImage = Object.fromEntries(Object.entries(services).filter(([name]) => !(name in images)))
    const failure = await prepareImages(request, project, withoutImage, await composeWith({ images }))
    if (removed.length === 0) return failure ?? { kept: images }
    if (isPinned || isRollback) {
      // The state has no record of a release that has just failed.
      const failed = isRollback ? await listContainers(this.#owner, project) : []
      const others = [...knownImages, ...failed.map(({ image }) => image)]
      const suspects = removed.filter(({ isBuilt }) => !isBuilt || failure === undefined)
      const lost = await withoutSubstitute(suspects, { project, services, names: before?.names, others })
      if (lost !== undefined)
        return { problem: removedImageProblem(app, lost, isPinned), cause: 'could-not-prepare' }
    }
    if (failure !== undefined) return failure
    const unfit = request.isRestore && (await withRejectedTag(removed, services, request.rejected))
    if (unfit) return { problem: removedImageProblem(app, unfit, isPinned), cause: 'could-not-prepare' }
    const kept = await presentImages(recorded)
    for (const { service, isBuilt, problem } of removed.filter(one => !(one.service in kept)))
      warn(
        `the recorded image of ${service} is gone (${problem}), so it gets ${isBuilt ? 'a new build' : 'the current image of its tag'}`,
      )
    return { kept }
  }

  /** Restarts unhealthy containers and unpauses paused ones. Compose does neither. */
  async restartUnhealthy(app: string, allowEmpty: boolean): Promise<void> {
    const own = (await listContainers(this.#owner)).filter(one => isOurService(one) && one.app === app)
    const before = allowEmpty ? [] : await this.#recordedMounts(app)
    // Docker would mount an empty folder. The repair names it.
    if (
      (
        await vanishedData(
          before,
          own.flatMap(one => one.mounts),
        )
      ).length > 0
    )
      return
    for (const [action, health] of [['unpause', 'paused'] as const, ['restart', 'unhealthy'] as const]) {
      const ids = own.filter(one => one.health === health).map(({ id }) => id)
      if (ids.length > 0) await runCommand('docker', [action, ...ids])
    }
  }

  /**
   * Stops and removes an application, except its named volumes. Does nothing if none of the project's containers are
   * ours.
   */
  async down(app: string): Promise<string | undefined> {
    const all = await listContainers(this.#owner)
    const record = await storageOf(this.#owner.dataDir, app, all)
    const { project = app } = record
    const found = all.filter(one => one.project === project)
    // The project now belongs to another application, such as this one under a new name.
    if (found.some(one => isOurService(one) && one.app !== app)) {
      await remove(found.filter(one => isOurService(one) && one.app === app))
      return undefined
    }
    const foreignProblem = foreignContainerProblem(app, found)
    if (foreignProblem !== undefined) return found.some(isOurService) ? foreignProblem : undefined
    await writeStorage(this.#owner.dataDir, app, record)
    await remove(found.filter(isEndedHook))
    const options = withoutFiles()
    const result = await runCommand(
      'docker',
      ['compose', '--project-name', project, 'down', '--remove-orphans'],
      { ...options, env: { ...options.env, [PASS_MARK]: this.#owner.instance } },
    )
    return result.code === 0 ? undefined : reasonOf(result)
  }

  /** Names the data of a removed application that no container mounts. */
  async leftovers(app: string): Promise<readonly string[]> {
    const { dataDir } = this.#owner
    const used = (await listContainers(this.#owner)).flatMap(one => one.mounts.map(({ source }) => source))
    const { mounts } = await readStorage(dataDir, app)
    return leftoversOf(
      dataDir,
      mounts.filter(({ source }) => !used.includes(source)),
    )
  }

  /** Resolves variables as Compose does, by having it interpolate a file that references them. */
  async #valuesOf(app: string, names: readonly string[], call: RunCompose): Promise<Record<string, string>> {
    if (names.length === 0) return {}
    const request = Object.fromEntries(names.map(name => [name, `\${${name}-}`]))
    const file = await this.#write(`${app}.variables`, JSON.stringify({ 'x-konta-variables': request }))
    const { code, stdout } = await call(['-f', file, 'config', '--format', 'json'])
    return (
      (code === 0 &&
        (JSON.parse(stdout) as { 'x-konta-variables'?: Record<string, string> })['x-konta-variables']) ||
      {}
    )
  }

  /** Writes a second Compose file with konta's additions to the application's file. */
  async #override({ app, project, services, off, given, images, storage }: Override): Promise<string> {
    const labels = { 'konta.managed': 'true', 'konta.instance': this.#owner.instance, 'konta.app': app }
    const { overrides = {}, reused = [] } = storage ?? {}
    // Compose would otherwise pull the images of these services too.
    const added: Record<string, object> = Object.fromEntries(
      off.map(name => [name, { pull_policy: 'never' }]),
    )
    for (const [name, service] of Object.entries(services)) {
      const volumes = overrides[name] ?? []
      const named = reused.flatMap(one => (one.service === name ? [one.source] : [])).join(' ')
      const image = images[name]
      const pulled = image === undefined ? {} : { pull_policy: 'never' }
      // Pinning the image ID recreates the container, so do it only if the tag now points to another image.
      const isMoved = image !== undefined && (await imageOf(service.image ?? `${project}-${name}`)) !== image
      added[name] = {
        labels: { ...labels, 'konta.given': given[name], [REUSED]: named || undefined },
        ...pulled,
        ...(isMoved ? { image } : {}),
        ...(volumes.length === 0 ? {} : { volumes }),
      }
    }
    const volumes = Object.fromEntries(reused.map(({ source }) => [source, { external: true }]))
    return this.#write(app, modelText({ services: added, volumes }))
  }

  async #write(name: string, text: string): Promise<string> {
    const overrides = join(this.#owner.dataDir, 'overrides')
    await mkdir(overrides, { recursive: true })
    const file = join(overrides, `${name}.json`)
    await writeFile(file, text)
    return file
  }
}

/** Builds and pulls images for as long as they make progress. */
async function prepareImages(
  { settings: { buildTimeoutMs }, onImages }: UpRequest,
  project: string,
  services: Override['services'],
  compose: RunCompose,
): Promise<UpFailure | undefined> {
  const timeoutMs = WORK_TIMEOUT_MS
  const obtained = await obtainImages({
    project,
    services,
    build: names => compose(['build', ...names], { timeoutMs, silenceMs: buildTimeoutMs }),
    pull: names =>
      compose(['pull', ...names], { timeoutMs, silenceMs: Math.min(buildTimeoutMs, PULL_SILENCE_MS) }),
  })
  if (Object.keys(obtained.names).length > 0) await onImages(obtained)
  if (obtained.failure === undefined) return undefined
  const reason = reasonOf(obtained.failure)
  const isLate = reason === `it made no progress for ${buildTimeoutMs / 1_000} s`
  return {
    problem: isLate ? `${reason} while pulling or building images: see deploy.build_timeout` : reason,
    cause: 'could-not-prepare',
  }
}

/** Records the mounts of a healthy release, and marks those that it replaced. */
async function recordStorage(
  { dataDir, app, project, model, record }: Opened,
  { replaced, inherited, mounts: planned }: StoragePlan,
  observed: readonly Mount[],
  changing: Situation['changing'],
): Promise<void> {
  // Compose passes a volume on to the image's `VOLUME`, even if a tmpfs hides it.
  const visible = observed.filter(one => !tmpfsTargetsOf(model.services?.[one.service]).includes(one.target))
  // The container of a pinned image has an ID in place of the image's name.
  const mounts = visible.map(mount => {
    const image = planned.find(({ service }) => service === mount.service)?.image ?? mount.image
    const standIn = record.mounts.find(({ source }) => source === mount.source)?.standIn
    const device = planned.find(({ source }) => source === mount.source)?.device
    const origin = planned.find(one => isSameSlot(one, mount))?.origin
    const known = { ...(device && { device }), ...(standIn && { standIn }), ...(origin && { origin }) }
    return withInode(dataDir, { ...mount, image, ...known })
  })
  const settled = settledStorage(withReplaced(record, replaced), await Promise.all(mounts))
  await writeStorage(dataDir, app, { ...settled, services: programsOf(project, model) })
  for (const owner of new Set(inherited.flatMap(one => one.owner?.app ?? []))) {
    // Another application may be the one that needs the data.
    if (changing.some(name => name !== app && name !== owner)) continue
    const taken = inherited.flatMap(one => (one.owner?.app === owner ? [one.old] : []))
    await writeStorage(dataDir, owner, withReplaced(await readStorage(dataDir, owner), taken))
  }
}

/** Returns what another application must release first. After `could-not-start`, the sync tries again. */
function obstacleOf(
  { leaving }: Situation,
  { project, rival, networkUser }: Opened,
  { contested }: StoragePlan,
): Obstacle | undefined {
  if (rival !== undefined) {
    if (!leaving.includes(rival))
      return { problem: projectTakenProblem(project, rival), cause: 'could-not-prepare', holder: rival }
    const problem = `it takes over project ${project} after konta has removed the application ${rival}`
    return { problem, cause: 'could-not-start', holder: rival, isWaiting: true }
  }
  if (networkUser !== undefined) {
    const { app: holder, network } = networkUser
    return { problem: networkInUseProblem(networkUser), cause: 'could-not-start', holder, network }
  }
  if (contested === undefined) return undefined
  const { holder, mount } = contested
  const problem = `${stillWritesProblem(holder, mount)}, then run konta retry`
  return { problem, cause: 'could-not-start', holder }
}

export function stillWritesProblem(app: string, { service, source }: Mount): string {
  return `${service} of ${app} still writes to ${source}: complete its removal from ${app}`
}

export function projectTakenProblem(project: string, owner: string): string {
  return `project ${project} belongs to the application ${owner}: set another name in the Compose file`
}

/** Stops the containers that use written files, and moves those files to the release that is about to start. */
async function moveWrittenFiles(
  { transfers }: StoragePlan,
  containers: readonly ObservedContainer[],
  warn: Situation['warn'],
): Promise<void> {
  for (const { from, to } of transfers) {
    // A program may write its first file when it stops.
    const writers = new Set<string>()
    for (const { id, mounts } of containers)
      for (const { source } of mounts.filter(one => one.kind === 'bind' && one.isWritable)) {
        const path = await realpath(source).catch(() => source)
        if (isWithin(from.root, path) && overlaps(path, from.path)) writers.add(id)
      }
    const result =
      writers.size === 0
        ? undefined
        : await runCommand('docker', ['stop', ...writers], { timeoutMs: WORK_TIMEOUT_MS })
    if (result !== undefined && result.code !== 0) throw new KonorError('KONOR_APPS_ENGINE', reasonOf(result))
    const transfer = await planTransfer(from, to)
    for (const path of await transferFiles(transfer))
      warn(`the application's current files replace an earlier version, which is now in ${path}`)
    for (const name of [...transfer.replaced, ...transfer.conflicts])
      warn(`a file from Git replaces one that the application wrote, which stays in ${join(from.path, name)}`)
  }
}

/** Compose retains the container of a failed hook, and loses track of it once the hook is removed from the file. */
function isEndedHook({ kind, status }: ObservedContainer): boolean {
  return kind === 'hook' && status !== 'running'
}

async function remove(containers: readonly ObservedContainer[]): Promise<void> {
  if (containers.length === 0) return
  const ids = containers.map(({ id }) => id)
  await runCommand('docker', ['stop', ...ids])
  const result = await runCommand('docker', ['rm', '--force', ...ids])
  if (result.code !== 0) throw new KonorError('KONOR_APPS_ENGINE', reasonOf(result))
}
