import { createHmac } from 'node:crypto'
import { readFile, stat } from 'node:fs/promises'
import { posix, relative } from 'node:path'
import {
  type Attachments,
  declaresDriver,
  driverDigest,
  type NetworkDefinition,
  type VolumeDefinition,
} from './attachments.ts'
import { settingsOf } from './networks.ts'
import type { ServiceTraits, Traits } from './state.ts'

/** The parts of the resolved Compose model that konta uses. */
export interface ComposeModel {
  readonly name?: string
  readonly 'x-konta'?: { readonly leave?: unknown } | null
  readonly networks?: Readonly<Record<string, NetworkDefinition>>
  readonly volumes?: Readonly<Record<string, VolumeDefinition>>
  readonly services?: Readonly<Record<string, ComposeService>>
  readonly configs?: Readonly<Record<string, ContentSource>>
  readonly secrets?: Readonly<Record<string, ContentSource>>
}

/** The source of a config's or secret's content. */
export interface ContentSource {
  readonly content?: string
  readonly environment?: string
  readonly file?: string
}

export interface ComposeService {
  readonly image?: string
  readonly build?: { readonly args?: object }
  readonly pull_policy?: string
  readonly platform?: string
  /** A program on the host provides the service, so it has no container. */
  readonly provider?: object
  readonly restart?: string
  readonly environment?: Readonly<Record<string, string | null>>
  readonly command?: readonly string[] | null
  readonly entrypoint?: readonly string[] | null
  readonly working_dir?: string
  readonly ports?: readonly object[]
  readonly healthcheck?: { readonly disable?: boolean; readonly test?: readonly string[] }
  readonly networks?: Readonly<Record<string, unknown>>
  readonly tmpfs?: readonly string[]
  readonly volumes_from?: readonly string[]
  readonly network_mode?: string
  readonly depends_on?: Readonly<Record<string, { readonly condition?: string }>>
  readonly configs?: readonly { readonly source: string }[]
  readonly secrets?: readonly { readonly source: string }[]
  readonly scale?: number
  readonly deploy?: { readonly replicas?: number }
  readonly volumes?: readonly ComposeVolume[]
}

export interface ComposeVolume {
  readonly type: string
  readonly source?: string
  readonly target: string
  readonly read_only?: boolean
  readonly volume?: { readonly subpath?: string }
}

/** Parses the output of `docker compose config`, which doubles each `$` so that it can be read again. */
export function parseModel(text: string): ComposeModel {
  // Docker reports a mount's target in its normal form.
  const normalize = (key: string, value: unknown) =>
    key === 'target' && typeof value === 'string' && value.startsWith('/') ? posix.resolve(value) : value
  return JSON.parse(
    text.replaceAll('$$', () => '$'),
    normalize,
  ) as ComposeModel
}

/** The inverse of `parseModel`. */
export function modelText(model: object): string {
  return JSON.stringify(model).replaceAll('$', () => '$$')
}

/** Returns the services that need containers. Users disable a service by scaling it to zero. */
export function servicesToRun({ services = {} }: ComposeModel): Readonly<Record<string, ComposeService>> {
  return Object.fromEntries(
    Object.entries(services).filter(([, one]) => replicaCountOf(one) !== 0 && one.provider === undefined),
  )
}

/**
 * Returns what later syncs need to know about the services to run. Services in `running` were seen to keep running in
 * the previous release.
 */
export function traitsOf(model: ComposeModel, running: readonly string[] = []): Traits {
  const services = servicesToRun(model)
  const all = Object.values(services)
  const traits = Object.entries(services).map(([name, service]): [string, ServiceTraits] => {
    const role = roleOf(name, service, all) ?? (running.includes(name) ? 'lasting' : undefined)
    const tag = tagOf(service, all)
    const attached = attachmentsOf(service, model)
    return [name, { count: replicaCountOf(service), attached, ...(role && { role }), ...(tag && { tag }) }]
  })
  return Object.fromEntries(traits)
}

