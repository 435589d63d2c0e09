import { realpath } from 'node:fs/promises'
import { uptime } from 'node:os'
import { posix } from 'node:path'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Container } from './plan-pass.ts'
import { reasonOf, runCommand } from '../lib/ports/node/run-command.ts'
import { driverDigest } from './attachments.ts'
import { type Exit, STEADY_MS } from './crash-loops.ts'
import { inspectNetworks, settingsOf } from './networks.ts'
import { type Mount, volumeParts, volumeSource, withoutTag } from './storage-record.ts'
import { inspectVolumes } from './volumes.ts'

/** The label that lists the anonymous volumes that konta mounted by name. */
export const REUSED = 'konta.reused'
/** Docker's own networks have no aliases. */
const BUILT_IN_NETWORKS = new Set(['bridge', 'host', 'none'])
/** Docker's default for a health check's `interval`. */
const DEFAULT_INTERVAL_MS = 30_000
/** A deployment blocks all others, so it waits no longer than this for a health check to run. */
const INTERVAL_MAX_MS = 3_600_000
const PROJECT = 'com.docker.compose.project'

interface Inspected {
  readonly Image: string
  readonly Id: string
  readonly RestartCount?: number
  readonly State: {
    readonly Status: string
    readonly ExitCode: number
    readonly Pid?: number
    readonly StartedAt: string
    readonly FinishedAt: string
    readonly Health?: { readonly Status: string }
  }
  readonly Config: {
    readonly Image?: string
    readonly Labels: Readonly<Record<string, string>> | null
    /** In nanoseconds. */
    readonly Healthcheck?: { readonly StartPeriod?: number; readonly Interval?: number } | null
  }
  readonly HostConfig: {
    readonly NetworkMode?: string
    readonly Mounts?:
      | readonly { readonly Target: string; readonly VolumeOptions?: { readonly Subpath?: string } }[]
      | null
    readonly RestartPolicy?: { readonly Name: string }
    readonly PortBindings?: Readonly<Record<string, unknown>> | null
  }
  readonly NetworkSettings?: {
    readonly Networks?: Readonly<Record<string, { readonly Aliases?: readonly string[] | null }>> | null
  }
  readonly Mounts: readonly {
    readonly Type: string
    readonly Name?: string
    readonly Source?: string
    readonly Destination: string
    readonly RW: boolean
  }[]
}

export interface ObservedContainer extends Container {
  readonly id: string
  /** Its main process on the host. */
  readonly pid?: number | undefined
  readonly project: string
  readonly mounts: readonly Mount[]
  /** The volumes in its `REUSED` label. */
  readonly reused: readonly string[]
  /** All its networks. `attached` has only those on which the service's name resolves to it. */
  readonly networks: readonly string[]
  /** `hook`: Compose created it for a `pre_start`. `run`: a user created it with `docker compose run`. */
  readonly kind: 'service' | 'hook' | 'run'
  /** `hand`: a user ran Compose in one of this konta's folders. `other`: another konta created it. */
  readonly maker: 'konta' | 'hand' | 'other' | 'unknown'
  /** The working directory of the Compose call. */
  readonly folder: string | undefined
  readonly status: string
  readonly startedAt: string
  /** How often Docker has restarted it since a user or Compose started it. */
  readonly restartCount: number
  readonly hasHealthCheck: boolean
  /** How long it has been running. Undefined if it is not running or has a health check. */
  readonly runsMs: number | undefined
  /** The time that it gets in addition to `health_timeout`. */
  readonly startMs: number
  /**
   * Whether it uses the network of a container that has since been restarted or removed. It then has no connectivity.
   */
  readonly isCutOff: boolean
}

/** Identifies this konta's containers. */
export interface Owner {
  readonly instance: string
  readonly dataDir: string
}

/**
 * Lists a project's Compose containers, including exited and foreign ones. Without `project`, lists those of all
 * projects.
 */
export async function projectContainers(
  owner: Owner,
  project?: string,
): Promise<readonly ObservedContainer[]> {
  const all = await listAndInspect(
    '--filter',
    `label=${PROJECT}${project === undefined ? '' : `=${project}`}`,
  )
  return Promise.all(
    all.map(async one => containerOf(one, await creatorOf(one, owner), await hasLostNetwork(one, all))),
  )
}

