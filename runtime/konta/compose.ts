import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import {
  type CommandOptions,
  type CommandResult,
  reasonOf,
  runCommand,
} from '../lib/ports/node/run-command.ts'
import { PASS_MARK } from './leftovers.ts'
import {
  type ComposeModel,
  type ComposeService,
  contentDigests,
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
import { persistentMounts } from './persistent-mounts.ts'
import {
  isOurService,
  projectContainers,
  type ObservedContainer,
  foreignContainerProblem,
  withExitCauses,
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
import { untilHealthy, type HealthWaitOptions, waitForStall } from './until-healthy.ts'

/** Matches the output of `docker compose up` when a dependency or a hook has failed. */
const UNHEALTHY_OUTPUT =
  /^dependency failed to start|^service ".*" didn't complete successfully|retained for inspection\)/m

const NO_COMPOSE =
  '`docker compose version` fails for the user that runs konta: install the Compose plugin for all users'

/** A release to start, with its options. */
export interface UpRequest {
  readonly app: string
  readonly folder: string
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
type Override = Pick<UpRequest, 'app' | 'folder'> & {
  readonly images: Release['images']
  readonly services: Readonly<Record<string, ComposeService>>
  /** Services that must have no containers. */
  readonly off: readonly string[]
  /** Digests of each service's configs and secrets. */
  readonly given: Readonly<Record<string, string>>
}

/** Runs Compose with a release's files. */
type RunCompose = (args: readonly string[], options?: CommandOptions) => Promise<CommandResult>

/** The images and traits of a healthy release, or the reason that it failed. */
export type UpResult =
  | (Required<Pick<Release, 'images' | 'names' | 'done'>> & Pick<Release, 'traits'>)
  | UpFailure

/**
 * The stage at which a release failed.
 *
 * - `could-not-prepare`: its files, Compose file or images were unavailable, or its project is not ours. No running
 *   container was touched.
 * - `could-not-start`: containers were touched, and Docker failed for a possibly transient reason, such as a port in
 *   use.
 * - `unhealthy`: it started and did not become healthy. The release itself is at fault.
 */
type FailureCause = 'could-not-prepare' | 'could-not-start' | 'unhealthy'

export interface UpFailure {
  readonly problem: string
  readonly cause: FailureCause
  /** Whether it ran with images other than the release's recorded ones. */
  readonly hasOtherImages?: boolean
}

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
    return withExitCauses((await this.#listContainers()).filter(isOurService))
  }

  /**
   * Derives the traits of a release that an older konta started. Returns undefined if its Compose file is unreadable.
   */
  async traits(app: string, folder: string): Promise<Traits | undefined> {
    const read = await this.#read(app, folder)
    return 'problem' in read ? undefined : traitsOf(servicesToRun(read.model))
  }

  /**
   * Deploys a release in three stages, one per `FailureCause`: prepare (read the Compose file, build and pull), start
   * the containers, and wait until all are healthy.
   */
  async up(request: UpRequest): Promise<UpResult> {
    const { app, folder, before = {}, isExact = false, canRollBack = false, settings } = request
    const foreignProblem = foreignContainerProblem(await this.#listContainers(app))
    if (foreignProblem !== undefined) return { problem: foreignProblem, cause: 'could-not-prepare' }
    const read = await this.#read(app, folder)
    if ('problem' in read) return read
    const { call, model } = read
    const services = servicesToRun(model)
    const off = Object.entries(model.services ?? {}).flatMap(([name, { provider }]) =>
      services[name] === undefined && provider === undefined ? [name] : [],
    )
    const names = namesIn(app, services)
    const renamed = isExact ? [] : servicesWithChangedImage(before, names)
    const hasOtherImages = renamed.length > 0
    const kept = await imagesToKeep(before.images ?? {}, renamed)
    const values = await this.#valuesOf(app, variablesOf(model), call)
    const given = await contentDigests(model, { folder, values, salt: this.#instance })
    const override = await this.#override({ app, folder, services, off, given, images: kept })
    const compose: RunCompose = (args, options) => call(['-f', override, ...args], options)
    const withoutImage = Object.entries(services).filter(([name]) => kept[name] === undefined)
    const imageFailure = await prepareImages(request, Object.fromEntries(withoutImage), compose)
    if (imageFailure !== undefined) return imageFailure
    // From here on, running containers are affected.
    try {
      const found = await this.#listContainers(app)
      const running = found.filter(one => canRollBack && isOurService(one) && one.status === 'running')
      const traits = traitsOf(
        services,
        running.map(({ service }) => service),
      )
      // Compose leaves the containers of a disabled profile in place.
      const isOff = (one: ObservedContainer) => settings.removeOrphans && services[one.service] === undefined
      await remove(found.filter(one => isEndedHook(one) || (isOurService(one) && isOff(one))))
      const waiting = {
        listContainers: () => this.#listContainers(app),
        traits,
        timeoutMs: settings.healthTimeoutMs,
      }
      const failure = await start(compose, waiting, settings)
      if (failure !== undefined) return { ...failure, hasOtherImages }
      // An untouched container may be unhealthy only because another one is briefly missing.
      const isStarted = (one: ObservedContainer) =>
        found.every(({ id, startedAt }) => id !== one.id || startedAt !== one.startedAt)
      const outcome = await untilHealthy(waiting, one => (canRollBack || hasOtherImages) && isStarted(one))
      if ('problem' in outcome) return { ...outcome, cause: 'unhealthy', hasOtherImages }
      // An older konta stored only image IDs, so such an image may have had another name.
      const certain = Object.entries(names).flatMap(([service, name]) => {
        const known = kept[service] === undefined ? name : before.names?.[service]
        return known === undefined ? [] : [[service, known]]
      })
      return { ...outcome, names: Object.fromEntries(certain), traits: traitsOf(services) }
    } catch (thrown) {
      return { problem: (thrown as Error).message, cause: 'could-not-start', hasOtherImages }
    }
  }

  /** Restarts unhealthy containers and unpauses paused ones. Compose does neither. */
  async restartUnhealthy(app: string): Promise<void> {
    const own = (await this.#listContainers(app)).filter(isOurService)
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
    const found = await this.#listContainers(app)
    const foreignProblem = foreignContainerProblem(found)
    if (foreignProblem !== undefined) return found.some(isOurService) ? foreignProblem : undefined
    await remove(found.filter(isEndedHook))
    const options = withoutFiles()
    const result = await runCommand(
      'docker',
      ['compose', '--project-name', app, 'down', '--remove-orphans'],
      { ...options, env: { ...options.env, [PASS_MARK]: this.#instance } },
    )
    return result.code === 0 ? undefined : reasonOf(result)
  }

  #listContainers(app?: string): Promise<readonly ObservedContainer[]> {
    return projectContainers({ instance: this.#instance, dataDir: this.#dataDir }, app)
  }

  /** Returns the resolved Compose model, and a function that runs Compose with only the variables that it may see. */
  async #read(app: string, folder: string): Promise<{ call: RunCompose; model: ComposeModel } | UpFailure> {
    const base = await composeCallOf(app, folder)
    if (base === undefined) return { problem: 'it has no Compose file', cause: 'could-not-prepare' }
    const callWith =
      (names: readonly string[]): RunCompose =>
      (args, options) =>
        runCommand('docker', [...base.args, ...args], {
          ...options,
          cwd: base.options.cwd,
          inherits: dockerVariablesOr(names),
          env: { ...base.options.env, [PASS_MARK]: this.#instance },
        })
    const configWith = (names: readonly string[]) => callWith(names)(['config', '--format', 'json'])
    let needed: readonly string[] | undefined = []
    let config = await configWith(needed)
    if (config.code !== 0) {
      needed = await neededByDocker()
      // Without the plugin, Docker reports an unknown flag, which looks like an error in the file.
      if (needed === undefined) return { problem: NO_COMPOSE, cause: 'could-not-prepare' }
      if (needed.length > 0) config = await configWith(needed)
    }
    if (config.code !== 0)
      return {
        problem: envErrorIn(config.stderr) ?? `invalid Compose file: ${reasonOf(config)}`,
        cause: 'could-not-prepare',
      }
    const model = parseModel(config.stdout)
    // Compose itself reveals which variables it interpolates, because any of them changes the printed model.
    const [own, { stdout }] = [needed, config]
    const unused = await largestAcceptedSubset(
      otherVariables().filter(name => !variablesOf(model).includes(name)),
      async names => (await configWith([...own, ...names])).stdout === stdout,
    )
    return { call: callWith([...own, ...unused]), model }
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
  async #override({ app, folder, services, off, given, images }: Override): Promise<string> {
    const labels = { 'konta.managed': 'true', 'konta.instance': this.#instance, 'konta.app': app }
    const data = this.#dataDir
    const folders = { data, release: folder, shared: join(data, 'shared', app) }
    // Compose would otherwise pull the images of these services too.
    const added: Record<string, object> = Object.fromEntries(
      off.map(name => [name, { pull_policy: 'never' }]),
    )
    for (const [name, service] of Object.entries(services)) {
      const volumes = await persistentMounts(service.volumes ?? [], folders)
      const image = images[name]
      const pulled = image === undefined ? {} : { pull_policy: 'never' }
      // Pinning the image ID recreates the container, so do it only if the tag now points to another image.
      const isMoved = image !== undefined && (await imageOf(service.image ?? `${app}-${name}`)) !== image
      added[name] = {
        labels: given[name] === undefined ? labels : { ...labels, 'konta.given': given[name] },
        ...pulled,
        ...(isMoved ? { image } : {}),
        ...(volumes.length === 0 ? {} : { volumes }),
      }
    }
    return this.#write(app, modelText({ services: added }))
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
  { app, settings: { buildTimeoutMs }, onImages }: UpRequest,
  services: Override['services'],
  compose: RunCompose,
): Promise<UpFailure | undefined> {
  const timeoutMs = WORK_TIMEOUT_MS
  const obtained = await obtainImages({
    app,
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

/** Runs `docker compose up`, then recreates the services that it leaves without a network. */
async function start(
  compose: RunCompose,
  waiting: HealthWaitOptions,
  settings: UpRequest['settings'],
): Promise<UpFailure | undefined> {
  const { buildTimeoutMs, jobTimeoutMs = buildTimeoutMs, removeOrphans } = settings
  const up = async (...args: readonly string[]): Promise<UpFailure | undefined> => {
    const ended = new AbortController()
    const stalled = waitForStall(waiting, jobTimeoutMs, ended.signal)
    const result = await compose(['up', '--detach', '--quiet-pull', '--no-build', ...args], {
      timeoutMs: WORK_TIMEOUT_MS,
      stalled,
    })
    ended.abort()
    if (result.code === 0) return undefined
    const problem = reasonOf(result)
    const isUnhealthy = UNHEALTHY_OUTPUT.test(result.stderr) || problem.endsWith('deploy.job_timeout')
    return { problem, cause: isUnhealthy ? 'unhealthy' : 'could-not-start' }
  }
  const failure = await up(...(removeOrphans ? ['--remove-orphans'] : []))
  if (failure !== undefined) return failure
  const cutOff = (await waiting.listContainers()).filter(
    one => isOurService(one) && one.isCutOff && one.service in waiting.traits,
  )
  return cutOff.length === 0
    ? undefined
    : up('--force-recreate', '--no-deps', ...cutOff.map(one => one.service))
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