function attachmentsOf(service: ComposeService, model: ComposeModel): Attachments {
  const volumes = (service.volumes ?? []).flatMap(({ type, source = '', target }) => {
    const volume = type === 'volume' ? model.volumes?.[source] : undefined
    if (volume === undefined) return []
    return [[target, { name: volume.name, ...(declaresDriver(volume) && { driver: driverDigest(volume) }) }]]
  })
  const networks = Object.keys(service.networks ?? {}).map(key => model.networks?.[key] ?? { name: key })
  const settings = networks
    .filter(one => one.external !== true && settingsOf(one).length > 0)
    .map(one => [one.name, settingsOf(one)])
  return {
    networks: networks.map(({ name }) => name),
    ...(settings.length > 0 && { settings: Object.fromEntries(settings) }),
    volumes: Object.fromEntries(volumes),
  }
}

export function tmpfsTargetsOf({ tmpfs = [] }: ComposeService = {}): readonly string[] {
  return tmpfs.map(one => one.replace(/\/?(:.*)?$/, ''))
}

export function replicaCountOf({ scale, deploy }: ComposeService): number {
  return scale ?? deploy?.replicas ?? 1
}

function roleOf(
  name: string,
  service: ComposeService,
  all: readonly ComposeService[],
): ServiceTraits['role'] {
  const { restart, ports = [], healthcheck } = service
  if (all.some(one => one.depends_on?.[name]?.condition === 'service_completed_successfully'))
    return 'awaited'
  if (restart === 'no') return 'job'
  const isChecked =
    healthcheck !== undefined && healthcheck.disable !== true && healthcheck.test?.[0] !== 'NONE'
  const serves = ports.length > 0 || isChecked || all.some(one => one.network_mode === `service:${name}`)
  return serves || restart === 'always' || restart === 'unless-stopped' ? 'lasting' : undefined
}

function tagOf(service: ComposeService, all: readonly ComposeService[]): ServiceTraits['tag'] {
  const { image, platform, pull_policy: policy } = service
  if (image === undefined || image.includes('@') || policy === 'never') return undefined
  if (all.some(one => one.image === image && one.build !== undefined)) return undefined
  return { name: image, isAlways: policy === 'always', ...(platform === undefined ? {} : { platform }) }
}

export interface ContentDigestOptions {
  /** The release's folder. */
  readonly folder: string
  /** Values of the variables that `variablesOf` returns. */
  readonly values: Readonly<Record<string, string>>
  /** The digests appear in labels. Without a salt, a password would have the same digest everywhere. */
  readonly salt: string
}

/** Returns the files that supply the configs and secrets of the services to run. */
export function contentFilesOf(model: ComposeModel): readonly string[] {
  return Object.values(servicesToRun(model)).flatMap(service =>
    (['configs', 'secrets'] as const).flatMap(kind =>
      (service[kind] ?? []).flatMap(({ source }) => model[kind]?.[source]?.file ?? []),
    ),
  )
}

/** Returns the variables that supply the content of configs and secrets. */
export function variablesOf({ configs = {}, secrets = {} }: ComposeModel): readonly string[] {
  return [...Object.values(configs), ...Object.values(secrets)].flatMap(
    ({ environment }) => environment ?? [],
  )
}

/**
 * Returns a digest of the configs and secrets of each service that has any. Compose compares only their names, and
 * would leave a container with the old content.
 */
export async function contentDigests(
  model: ComposeModel,
  { folder, values, salt }: ContentDigestOptions,
): Promise<Readonly<Record<string, string>>> {
  const contentOf = async ({ content, environment, file }: ContentSource = {}) => {
    if (file === undefined) return environment === undefined ? content : values[environment]
    // Hash the content, so that a database is not recreated for each release.
    const text = await readFile(file, 'base64').catch(() => fingerprintOf(file))
    return [relative(folder, file), text]
  }
  const digests: Record<string, string> = {}
  for (const [name, { configs = [], secrets = [] }] of Object.entries(model.services ?? {})) {
    const given = [
      ...configs.map(({ source }) => model.configs?.[source]),
      ...secrets.map(({ source }) => model.secrets?.[source]),
    ]
    if (given.length === 0) continue
    const contents = JSON.stringify(await Promise.all(given.map(contentOf)))
    digests[name] = createHmac('sha256', salt).update(contents).digest('hex').slice(0, 16)
  }
  return digests
}

/**
 * Docker can mount paths that konta cannot read. Such a file is identified by its size and modification time, and a
 * folder by its path.
 */
async function fingerprintOf(file: string): Promise<string> {
  const stats = await stat(file).catch(() => undefined)
  return stats?.isFile() === true ? `${stats.size} ${stats.mtimeMs}` : file
}