export function isOurService({ kind, maker }: ObservedContainer): boolean {
  return kind === 'service' && (maker === 'konta' || maker === 'hand')
}

/**
 * Returns why a project is not ours to change, and how to fix that. Hook containers do not record which konta created
 * them.
 */
export function foreignContainerProblem(
  app: string,
  containers: readonly ObservedContainer[],
): string | undefined {
  const foreign = containers.filter(
    ({ kind, maker }) => maker === 'other' || (maker === 'unknown' && kind !== 'hook'),
  )
  const [first] = foreign
  if (first === undefined) return undefined
  const { project, maker, folder } = first
  const found = `project ${project} has containers that konta did not create`
  if (maker === 'other')
    return `${found}: another konta instance manages them, so rename one of the applications`
  const command = foreign.every(one => one.kind === 'service' && one.folder !== undefined)
    ? `docker compose -p ${project} down`
    : `docker rm -f ${foreign.map(({ id }) => id.slice(0, 12)).join(' ')}`
  const from = folder === undefined ? '' : `, from ${folder}`
  return `${found}${from}: run \`${command}\` to remove them (named volumes are kept), then \`konta retry ${app}\``
}

/** Returns the mount sources of all containers on this machine. */
export async function allMounts(): Promise<readonly string[]> {
  return (await listAndInspect()).flatMap(({ Mounts }) =>
    Mounts.flatMap(({ Source = '' }) => (Source === '' ? [] : [Source])),
  )
}

/**
 * Determines whether a user stopped the containers that exited with 0. A stopped database has the same exit code as a
 * completed job. Only Docker's events show the difference, and it retains only the last few hundred.
 */
export async function withExitCauses(
  containers: readonly ObservedContainer[],
): Promise<readonly ObservedContainer[]> {
  const open = containers.filter(one => hasExitedCleanly(one) && one.isStopped !== true)
  if (open.length === 0) return containers
  const events = await eventsOf(open, ['start', 'kill', 'stop', 'die'], '{{.Actor.ID}} {{.Action}}')
  return containers.map(one => {
    if (!open.includes(one)) return one
    const since = events.slice(events.lastIndexOf(`${one.id} start`) + 1)
    const has = (action: string): boolean => since.includes(`${one.id} ${action}`)
    return { ...one, isStopped: has('kill') || has('stop'), isEndUnknown: !has('die') }
  })
}

/** Adds the exits of the containers that Docker has restarted. */
export async function withRestarts(
  containers: readonly ObservedContainer[],
): Promise<readonly ObservedContainer[]> {
  const restarted = containers.filter(({ restartCount }) => restartCount > 0)
  if (restarted.length === 0) return containers
  const format = '{{.Actor.ID}},{{.TimeNano}},{{.Action}},{{index .Actor.Attributes "exitCode"}}'
  const events = await eventsOf(restarted, ['start', 'health_status', 'die'], format)
  return containers.map(one => {
    if (!restarted.includes(one)) return one
    const startedMs = Date.parse(one.startedAt)
    // Earlier exits precede a start by a user, who may have caused them.
    const exits = exitsOf(one, events).slice(-one.restartCount)
    return { ...one, restarts: { id: one.id, startedMs, uptimeMs: Date.now() - startedMs, exits } }
  })
}

function exitsOf({ id, hasHealthCheck }: ObservedContainer, events: readonly string[]): readonly Exit[] {
  const exits: Exit[] = []
  // A run whose start Docker has forgotten was not a short one.
  let upFromMs = 0
  for (const [container, time, action, code] of events.map(line => line.split(','))) {
    if (container !== id) continue
    const atMs = Math.floor(Number(time) / 1e6)
    if (action === 'start') upFromMs = hasHealthCheck ? Infinity : atMs + STEADY_MS
    if (action === 'health_status: healthy') upFromMs = atMs
    if (action === 'die') exits.push({ atMs, code: Number(code), isEarly: atMs < upFromMs })
  }
  return exits
}

/** Returns the starts of a container before its latest one, as far as Docker remembers them. */
export async function earlierStartsOf(container: ObservedContainer): Promise<readonly number[]> {
  const times = await eventsOf([container], ['start'], '{{.TimeNano}}')
  return times.flatMap(text => (text === '' ? [] : [Number(text) / 1e6])).slice(0, -1)
}

