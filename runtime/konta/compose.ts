import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { PASS_MARK } from './end-leftovers.ts'
import { type ComposeService, modelText, parseModel, servicesToRun } from './compose-model.ts'
import { composeCallOf, withoutFiles } from './compose-call.ts'
import { ownMounts } from './own-folders.ts'
import { type CommandResult, reasonOf, runCommand } from './run-command.ts'
import { containerOf, inspected, type SeenContainer } from './seen-containers.ts'
import {
  askingForOthers,
  type Brought,
  bringImages,
  imageOf,
  imagesToKeep,
  namesIn,
} from './service-images.ts'
import type { KontaSettings } from './settings.ts'
import type { Release } from './state.ts'

const POLL_MS = 500
/** Compose takes at least so long to stop and start containers, and longer when one waits for others to be healthy. */
const UP_TIMEOUT_MS = 600_000
/** How long a service without a healthcheck has to run: many that cannot start end within seconds, again and again. */
const STEADY_MS = 5_000
/** A download is as long as it is, but Docker tells how far it has come: one that stalls holds up all others. */
const PULL_SILENCE_MS = 5 * 60_000
/** As Compose says it of services for which others wait. */
const UNFIT = /^dependency failed to start|^service ".*" didn't complete successfully/

export interface Up {
  readonly app: string
  readonly folder: string
  /** What a release ran that is brought back: it gets the same images, unless it asks for others by now. */
  readonly before?: Partial<Pick<Release, 'images' | 'names'>>
  /** It gets the same images even then. */
  readonly isExact?: boolean
  readonly settings: Pick<KontaSettings, 'healthTimeoutMs' | 'buildTimeoutMs' | 'removeOrphans'>
  /** Told of images that were pulled or built, before anything runs with them. */
  readonly onImages: (brought: Pick<Brought, 'images' | 'names'>) => Promise<void>
}

type Added = Pick<Up, 'app' | 'folder'> & {
  readonly images: Release['images']
  readonly services: Readonly<Record<string, ComposeService>>
  /** Services that shall have no containers. */
  readonly off: readonly string[]
}

export type Outcome = Required<Pick<Release, 'images' | 'names' | 'done'>> | Problem

interface Problem {
  readonly problem: string
  /**
   * `content`: it came up and did not become healthy. `moment`: it could not be brought up, which may pass.
   * `before`: the same, and nothing that runs was touched.
   */
  readonly lies: 'content' | 'moment' | 'before'
  /** It ran with other images than the release had. */
  readonly hasOthers?: boolean
}

/** Docker Compose, called as people call it. Every container has our labels, and no other is ever touched. */
export class Compose {
  readonly #instance: string
  readonly #dataDir: string

  constructor(instance: string, dataDir: string) {
    this.#instance = instance
    this.#dataDir = dataDir
  }

  /** All containers of ours, the ended ones included. */
  async containers(): Promise<readonly SeenContainer[]> {
    const label = `label=konta.instance=${this.#instance}`
    const listed = await docker(['ps', '--all', '--quiet', '--no-trunc', '--filter', label])
    return (await inspected(listed.stdout.split('\n'))).map(containerOf)
  }

  /** What all containers of this machine have mounted: people start some by hand that need files of a release. */
  async mounts(): Promise<readonly string[]> {
    const listed = await docker(['ps', '--all', '--quiet', '--no-trunc'])
    return (await inspected(listed.stdout.split('\n'))).flatMap(one => containerOf(one).mounts)
  }

