import { realpath } from 'node:fs/promises'
import { uptime } from 'node:os'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Container } from './plan-pass.ts'
import { reasonOf, runCommand } from '../lib/ports/node/run-command.ts'

const PROJECT = 'com.docker.compose.project'

interface Inspected {
  readonly Image: string
  readonly Id: string
  readonly RestartCount?: number
  readonly State: {
    readonly Status: string
    readonly ExitCode: number
    readonly StartedAt: string
    readonly FinishedAt: string
    readonly Health?: { readonly Status: string }
  }
  readonly Config: {
    readonly Labels: Readonly<Record<string, string>> | null
    /** In nanoseconds. */
    readonly Healthcheck?: { readonly StartPeriod?: number } | null
  }
  readonly HostConfig: {
    readonly NetworkMode?: string
    readonly RestartPolicy?: { readonly Name: string }
    readonly PortBindings?: Readonly<Record<string, unknown>> | null
  }
  readonly Mounts: readonly { readonly Source?: string }[]
}

export interface ObservedContainer extends Container {
  readonly id: string
  /** `hook`: Compose created it for a `pre_start`. `run`: a user created it with `docker compose run`. */
  readonly kind: 'service' | 'hook' | 'run'
  /** `hand`: a user ran Compose in one of this konta's folders. `other`: another konta created it. */
  readonly maker: 'konta' | 'hand' | 'other' | 'unknown'
  /** The working directory of the Compose call. */
  readonly folder: string | undefined
  readonly status: string
  readonly startedAt: string
  /** How long it has been running. Undefined if it is not running or has a health check. */
  readonly runsMs: number | undefined
  /** Its health check's `start_period` during its first start, otherwise 0. */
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
 * Lists a project's Compose containers, including exited and foreign ones. Without `app`, lists those of all projects.
 */
export async function projectContainers(owner: Owner, app?: string): Promise<readonly ObservedContainer[]> {
  const all = await listAndInspect('--filter', `label=${PROJECT}${app === undefined ? '' : `=${app}`}`)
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
export function foreignContainerProblem(containers: readonly ObservedContainer[]): string | undefined {
  const foreign = containers.filter(
    ({ kind, maker }) => maker === 'other' || (maker === 'unknown' && kind !== 'hook'),
  )
  const [first] = foreign
  if (first === undefined) return undefined
  const { app, maker, folder } = first
  const found = `project ${app} has containers that konta did not create`
  if (maker === 'other')
    return `${found}: another konta instance manages them, so rename one of the applications`
  const command = foreign.every(one => one.kind === 'service' && one.folder !== undefined)
    ? `docker compose -p ${app} down`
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
  const filters = [
    'event=start',
    'event=kill',
    'event=stop',
    'event=die',
    ...open.map(({ id }) => `container=${id}`),
  ]
  const { stdout } = await runCommand('docker', [
    'events',
    '--since=1',
    `--until=${new Date().toISOString()}`,
    '--format={{.Actor.ID}} {{.Action}}',
    ...filters.map(filter => `--filter=${filter}`),
  ])
  const events = stdout.split('\n')
  return containers.map(one => {
    if (!open.includes(one)) return one
    const since = events.slice(events.lastIndexOf(`${one.id} start`) + 1)
    const has = (action: string): boolean => since.includes(`${one.id} ${action}`)
    return { ...one, isStopped: has('kill') || has('stop'), isEndUnknown: !has('die') }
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
  const isStarting = health === 'starting' && RestartCount === 0
  return {
    id,
    app: labels[PROJECT] ?? '',
    service: labels['com.docker.compose.service'] ?? '',
    kind: labels['com.docker.compose.hook'] === undefined ? (isRun ? 'run' : 'service') : 'hook',
    maker,
    folder: labels[`${PROJECT}.working_dir`],
    status: State.Status,
    isHealthy: ['running', 'healthy', 'exited with 0'].includes(health),
    isStopped: health === 'exited with 0' && isStopped(seen),
    isCutOff: isCut,
    health,
    image: Image,
    startedAt: State.StartedAt,
    runsMs: health === 'running' ? Date.now() - Date.parse(State.StartedAt) : undefined,
    startMs: isStarting ? (Config.Healthcheck?.StartPeriod ?? 0) / 1e6 : 0,
  }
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