async function eventsOf(
  containers: readonly ObservedContainer[],
  actions: readonly string[],
  format: string,
): Promise<readonly string[]> {
  const filters = [
    ...actions.map(action => `event=${action}`),
    ...containers.map(({ id }) => `container=${id}`),
  ]
  const { stdout } = await runCommand('docker', [
    'events',
    '--since=1',
    `--until=${new Date().toISOString()}`,
    `--format=${format}`,
    ...filters.map(filter => `--filter=${filter}`),
  ])
  return stdout.split('\n')
}

/** Adds the driver of each named volume, and the settings of each network. */
export async function withDefinitions(
  containers: readonly ObservedContainer[],
): Promise<readonly ObservedContainer[]> {
  const named = containers.flatMap(one => one.mounts).filter(({ kind }) => kind === 'volume')
  // One failing volume plugin must not stop the repair of every application.
  const found = await inspectVolumes(named.map(({ source }) => volumeParts(source).name)).catch(
    () => undefined,
  )
  const networks = await inspectNetworks(containers.flatMap(one => one.networks))
  const settings = Object.fromEntries(networks.map(one => [one.name, settingsOf(one)]))
  return containers.map(one => {
    if (one.attached === undefined) return one
    const volumes = Object.entries(one.attached.volumes).map(([target, { name }]) => {
      const volume = found?.get(name)
      return [target, { name, ...(volume && { driver: driverDigest(volume) }) }] as const
    })
    return { ...one, attached: { ...one.attached, settings, volumes: Object.fromEntries(volumes) } }
  })
}

export function hasExitedCleanly({ health }: Container): boolean {
  return health === 'exited with 0'
}

/** Returns an application's services that completed successfully. */
export function completedServicesOf(containers: readonly Container[], app: string): readonly string[] {
  return containers
    .filter(one => one.app === app && hasExitedCleanly(one) && one.isStopped !== true)
    .map(({ service }) => service)
}

/** Whether a serving container was stopped by a user or a reboot, so that nothing restarts it. */
function isStopped({ State, HostConfig }: Inspected): boolean {
  const { RestartPolicy, PortBindings } = HostConfig
  return (
    ['always', 'unless-stopped'].includes(RestartPolicy?.Name ?? '') ||
    Object.keys(PortBindings ?? {}).length > 0 ||
    Date.parse(State.FinishedAt) < Date.now() - uptime() * 1_000
  )
}

/** Whether a restarting container ended a steady run with 0, as a worker does. Docker delays its next start. */
function isBetweenRuns({ State }: Inspected): boolean {
  const ranMs = Date.parse(State.FinishedAt) - Date.parse(State.StartedAt)
  return State.ExitCode === 0 && State.Health === undefined && ranMs >= STEADY_MS
}

async function creatorOf(
  { Config }: Inspected,
  { instance, dataDir }: Owner,
): Promise<ObservedContainer['maker']> {
  const { 'konta.instance': made, [`${PROJECT}.working_dir`]: folder } = Config.Labels ?? {}
  if (made !== undefined) return made === instance ? 'konta' : 'other'
  if (folder === undefined) return 'unknown'
  const [real, own] = await Promise.all([folder, dataDir].map(path => realpath(path).catch(() => path)))
  const isInside = ['releases', 'current'].some(name => real?.startsWith(`${own}/${name}/`))
  return isInside ? 'hand' : 'unknown'
}

async function hasLostNetwork(
  { State, HostConfig }: Inspected,
  known: readonly Inspected[],
): Promise<boolean> {
  const [, name] = /^container:(.+)$/.exec(HostConfig.NetworkMode ?? '') ?? []
  if (name === undefined || State.Status !== 'running') return false
  const holder = known.find(({ Id }) => Id === name) ?? (await inspectContainers([name]))[0]
  return holder === undefined || Date.parse(holder.State.StartedAt) > Date.parse(State.StartedAt)
}