  /** Brings an application to a release, and waits until all of it is well. */
  async up({ app, folder, before = {}, isExact = false, settings, onImages }: Up): Promise<Outcome> {
    const { healthTimeoutMs, buildTimeoutMs, removeOrphans } = settings
    const stranger = await this.#stranger(app)
    if (stranger !== undefined) return { problem: stranger, lies: 'before' }
    const call = await composeCallOf(app, folder)
    if (call === undefined) return { problem: 'it has no compose file', lies: 'before' }
    const model = await runCommand('docker', [...call.args, 'config', '--format', 'json'], call.options)
    if (model.code !== 0) return { problem: `its compose file is wrong: ${reasonOf(model)}`, lies: 'before' }
    const found = parseModel(model.stdout)
    const services = servicesToRun(found)
    const off = Object.keys(found.services ?? {}).filter(name => services[name] === undefined)
    const names = namesIn(app, services)
    const others = isExact ? [] : askingForOthers(before, names)
    const hasOthers = others.length > 0
    const kept = await imagesToKeep(before.images ?? {}, others)
    const override = await this.#override({ app, folder, services, off, images: kept })
    const compose = (args: readonly string[], timeoutMs: number, silenceMs = timeoutMs) =>
      runCommand('docker', [...call.args, '-f', override, ...args], {
        ...call.options,
        env: { ...call.options.env, [PASS_MARK]: this.#instance },
        timeoutMs,
        silenceMs,
      })
    const brought = await bringImages({
      app,
      services: Object.fromEntries(Object.entries(services).filter(([name]) => kept[name] === undefined)),
      build: names => compose(['build', '--quiet', ...names], buildTimeoutMs),
      pull: names => compose(['pull', ...names], buildTimeoutMs, PULL_SILENCE_MS),
    })
    if (Object.keys(brought.names).length > 0) await onImages(brought)
    if (brought.failure !== undefined) {
      const reason = reasonOf(brought.failure)
      const isLate = reason.startsWith('it took longer')
      const hint = isLate ? ' to pull or build its images, see deploy.build_timeout' : ''
      return { problem: `${reason}${hint}`, lies: 'before' }
    }
    const orphans = removeOrphans ? ['--remove-orphans'] : []
    const begun = await compose(
      ['up', '--detach', '--quiet-pull', '--no-build', ...orphans],
      Math.max(UP_TIMEOUT_MS, healthTimeoutMs),
    )
    if (begun.code !== 0) {
      const problem = reasonOf(begun)
      return { problem, lies: UNFIT.test(problem) ? 'content' : 'moment', hasOthers }
    }
    try {
      const outcome = await this.#untilWell(app, Object.keys(services), healthTimeoutMs)
      if ('problem' in outcome) return { ...outcome, hasOthers }
      // An older konta remembered ids alone: such an image may be one that had another name.
      const certain = Object.entries(names).flatMap(([service, name]) => {
        const known = kept[service] === undefined ? name : before.names?.[service]
        return known === undefined ? [] : [[service, known]]
      })
      return { ...outcome, names: Object.fromEntries(certain) }
    } catch (thrown) {
      return { problem: (thrown as Error).message, lies: 'moment', hasOthers }
    }
  }

  /** Restarts what runs and is unhealthy: Compose leaves that alone. */
  async restartIll(app: string): Promise<void> {
    const ill = (await this.containers()).filter(one => one.app === app && one.health === 'unhealthy')
    if (ill.length > 0) await runCommand('docker', ['restart', ...ill.map(({ id }) => id)])
  }

  /** Ends an application; named volumes stay. Nothing is to be done where all containers of its name are not ours. */
  async down(app: string): Promise<string | undefined> {
    const stranger = await this.#stranger(app)
    if (stranger !== undefined) {
      const hasOwn = (await this.containers()).some(one => one.app === app)
      return hasOwn ? stranger : undefined
    }
    const options = withoutFiles()
    const result = await runCommand(
      'docker',
      ['compose', '--project-name', app, 'down', '--remove-orphans'],
      { ...options, env: { ...options.env, [PASS_MARK]: this.#instance } },
    )
    return result.code === 0 ? undefined : reasonOf(result)
  }

  /** Why a project of this name is not ours to touch. */
  async #stranger(app: string): Promise<string | undefined> {
    const label = `label=com.docker.compose.project=${app}`
    const listed = await docker(['ps', '--all', '--quiet', '--no-trunc', '--filter', label])
    const foreign = (await inspected(listed.stdout.split('\n'))).some(
      ({ Config }) => Config.Labels?.['konta.instance'] !== this.#instance,
    )
    return foreign ? `containers of a project ${app} are there that konta did not make` : undefined
  }

  /** A second compose file, with what konta adds to that of an application. */
  async #override({ app, folder, services, off, images }: Added): Promise<string> {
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
        labels,
        ...pulled,
        ...(isMoved ? { image } : {}),
        ...(volumes.length === 0 ? {} : { volumes }),
      }
    }
    const overrides = join(this.#dataDir, 'overrides')
    await mkdir(overrides, { recursive: true })
    const file = join(overrides, `${app}.json`)
    await writeFile(file, modelText({ services: added }))
    return file
  }

  async #untilWell(
    app: string,
    services: readonly string[],
    timeoutMs: number,
  ): Promise<Required<Pick<Release, 'images' | 'done'>> | Problem> {
    const deadlineMs = performance.now() + timeoutMs
    const steadyMs = Math.min(STEADY_MS, timeoutMs / 2)
    const isSteady = ({ runsMs = steadyMs }: SeenContainer): boolean => runsMs >= steadyMs
    for (;;) {
      const own = (await this.containers()).filter(one => one.app === app && services.includes(one.service))
      const waiting = services.filter(
        name => !own.some(one => one.service === name && one.isWell && isSteady(one)),
      )
      const ended = own.find(({ health }) => health.startsWith('exited') && !health.endsWith(' 0'))
      if (waiting.length === 0 && ended === undefined) {
        const isSettled = own.every(({ health }) => health !== 'starting')
        if (isSettled)
          return {
            images: Object.fromEntries(own.map(({ service, image }) => [service, image])),
            done: own.filter(({ health }) => health.startsWith('exited')).map(({ service }) => service),
          }
      }
      if (performance.now() > deadlineMs) {
        const [name] = waiting
        const ill = own.find(({ service }) => service === name) ?? ended
        const how = ill === undefined ? 'not there' : ill.isWell ? 'starting again and again' : ill.health
        const problem = `${ill?.service ?? name} is ${how} after ${Math.round(timeoutMs / 1_000)} s`
        return { problem, lies: 'content' }
      }
      await new Promise(resolve => setTimeout(resolve, POLL_MS))
    }
  }
}

async function docker(args: readonly string[]): Promise<CommandResult> {
  const result = await runCommand('docker', args)
  if (result.code === 0) return result
  throw new KonorError('KONOR_APPS_ENGINE', `docker does not answer: ${reasonOf(result)}`)
}
