import { createHmac } from 'node:crypto'
import { readFile, stat } from 'node:fs/promises'
import { relative } from 'node:path'
import type { ServiceTraits, Traits } from './state.ts'

/** What Docker Compose reads in a compose file, as far as konta looks into it. */
export interface ComposeModel {
  readonly services?: Readonly<Record<string, ComposeService>>
  readonly configs?: Readonly<Record<string, GivenFile>>
  readonly secrets?: Readonly<Record<string, GivenFile>>
}

/** Where a config or a secret has its content from. */
export interface GivenFile {
  readonly content?: string
  readonly environment?: string
  readonly file?: string
}

export interface ComposeService {
  readonly image?: string
  readonly build?: { readonly args?: object }
  readonly pull_policy?: string
  readonly platform?: string
  /** A program of this server stands for the service: it has no container. */
  readonly provider?: object
  readonly restart?: string
  readonly ports?: readonly object[]
  readonly healthcheck?: { readonly disable?: boolean; readonly test?: readonly string[] }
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
}

/** As `docker compose config` prints it: with each dollar doubled, so that it can be read again. */
export function parseModel(text: string): ComposeModel {
  return JSON.parse(text.replaceAll('$$', () => '$')) as ComposeModel
}

/** The same way back. */
export function modelText(model: object): string {
  return JSON.stringify(model).replaceAll('$', () => '$$')
}

/** Services that shall have containers: people turn one off by giving it none. */
export function servicesToRun({ services = {} }: ComposeModel): Readonly<Record<string, ComposeService>> {
  return Object.fromEntries(
    Object.entries(services).filter(([, one]) => countOf(one) !== 0 && one.provider === undefined),
  )
}

/** What later passes have to know of these services. Those in `running` were seen to go on in the release before. */
export function traitsOf(
  services: Readonly<Record<string, ComposeService>>,
  running: readonly string[] = [],
): Traits {
  const all = Object.values(services)
  const traits = Object.entries(services).map(([name, service]): [string, ServiceTraits] => {
    const role = roleOf(name, service, all) ?? (running.includes(name) ? 'lasting' : undefined)
    const tag = tagOf(service, all)
    return [name, { count: countOf(service), ...(role && { role }), ...(tag && { tag }) }]
  })
  return Object.fromEntries(traits)
}

function countOf({ scale, deploy }: ComposeService): number {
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

export interface GivenOptions {
  /** Of the release. */
  readonly folder: string
  /** Of the variables that `variablesOf` names. */
  readonly values: Readonly<Record<string, string>>
  /** The digests stand in labels: without it the same password would have the same one everywhere. */
  readonly salt: string
}

/** Variables from which configs and secrets take their content. */
export function variablesOf({ configs = {}, secrets = {} }: ComposeModel): readonly string[] {
  return [...Object.values(configs), ...Object.values(secrets)].flatMap(
    ({ environment }) => environment ?? [],
  )
}

/**
 * For each service that has configs or secrets, a digest of what is in them. Compose compares their names alone, and
 * would leave a container with the old content.
 */
export async function givenDigests(
  model: ComposeModel,
  { folder, values, salt }: GivenOptions,
): Promise<Readonly<Record<string, string>>> {
  const contentOf = async ({ content, environment, file }: GivenFile = {}) => {
    if (file === undefined) return environment === undefined ? content : values[environment]
    // By what is in it, so that a database is not made anew for each release.
    const text = await readFile(file, 'base64').catch(() => markOf(file))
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

/** Docker can mount what konta may not read: such a file goes by its size and time, a folder by its path. */
async function markOf(file: string): Promise<string> {
  const stats = await stat(file).catch(() => undefined)
  return stats?.isFile() === true ? `${stats.size} ${stats.mtimeMs}` : file
}