function containerOf(seen: Inspected, maker: ObservedContainer['maker'], isCut: boolean): ObservedContainer {
  const { Id: id, Image, State, Config, RestartCount = 0 } = seen
  const labels = Config.Labels ?? {}
  const health = healthOf(seen, maker, isCut)
  const isRun = labels['com.docker.compose.oneoff'] === 'True'
  const { [PROJECT]: project = '', 'com.docker.compose.service': service = '' } = labels
  const mounts = mountsOf(seen, service)
  const networks = Object.entries(seen.NetworkSettings?.Networks ?? {})
  return {
    id,
    pid: State.Pid,
    app: labels['konta.app'] ?? project,
    project,
    service,
    mounts,
    reused: labels[REUSED]?.split(' ') ?? [],
    networks: networks.map(([name]) => name),
    attached: {
      networks: networks.flatMap(([name, { Aliases }]) =>
        BUILT_IN_NETWORKS.has(name) || Aliases?.includes(service) === true ? [name] : [],
      ),
      volumes: Object.fromEntries(
        mounts
          .filter(one => one.kind !== 'bind')
          .map(one => [one.target, { name: volumeParts(one.source).name }]),
      ),
    },
    kind: labels['com.docker.compose.hook'] === undefined ? (isRun ? 'run' : 'service') : 'hook',
    maker,
    folder: labels[`${PROJECT}.working_dir`],
    status: State.Status,
    isHealthy:
      ['running', 'healthy', 'exited with 0'].includes(health) ||
      (health === 'restarting' && isBetweenRuns(seen)),
    isStopped: health === 'exited with 0' && isStopped(seen),
    isCutOff: isCut,
    health,
    image: Image,
    startedAt: State.StartedAt,
    restartCount: RestartCount,
    hasHealthCheck: State.Health !== undefined,
    runsMs: health === 'running' ? Date.now() - Date.parse(State.StartedAt) : undefined,
    startMs: startMsOf(seen, health),
  }
}

/** Docker notices a ready service only at its next check. The `start_period` counts only for the first start. */
function startMsOf({ Config, RestartCount = 0 }: Inspected, health: string): number {
  if (health !== 'starting' && health !== 'unhealthy') return 0
  const { StartPeriod = 0, Interval = 0 } = Config.Healthcheck ?? {}
  const periodMs = health === 'starting' && RestartCount === 0 ? StartPeriod / 1e6 : 0
  return periodMs + Math.min(Interval / 1e6 || DEFAULT_INTERVAL_MS, INTERVAL_MAX_MS)
}

function mountsOf({ Mounts, Config, HostConfig }: Inspected, service: string): readonly Mount[] {
  return Mounts.flatMap(({ Type, Name = '', Source = '', Destination, RW }): Mount[] => {
    const common = { service, image: withoutTag(Config.Image ?? ''), target: Destination, isWritable: RW }
    if (Type === 'bind') return [{ ...common, kind: Type, source: Source }]
    const kind = /^[0-9a-f]{64}$/.test(Name) ? 'anonymous' : 'volume'
    const asked = HostConfig.Mounts?.find(({ Target }) => posix.resolve('/', Target) === Destination)
    const source = volumeSource(Name, asked?.VolumeOptions?.Subpath)
    return Type === 'volume' ? [{ ...common, kind, source }] : []
  })
}

function healthOf({ State }: Inspected, maker: ObservedContainer['maker'], isCut: boolean): string {
  // It lacks konta's additions, such as the persistent folders.
  if (maker === 'hand') return 'made by hand'
  if (State.Status === 'exited') return `exited with ${State.ExitCode}`
  if (State.Status !== 'running') return State.Status
  return isCut ? 'cut off from its network' : (State.Health?.Status ?? 'running')
}

async function listAndInspect(...filter: readonly string[]): Promise<readonly Inspected[]> {
  const result = await runCommand('docker', ['ps', '--all', '--quiet', '--no-trunc', ...filter])
  if (result.code !== 0)
    throw new KonorError('KONOR_APPS_ENGINE', `docker is not responding: ${reasonOf(result)}`)
  return inspectContainers(result.stdout.split('\n').filter(id => id !== ''))
}

async function inspectContainers(ids: readonly string[]): Promise<readonly Inspected[]> {
  if (ids.length === 0) return []
  const result = await runCommand('docker', ['inspect', '--type', 'container', ...ids])
  // Docker reports an error for a container that was removed in the meantime, but still returns the others.
  return JSON.parse(result.stdout === '' ? '[]' : result.stdout) as readonly Inspected[]
}
