import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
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
  givenDigests,
  modelText,
  parseModel,
  servicesToRun,
  traitsOf,
  variablesOf,
} from './compose-model.ts'
import { envErrorIn } from './env-file.ts'
import { composeCallOf, mostOf, otherVariables, reachingDockerOr, withoutFiles } from './compose-call.ts'
import { ownMounts } from './own-folders.ts'
import {
  isOurService,
  projectContainers,
  type SeenContainer,
  strangerIn,
  withEnds,
} from './seen-containers.ts'
import {
  askingForOthers,
  type Brought,
  bringImages,
  imageOf,
  imagesToKeep,
  namesIn,
  PULL_SILENCE_MS,
  WORK_TIMEOUT_MS,
} from './images.ts'
import type { KontaSettings } from './settings.ts'
import type { Release, Traits } from './state.ts'
import { untilWell, type Waiting, whenStalled } from './until-well.ts'

/** How `docker compose up` says that a service for which others wait, or a hook, has failed. */
const UNHEALTHY_OUTPUT =
  /^dependency failed to start|^service ".*" didn't complete successfully|retained for inspection\)/m

const NO_COMPOSE =
  '`docker compose version` fails for the user that runs konta: install the Compose plugin for all users'

/** A release to bring up, and how. */
export interface Up {
  readonly app: string
  readonly folder: string
  /** What a release ran that is brought back: it gets the same images, unless it asks for others by now. */
  readonly before?: Partial<Pick<Release, 'images' | 'names'>>
  /** It gets the same images even then. */
  readonly isExact?: boolean
  /** Another release can run in its place: it is given up as soon as Docker calls it unhealthy. */
  readonly hasWayBack?: boolean
  readonly settings: Pick<
    KontaSettings,
    'healthTimeoutMs' | 'buildTimeoutMs' | 'jobTimeoutMs' | 'removeOrphans'
  >
  /** Told of images that were pulled or built, before anything runs with them. */
  readonly onImages: (brought: Pick<Brought, 'images' | 'names'>) => Promise<void>
}

/** What goes into the compose file that konta lays over that of an application. */
type Override = Pick<Up, 'app' | 'folder'> & {
  readonly images: Release['images']
  readonly services: Readonly<Record<string, ComposeService>>
  /** Services that shall have no containers. */
  readonly off: readonly string[]
  /** Digests of the configs and secrets of services. */
  readonly given: Readonly<Record<string, string>>
}

/** Calls Compose with the files of a release. */
type RunCompose = (args: readonly string[], options?: CommandOptions) => Promise<CommandResult>

/** What a release runs with now that it is healthy, or why it is not. */
export type UpResult =
  | (Required<Pick<Release, 'images' | 'names' | 'done'>> & Pick<Release, 'traits'>)
  | UpFailure

/**
 * How far a release came that failed.
 *
 * - `could-not-prepare`: its files, its compose file or its images could not be had, or its project is not ours.
 *   Nothing that runs was touched.
 * - `could-not-start`: containers were touched, and Docker failed for a reason that may pass, such as a taken port.
 * - `unhealthy`: it came up and did not become healthy. The release itself is to blame.
 */
type FailureCause = 'could-not-prepare' | 'could-not-start' | 'unhealthy'

export interface UpFailure {
  readonly problem: string
  readonly cause: FailureCause
  /** It ran with other images than the release had. */
  readonly hasOtherImages?: boolean
}

/** Docker Compose, called as people call it. Only containers that were made from our folders are ever touched. */
export class Compose {
  readonly #instance: string
  readonly #dataDir: string

  constructor(instance: string, dataDir: string) {
    this.#instance = instance
    this.#dataDir = dataDir
  }

