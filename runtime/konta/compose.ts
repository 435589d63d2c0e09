import { existsSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { reasonOf, runCommand } from '../lib/ports/node/run-command.ts'
import { PASS_MARK } from './leftovers.ts'
import {
  type ComposeModel,
  type ComposeService,
  contentDigests,
  contentFilesOf,
  modelText,
  parseModel,
  servicesToRun,
  traitsOf,
  variablesOf,
} from './compose-model.ts'
import { envErrorIn } from './env-file.ts'
import {
  composeCallOf,
  largestAcceptedSubset,
  otherVariables,
  dockerVariablesOr,
  withoutFiles,
} from './compose-call.ts'
import { appFailedError } from '../lib/git/commit-files.ts'
import { isWithin } from './folder-files.ts'
import { planStorage, type StoragePlan, type StorageRequest } from './plan-storage.ts'
import { planTransfer, transferFiles } from './release-files.ts'
import { missingFileProblem } from './server-files.ts'
import { type RunCompose, startServices, type UpFailure } from './start-services.ts'
import { readStorage, settledStorage, type StorageRecord, writeStorage } from './storage-record.ts'
import { projectHasVolumes } from './volumes.ts'
import {
  isOurService,
  projectContainers,
  type ObservedContainer,
  foreignContainerProblem,
  REUSED,
  withExitCauses,
  withVolumeDrivers,
} from './observed-containers.ts'
import {
  servicesWithChangedImage,
  type ObtainedImages,
  obtainImages,
  imageOf,
  imagesToKeep,
  namesIn,
  PULL_SILENCE_MS,
  WORK_TIMEOUT_MS,
} from './images.ts'
import type { KontaSettings } from './settings.ts'
import type { Release, Traits } from './state.ts'
import { untilHealthy } from './until-healthy.ts'

const MISSING_ENV_FILE = /env file (\/.*?) not found/

/** Limits the recorded mounts of an application that fails many times in a row. */
const PENDING_MAX = 1_000

const NO_COMPOSE =
  '`docker compose version` fails for the user that runs konta: install the Compose plugin for all users'

/** What a sync knows beyond the release. */
export interface Situation {
  /** The applications that have had a healthy release. */
  readonly deployed: readonly string[]
  /** Those of them that their repository no longer has. */
  readonly leaving: readonly string[]
  /** Starts services on empty storage even if their data exists elsewhere. */
  readonly allowEmpty?: boolean
  readonly warn: (text: string) => void
}

interface CheckRequest extends Situation {
  readonly app: string
  readonly folder: string
  /** Whether the release has run before. */
  readonly isRestore?: boolean
}

/** A release whose Compose file is valid, with what exists of its project. */
interface Opened extends Omit<StorageRequest, 'images'> {
  readonly call: RunCompose
  /** Another application that runs in the same project. */
  readonly rival: string | undefined
}

/** A release to start, with its options. */
export interface UpRequest extends CheckRequest {
  /** The images that a restored release ran. It reuses them unless it now names other images. */
  readonly before?: Partial<Pick<Release, 'images' | 'names'>>
  /** Reuses the images even if the release now names others. */
  readonly isExact?: boolean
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
  | (Required<Pick<Release, 'images' | 'names' | 'done'>> & Pick<Release, 'traits'>)
  | UpFailure

/** Drives Docker Compose through its CLI. It only touches containers that were created from our folders. */
export class Compose {
  readonly #instance: string
  readonly #dataDir: string

  constructor(instance: string, dataDir: string) {
    this.#instance = instance
    this.#dataDir = dataDir
  }

  /** Returns the containers of all our services, including exited ones. */
  async containers(): Promise<readonly ObservedContainer[]> {
    return withVolumeDrivers(await withExitCauses((await this.#listContainers()).filter(isOurService)))
  }

  /** Records the storage of a release that an older konta started, and returns its traits. */
  async adopt(app: string, folder: string): Promise<Traits> {
    const request = { app, folder, deployed: [app], leaving: [], warn: () => undefined }
    return traitsOf((await this.#open(request, false)).model)
  }

  /** Throws if `up` would refuse the release with the images that are present. It changes nothing. */
  async check(request: CheckRequest): Promise<ComposeModel> {
    const opened = await this.#open(request, true)
    const { project, rival, model } = opened
    await planStorage({ ...opened, images: {} })
    if (rival !== undefined && !request.leaving.includes(rival))
      throw appFailedError(projectTakenProblem(project, rival))
    return model
  }

  /**
   * Deploys a release in three stages, one per `FailureCause`: prepare (read the Compose file, build and pull), start
   * the containers, and wait until all are healthy. It throws only in the first stage.
   */
  async up(request: UpRequest): Promise<UpResult> {
    const { app, folder, before = {}, isExact = false, canRollBack = false, settings } = request
    const opened = await this.#open(request, false)
    const { call, model, project, record, rival } = opened
    const services = servicesToRun(model)
    const off = Object.entries(model.services ?? {}).flatMap(([name, { provider }]) =>
      services[name] === undefined && provider === undefined ? [name] : [],
    )
    const names = namesIn(project, services)
    const renamed = isExact ? [] : servicesWithChangedImage(before, names)
    const hasOtherImages = renamed.length > 0
    const kept = await imagesToKeep(before.images ?? {}, renamed)
    const values = await this.#valuesOf(app, variablesOf(model), call)
    const given = await contentDigests(model, { folder, values, salt: this.#instance })
    const additions = { app, project, services, off, given, images: kept }
    const override = await this.#override(additions)
    const compose: RunCompose = (args, options) => call(['-f', override, ...args], options)
    const withoutImage = Object.entries(services).filter(([name]) => kept[name] === undefined)
    const imageFailure = await prepareImages(request, project, Object.fromEntries(withoutImage), compose)
    if (imageFailure !== undefined) return imageFailure
    const storage = await planStorage({ ...opened, images: kept })
    if (rival !== undefined) {
      // `could-not-start` makes the sync remove the other application and try again.
      const cause = request.leaving.includes(rival) ? 'could-not-start' : 'could-not-prepare'
      return { problem: projectTakenProblem(project, rival), cause }
    }
    await this.#override({ ...additions, storage })
    const binds = storage.mounts.filter(({ kind, isWritable }) => kind === 'bind' && isWritable)
    const others = (record.pending ?? []).filter(old => binds.every(({ source }) => source !== old.source))
    await writeStorage(this.#dataDir, app, { ...record, pending: [...others.slice(-PENDING_MAX), ...binds] })
    // From here on, running containers are affected.
    try {
      const found = await this.#listContainers(project)
      const running = found.filter(one => canRollBack && isOurService(one) && one.status === 'running')
      const traits = traitsOf(
        model,
        running.map(({ service }) => service),
      )
      // Compose leaves the containers of a disabled profile in place.
      const isOff = (one: ObservedContainer) => settings.removeOrphans && services[one.service] === undefined
      await moveWrittenFiles(storage, found.filter(isOurService), request.warn)
      await remove(found.filter(one => isEndedHook(one) || (isOurService(one) && isOff(one))))
      const waiting = {
        listContainers: () => this.#listContainers(project),
        traits,
        timeoutMs: settings.healthTimeoutMs,
      }
      const failure = await startServices(compose, waiting, request)
      if (failure !== undefined) return { ...failure, hasOtherImages }
      // An untouched container may be unhealthy only because another one is briefly missing.
      const isStarted = (one: ObservedContainer) =>
        found.every(({ id, startedAt }) => id !== one.id || startedAt !== one.startedAt)
      const outcome = await untilHealthy(waiting, one => (canRollBack || hasOtherImages) && isStarted(one))
      if ('problem' in outcome) return { ...outcome, cause: 'unhealthy', hasOtherImages }
      const started = (await this.#listContainers(project)).filter(
        one => isOurService(one) && one.service in services,
      )
      await writeStorage(
        this.#dataDir,
        app,
        settledStorage(
          record,
          started.flatMap(one => one.mounts),
        ),
      )
      // An older konta stored only image IDs, so such an image may have had another name.
      const certain = Object.entries(names).flatMap(([service, name]) => {
        const known = kept[service] === undefined ? name : before.names?.[service]
        return known === undefined ? [] : [[service, known]]
      })
      return { ...outcome, names: Object.fromEntries(certain), traits: traitsOf(model) }
    } catch (thrown) {
      return { problem: (thrown as Error).message, cause: 'could-not-start', hasOtherImages }
    }
  }

  /** Restarts unhealthy containers and unpauses paused ones. Compose does neither. */
  async restartUnhealthy(app: string): Promise<void> {
    const own = (await this.#listContainers()).filter(one => isOurService(one) && one.app === app)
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
    const all = await this.#listContainers()
    const record = await this.#storageOf(app, all)
    const { project = app } = record
    const found = all.filter(one => one.project === project)
    // The project now belongs to another application, such as this one under a new name.
    if (found.some(one => isOurService(one) && one.app !== app)) {
      await remove(found.filter(one => isOurService(one) && one.app === app))
      return undefined
    }
    const foreignProblem = foreignContainerProblem(app, found)
    if (foreignProblem !== undefined) return found.some(isOurService) ? foreignProblem : undefined
    await writeStorage(this.#dataDir, app, record)
    await remove(found.filter(isEndedHook))
    const options = withoutFiles()
    const result = await runCommand(
      'docker',
      ['compose', '--project-name', project, 'down', '--remove-orphans'],
      { ...options, env: { ...options.env, [PASS_MARK]: this.#instance } },
    )
    return result.code === 0 ? undefined : reasonOf(result)
  }

  async #listContainers(project?: string): Promise<readonly ObservedContainer[]> {
    const all = await projectContainers({ instance: this.#instance, dataDir: this.#dataDir }, project)
    // A container that a user started has no label with its application.
    const withApp = async (one: ObservedContainer) => {
      const [, app] = /.*\/(?:releases|current)\/([^/]+)/.exec(one.folder ?? '') ?? []
      if (one.maker !== 'hand' || app === undefined) return one
      return (await readStorage(this.#dataDir, app)).project === one.project ? { ...one, app } : one
    }
    return Promise.all(all.map(withApp))
  }

  /** Returns an application's record. Its containers supply what was never recorded. */
  async #storageOf(app: string, all: readonly ObservedContainer[]): Promise<StorageRecord> {
    const record = await readStorage(this.#dataDir, app)
    const own = all.filter(one => isOurService(one) && one.app === app)
    const mounts = record.mounts.length > 0 ? record.mounts : own.flatMap(one => one.mounts)
    return { ...record, mounts, ...(own[0] && { project: own[0].project }) }
  }

  /** Reads a release, chooses its project and records where its data is. Throws if the release cannot start. */
  async #open(request: CheckRequest, isDryRun: boolean): Promise<Opened> {
    const { app, folder, deployed, leaving, warn, isRestore = false, allowEmpty = false } = request
    const dataDir = this.#dataDir
    const all = await this.#listContainers()
    const containers = all.filter(one => isOurService(one) && one.app === app)
    const stored = await this.#storageOf(app, all)
    const isNew = !deployed.includes(app)
    const names = isNew ? [...new Set([...(stored.predecessors ?? []), ...leaving])] : []
    const predecessors = await Promise.all(names.map(name => this.#storageOf(name, all)))
    const { call, model, project } = await this.#read(app, folder, async declared => {
      const used = stored.project ?? app
      if (declared === used) return used
      // The volumes' names contain the project, so an application keeps it.
      const isFree = isNew && containers.length === 0
      if (isFree && (!(await projectHasVolumes(app)) || (await projectHasVolumes(declared)))) return declared
      const kept = isFree ? app : used
      if (!isRestore)
        warn(`it keeps the project ${kept} and its volumes, although its files name ${declared}`)
      return kept
    })
    const found = all.filter(one => one.project === project)
    // A stack that ran before konta shows where its data is only until the user removes its containers.
    const adopted = found.filter(one => one.kind === 'service' && one.maker === 'unknown')
    const mounts = isNew && adopted.length > 0 ? adopted.flatMap(one => one.mounts) : stored.mounts
    const record = { ...stored, project, mounts, predecessors: names }
    if (!isDryRun) await writeStorage(dataDir, app, record)
    const problem = foreignContainerProblem(app, found)
    if (problem !== undefined) throw appFailedError(problem)
    for (const file of contentFilesOf(model).filter(path => isWithin(folder, path)))
      if (!existsSync(file)) throw this.#missingFile(app, folder, file)
    const rival = found.find(one => isOurService(one) && one.app !== app && deployed.includes(one.app))?.app
    const options = { isRestore, allowEmpty, isDryRun }
    return { ...options, dataDir, app, folder, project, call, model, containers, record, predecessors, rival }
  }

  #missingFile(app: string, folder: string, file: string): KonorError {
    return appFailedError(missingFileProblem(folder, join(this.#dataDir, 'shared', app), file))
  }

  /** Returns the resolved Compose model, and a function that runs Compose with only the variables that it may see. */
  async #read(
    app: string,
    folder: string,
    chooseProject: (declared: string) => Promise<string>,
  ): Promise<Pick<Opened, 'call' | 'model' | 'project'>> {
    const base = await composeCallOf(folder)
    if (base === undefined) throw appFailedError('it has no Compose file')
    let project = app
    const callWith =
      (names: readonly string[], naming = ['--project-name', project]): RunCompose =>
      (args, options) =>
        runCommand('docker', [...base.args, ...naming, ...args], {
          ...options,
          cwd: base.options.cwd,
          inherits: dockerVariablesOr(names),
          env: { ...base.options.env, [PASS_MARK]: this.#instance },
        })
    const configWith = (names: readonly string[], naming?: string[]) =>
      callWith(names, naming)(['config', '--format', 'json'])
    let needed: readonly string[] | undefined = []
    let config = await configWith(needed)
    if (config.code !== 0) {
      needed = await neededByDocker()
      // Without the plugin, Docker reports an unknown flag, which looks like an error in the file.
      if (needed === undefined) throw appFailedError(NO_COMPOSE)
      if (needed.length > 0) config = await configWith(needed)
    }
    const unnamed = await configWith(needed, [])
    const { name: declared = app } = unnamed.code === 0 ? parseModel(unnamed.stdout) : {}
    project = await chooseProject(declared === base.defaultName ? app : declared)
    if (project !== app) config = await configWith(needed)
    if (config.code !== 0) {
      const [, missing] = MISSING_ENV_FILE.exec(config.stderr) ?? []
      if (missing !== undefined) throw this.#missingFile(app, folder, missing)
      throw appFailedError(envErrorIn(config.stderr) ?? `invalid Compose file: ${reasonOf(config)}`)
    }
    const model = parseModel(config.stdout)
    // Compose itself reveals which variables it interpolates, because any of them changes the printed model.
    const [own, { stdout }] = [needed, config]
    const unused = await largestAcceptedSubset(
      otherVariables().filter(name => !variablesOf(model).includes(name)),
      async names => (await configWith([...own, ...names])).stdout === stdout,
    )
    return { call: callWith([...own, ...unused]), model, project }
  }

  /** Resolves variables as Compose does, by having it interpolate a file that references them. */
  async #valuesOf(app: string, names: readonly string[], call: RunCompose): Promise<Record<string, string>> {
    if (names.length === 0) return {}
    const request = Object.fromEntries(names.map(name => [name, `\${${name}-}`]))
    const file = await this.#write(`${app}.variables`, JSON.stringify({ 'x-konta': request }))
    const { code, stdout } = await call(['-f', file, 'config', '--format', 'json'])
    return (code === 0 && (JSON.parse(stdout) as { 'x-konta'?: Record<string, string> })['x-konta']) || {}
  }

  /** Writes a second Compose file with konta's additions to the application's file. */
  async #override({ app, project, services, off, given, images, storage }: Override): Promise<string> {
    const labels = { 'konta.managed': 'true', 'konta.instance': this.#instance, 'konta.app': app }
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
    const overrides = join(this.#dataDir, 'overrides')
    await mkdir(overrides, { recursive: true })
    const file = join(overrides, `${name}.json`)
    await writeFile(file, text)
    return file
  }
}

/** Returns the variables that a `docker` wrapper needs to start Compose, or undefined if Compose never starts. */
async function neededByDocker(): Promise<readonly string[] | undefined> {
  const all = otherVariables()
  const startsWithout = async (names: readonly string[]): Promise<boolean> => {
    const inherits = dockerVariablesOr(all.filter(name => !names.includes(name)))
    return (await runCommand('docker', ['compose', 'version'], { ...withoutFiles(), inherits })).code === 0
  }
  if (!(await startsWithout([]))) return undefined
  const spare = await largestAcceptedSubset(all, startsWithout)
  return all.filter(name => !spare.includes(name))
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
    const writers = containers.filter(({ mounts }) =>
      mounts.some(
        ({ source, isWritable }) =>
          isWritable &&
          isWithin(from.root, source) &&
          (isWithin(source, from.path) || isWithin(from.path, source)),
      ),
    )
    const result =
      writers.length === 0
        ? undefined
        : await runCommand('docker', ['stop', ...writers.map(({ id }) => id)], { timeoutMs: WORK_TIMEOUT_MS })
    if (result !== undefined && result.code !== 0) throw new KonorError('KONOR_APPS_ENGINE', reasonOf(result))
    const transfer = await planTransfer(from, to)
    await transferFiles(transfer)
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