  /** The containers of all services of ours, the ended ones included. */
  async containers(): Promise<readonly SeenContainer[]> {
    return withEnds((await this.#seen()).filter(isOurService))
  }

  /** Of a release that an older konta brought up; undefined where its compose file cannot be read. */
  async traits(app: string, folder: string): Promise<Traits | undefined> {
    const read = await this.#read(app, folder)
    return 'problem' in read ? undefined : traitsOf(servicesToRun(read.model))
  }

  /**
   * Brings an application to a release in three parts, one for each `FailureCause`: prepares (reads the compose file,
   * builds and pulls), starts the containers, and waits until all of them are healthy.
   */
  async up(asked: Up): Promise<UpResult> {
    const { app, folder, before = {}, isExact = false, hasWayBack = false, settings } = asked
    const stranger = strangerIn(await this.#seen(app))
    if (stranger !== undefined) return { problem: stranger, cause: 'could-not-prepare' }
    const read = await this.#read(app, folder)
    if ('problem' in read) return read
    const { call, model } = read
    const services = servicesToRun(model)
    const off = Object.entries(model.services ?? {}).flatMap(([name, { provider }]) =>
      services[name] === undefined && provider === undefined ? [name] : [],
    )
    const names = namesIn(app, services)
    const renamed = isExact ? [] : askingForOthers(before, names)
    const hasOtherImages = renamed.length > 0
    const kept = await imagesToKeep(before.images ?? {}, renamed)
    const values = await this.#valuesOf(app, variablesOf(model), call)
    const given = await givenDigests(model, { folder, values, salt: this.#instance })
    const override = await this.#override({ app, folder, services, off, given, images: kept })
    const compose: RunCompose = (args, options) => call(['-f', override, ...args], options)
    const withoutImage = Object.entries(services).filter(([name]) => kept[name] === undefined)
    const imageFailure = await bring(asked, Object.fromEntries(withoutImage), compose)
    if (imageFailure !== undefined) return imageFailure
    // From here on, containers that run are touched.
    try {
      const found = await this.#seen(app)
      const running = found.filter(one => hasWayBack && isOurService(one) && one.status === 'running')
      const traits = traitsOf(
        services,
        running.map(({ service }) => service),
      )
      // Compose keeps the containers of a profile that was switched off.
      const isOff = (one: SeenContainer) => settings.removeOrphans && services[one.service] === undefined
      await remove(found.filter(one => isEndedHook(one) || (isOurService(one) && isOff(one))))
      const waiting = { look: () => this.#seen(app), traits, timeoutMs: settings.healthTimeoutMs }
      const failure = await start(compose, waiting, settings)
      if (failure !== undefined) return { ...failure, hasOtherImages }
      // One that was not touched may be unhealthy only because it misses another one for a moment.
      const isStarted = (one: SeenContainer) =>
        found.every(({ id, startedAt }) => id !== one.id || startedAt !== one.startedAt)
      const outcome = await untilWell(waiting, one => (hasWayBack || hasOtherImages) && isStarted(one))
      if ('problem' in outcome) return { ...outcome, cause: 'unhealthy', hasOtherImages }
      // An older konta remembered ids alone: such an image may be one that had another name.
      const certain = Object.entries(names).flatMap(([service, name]) => {
        const known = kept[service] === undefined ? name : before.names?.[service]
        return known === undefined ? [] : [[service, known]]
      })
      return { ...outcome, names: Object.fromEntries(certain), traits: traitsOf(services) }
    } catch (thrown) {
      return { problem: (thrown as Error).message, cause: 'could-not-start', hasOtherImages }
    }
  }

  /** Restarts what runs and is unhealthy, and lets go on what was frozen: Compose leaves both alone. */
  async restartIll(app: string): Promise<void> {
    const own = (await this.#seen(app)).filter(isOurService)
    for (const [verb, health] of [['unpause', 'paused'] as const, ['restart', 'unhealthy'] as const]) {
      const ids = own.filter(one => one.health === health).map(({ id }) => id)
      if (ids.length > 0) await runCommand('docker', [verb, ...ids])
    }
  }

  /** Ends an application; named volumes stay. Nothing is to be done where all containers of its name are not ours. */
  async down(app: string): Promise<string | undefined> {
    const found = await this.#seen(app)
    const stranger = strangerIn(found)
    if (stranger !== undefined) return found.some(isOurService) ? stranger : undefined
    await remove(found.filter(isEndedHook))
    const options = withoutFiles()
    const result = await runCommand(
      'docker',
      ['compose', '--project-name', app, 'down', '--remove-orphans'],
      { ...options, env: { ...options.env, [PASS_MARK]: this.#instance } },
    )
    return result.code === 0 ? undefined : reasonOf(result)
  }

  #seen(app?: string): Promise<readonly SeenContainer[]> {
    return projectContainers({ instance: this.#instance, dataDir: this.#dataDir }, app)
  }

  /** The compose file as Compose understands it, and a way to call Compose with the variables that it may see. */
  async #read(app: string, folder: string): Promise<{ call: RunCompose; model: ComposeModel } | UpFailure> {
    const base = await composeCallOf(app, folder)
    if (base === undefined) return { problem: 'it has no Compose file', cause: 'could-not-prepare' }
    const callWith =
      (names: readonly string[]): RunCompose =>
      (args, options) =>
        runCommand('docker', [...base.args, ...args], {
          ...options,
          cwd: base.options.cwd,
          inherits: reachingDockerOr(names),
          env: { ...base.options.env, [PASS_MARK]: this.#instance },
        })
    const configWith = (names: readonly string[]) => callWith(names)(['config', '--format', 'json'])
    let needed: readonly string[] | undefined = []
    let config = await configWith(needed)
    if (config.code !== 0) {
      needed = await neededByDocker()
      // Without its plug-in Docker complains of a flag, which reads like a fault of the file.
      if (needed === undefined) return { problem: NO_COMPOSE, cause: 'could-not-prepare' }
      if (needed.length > 0) config = await configWith(needed)
    }
    if (config.code !== 0)
      return {
        problem: envErrorIn(config.stderr) ?? `invalid Compose file: ${reasonOf(config)}`,
        cause: 'could-not-prepare',
      }
    const model = parseModel(config.stdout)
    // Compose itself shows which variables it would fill in: with any of them it prints another model.
    const [own, { stdout }] = [needed, config]
    const unused = await mostOf(
      otherVariables().filter(name => !variablesOf(model).includes(name)),
      async names => (await configWith([...own, ...names])).stdout === stdout,
    )
    return { call: callWith([...own, ...unused]), model }
  }

  /** What Compose takes these variables to be: it fills them into a file that names them. */
  async #valuesOf(app: string, names: readonly string[], call: RunCompose): Promise<Record<string, string>> {
    if (names.length === 0) return {}
    const asked = Object.fromEntries(names.map(name => [name, `\${${name}-}`]))
    const file = await this.#write(`${app}.variables`, JSON.stringify({ 'x-konta': asked }))
    const { code, stdout } = await call(['-f', file, 'config', '--format', 'json'])
    return (code === 0 && (JSON.parse(stdout) as { 'x-konta'?: Record<string, string> })['x-konta']) || {}
  }

  /** A second compose file, with what konta adds to that of an application. */
  async #override({ app, folder, services, off, given, images }: Override): Promise<string> {
    const labels = { 'konta.managed': 'true', 'konta.instance': this.#instance, 'konta.app': app }
    const data = this.#dataDir
    const folders = { data, release: folder, shared: join(data, 'shared', app) }
    // Compose would pull the images of these too.
    const added: Record<string, object> = Object.fromEntries(
      off.map(name => [name, { pull_policy: 'never' }]),
    )
    for (const [name, service] of Object.entries(services)) {
      const volumes = await ownMounts(service.volumes ?? [], folders)
      const image = images[name]
      const pulled = image === undefined ? {} : { pull_policy: 'never' }
      // Naming it by its id would make the container anew: only where the tag means another image by now.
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

/** The variables without which a wrapper of `docker` does not even start Compose; undefined where it never does. */
async function neededByDocker(): Promise<readonly string[] | undefined> {
  const all = otherVariables()
  const startsWithout = async (names: readonly string[]): Promise<boolean> => {
    const inherits = reachingDockerOr(all.filter(name => !names.includes(name)))
    return (await runCommand('docker', ['compose', 'version'], { ...withoutFiles(), inherits })).code === 0
  }
  if (!(await startsWithout([]))) return undefined
  const spare = await mostOf(all, startsWithout)
  return all.filter(name => !spare.includes(name))
}

/** Builds and pulls for as long as it makes progress. */
async function bring(
  { app, settings: { buildTimeoutMs }, onImages }: Up,
  services: Override['services'],
  compose: RunCompose,
): Promise<UpFailure | undefined> {
  const timeoutMs = WORK_TIMEOUT_MS
  const brought = await bringImages({
    app,
    services,
    build: names => compose(['build', ...names], { timeoutMs, silenceMs: buildTimeoutMs }),
    pull: names =>
      compose(['pull', ...names], { timeoutMs, silenceMs: Math.min(buildTimeoutMs, PULL_SILENCE_MS) }),
  })
  if (Object.keys(brought.names).length > 0) await onImages(brought)
  if (brought.failure === undefined) return undefined
  const reason = reasonOf(brought.failure)
  const isLate = reason === `it made no progress for ${buildTimeoutMs / 1_000} s`
  return {
    problem: isLate ? `${reason} while pulling or building images: see deploy.build_timeout` : reason,
    cause: 'could-not-prepare',
  }
}

/** `docker compose up`, and then anew for the services that it leaves without a network. */
async function start(
  compose: RunCompose,
  waiting: Waiting,
  settings: Up['settings'],
): Promise<UpFailure | undefined> {
  const { buildTimeoutMs, jobTimeoutMs = buildTimeoutMs, removeOrphans } = settings
  const up = async (...args: readonly string[]): Promise<UpFailure | undefined> => {
    const ended = new AbortController()
    const stalled = whenStalled(waiting, jobTimeoutMs, ended.signal)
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
  const cutOff = (await waiting.look()).filter(
    one => isOurService(one) && one.isCutOff && one.service in waiting.traits,
  )
  return cutOff.length === 0
    ? undefined
    : up('--force-recreate', '--no-deps', ...cutOff.map(one => one.service))
}

/** Compose keeps the container of a hook that failed, and forgets it when the hook is gone from the file. */
function isEndedHook({ kind, status }: SeenContainer): boolean {
  return kind === 'hook' && status !== 'running'
}

async function remove(containers: readonly SeenContainer[]): Promise<void> {
  if (containers.length === 0) return
  const ids = containers.map(({ id }) => id)
  await runCommand('docker', ['stop', ...ids])
  const result = await runCommand('docker', ['rm', '--force', ...ids])
  if (result.code !== 0) throw new KonorError('KONOR_APPS_ENGINE', reasonOf(result))
}
