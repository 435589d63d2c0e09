// Manages service images: reuse, build and pull, tag updates, and removal.

import { createHash } from 'node:crypto'
import type { ComposeService } from './compose-model.ts'
import { type CommandResult, reasonOf, runCommand } from '../lib/ports/node/run-command.ts'
import type { AppState, KontaState, Release } from './state.ts'
import type { Log } from './settings.ts'

/** A pull may take any time as long as Docker reports progress. A stalled pull would block all others. */
export const PULL_SILENCE_MS = 5 * 60_000
/** A pull, build or job is stopped after a day, even if it makes progress. */
export const WORK_TIMEOUT_MS = 24 * 3_600_000

type Services = Readonly<Record<string, ComposeService>>

/** Returns each service's image name. A built image's name includes a digest of its build arguments. */
export function namesIn(project: string, services: Services): Readonly<Record<string, string>> {
  const names = Object.entries(services).map(([service, { image = `${project}-${service}`, build }]) => {
    const args = JSON.stringify(build?.args ?? {})
    if (args === '{}') return [service, image]
    // Build arguments may contain secrets.
    return [service, `${image} ${createHash('sha256').update(args).digest('hex').slice(0, 12)}`]
  })
  return Object.fromEntries(names)
}

/** Returns the IDs of the images of all releases that an application can run or roll back to. */
export function imageIdsOf({ good, pin, history }: AppState): readonly string[] {
  const releases = [good, pin, ...history.map(({ release }) => release)]
  return releases.flatMap(release => Object.values(release?.images ?? {}))
}

/** Returns those of a release's images that are on this server. */
export async function presentImages(images: Release['images']): Promise<Release['images']> {
  const found = await Promise.all(
    Object.entries(images).map(async ([service, id]) => ((await imageOf(id)) !== '' ? [[service, id]] : [])),
  )
  return Object.fromEntries(found.flat())
}

/** Returns the services that now name a different image than the release had, for example through the server's .env. */
export function servicesWithChangedImage(
  { images = {}, names: before = {} }: Partial<Pick<Release, 'images' | 'names'>>,
  names: Readonly<Record<string, string>>,
): readonly string[] {
  return Object.keys(images).filter(service => (before[service] ?? names[service]) !== names[service])
}

export interface ObtainOptions {
  readonly project: string
  /** The services that have no image to reuse. */
  readonly services: Services
  /** Both act on the named services. */
  readonly build: (services: readonly string[]) => Promise<CommandResult>
  readonly pull: (services: readonly string[]) => Promise<CommandResult>
}

export interface ObtainedImages {
  /** IDs of the images that are new on this server. */
  readonly images: readonly string[]
  /** Names that now point to a different image, with its ID. */
  readonly names: Readonly<Record<string, string>>
  /** The command that failed, if any. */
  readonly failure?: CommandResult
}

/**
 * Pulls and builds images in advance. `up` would do so only for missing images, and not before it touches running
 * containers.
 */
export async function obtainImages({
  project,
  services,
  build,
  pull,
}: ObtainOptions): Promise<ObtainedImages> {
  const wanted = Object.entries(services).map(([name, { image = `${project}-${name}`, ...service }]) => ({
    name,
    image,
    ...service,
  }))
  const currentImageIds = () => Promise.all(wanted.map(({ image }) => imageOf(image)))
  const before = await currentImageIds()
  const built = wanted.filter(one => one.build !== undefined)
  const own = new Set(built.map(({ image }) => image))
  const pulled = wanted.filter(
    ({ image, pull_policy }, index) =>
      // No registry has an image that another service is about to build.
      !own.has(image) && (before[index] === '' || pull_policy === 'always'),
  )
  let failure: CommandResult | undefined
  for (const [bring, some] of [[build, built] as const, [pull, pulled] as const]) {
    if (some.length === 0 || failure !== undefined) continue
    const made = await bring(some.map(({ name }) => name))
    if (made.code !== 0) failure = made
  }
  const after = await currentImageIds()
  const images = after.filter(id => id !== '' && !before.includes(id))
  const given = wanted.flatMap(({ image }, index) => {
    const id = after[index] ?? ''
    return id === '' || id === before[index] ? [] : [[image, id] as const]
  })
  return { images, names: Object.fromEntries(given), ...(failure === undefined ? {} : { failure }) }
}

/** Returns the image ID for a tag, or an empty string if there is no local image. */
export async function imageOf(tag: string): Promise<string> {
  return (await runCommand('docker', ['image', 'inspect', '--format', '{{.Id}}', tag])).stdout.trim()
}

export function pullImage(name: string, platform: string | undefined): Promise<CommandResult> {
  const args = ['pull', ...(platform === undefined ? [] : [`--platform=${platform}`]), '--', name]
  return runCommand('docker', args, { timeoutMs: WORK_TIMEOUT_MS, silenceMs: PULL_SILENCE_MS })
}

export interface FollowTagsOptions {
  /** Also follows the tags of services without `pull_policy: always`. */
  readonly followTags: boolean
  readonly log: Log
  /** Called with each pulled image before any container uses it. */
  readonly onImages: (app: string, obtained: Pick<ObtainedImages, 'images' | 'names'>) => Promise<void>
}

/**
 * Pulls each tag that these releases follow, once. Returns, by application, the services whose tag now points to
 * another image, with its ID. An unreachable registry changes nothing.
 */
export async function newerImages(
  releases: ReadonlyMap<string, Release>,
  { followTags, log, onImages }: FollowTagsOptions,
): Promise<Readonly<Record<string, Release['images']>>> {
  const pulled = new Set<string>()
  const newer: Record<string, Release['images']> = {}
  for (const [app, { traits = {}, images }] of releases)
    for (const [service, { tag }] of Object.entries(traits)) {
      const runs = images[service]
      if (tag === undefined || runs === undefined) continue
      const { name, platform, isAlways } = tag
      if (!isAlways && !(followTags && (await isFromRegistry(runs)))) continue
      const before = await imageOf(name)
      if (!pulled.has(`${name} ${platform}`)) {
        pulled.add(`${name} ${platform}`)
        const result = await pullImage(name, platform)
        if (result.code !== 0) log(`${app}: cannot check for a newer ${name}: ${reasonOf(result)}`, 'warn')
      }
      const id = await imageOf(name)
      if (id === '' || id === runs) continue
      if (id !== before) await onImages(app, { images: [id], names: { [name]: id } })
      newer[app] = { ...newer[app], [service]: id }
    }
  return newer
}

/** A locally built image is never pulled, because a third party may have published an image with that name. */
async function isFromRegistry(id: string): Promise<boolean> {
  const { stdout } = await runCommand('docker', ['image', 'inspect', '--format', '{{len .RepoDigests}}', id])
  return Number(stdout) > 0
}

/**
 * Removes images that konta pulled or built and that no rollback target needs. Removes only konta's own tags, so an
 * image that a user tagged stays. Never forces Docker, which refuses to remove an image in use. Returns the remaining
 * images.
 */
export async function removeImages({
  images = {},
  imageNames = {},
  apps,
}: KontaState): Promise<Required<Pick<KontaState, 'images' | 'imageNames'>>> {
  const needed = new Set(Object.values(apps).flatMap(imageIdsOf))
  const left: Record<string, string> = {}
  for (const [id, app] of Object.entries(images)) {
    const state = apps[app]?.state ?? 'healthy'
    // An unhealthy application may be retried, and an image can take an hour to build.
    const isSettled = state === 'healthy' || state === 'pinned'
    if (needed.has(id) || !isSettled || !(await remove(id, imageNames[id] ?? []))) left[id] = app
  }
  const names = Object.entries(imageNames).filter(([id]) => left[id] !== undefined)
  return { images: left, imageNames: Object.fromEntries(names) }
}

/** Returns whether nothing of ours remains. */
async function remove(id: string, given: readonly string[]): Promise<boolean> {
  const seen = await runCommand('docker', ['image', 'inspect', '--format', '{{json .RepoTags}}', id])
  if (seen.code !== 0) return isGone(seen.stderr)
  const names = (JSON.parse(seen.stdout) ?? []) as readonly string[]
  const own = names.filter(name => given.some(one => normalizeImageName(one) === name))
  // An older konta stored no names. Docker removes an image by ID only if it has at most one name.
  const isByName = names.length > 0 && given.length > 0
  if (isByName && own.length === 0) return true
  const { code, stderr } = await runCommand('docker', ['image', 'rm', ...(isByName ? own : [id])])
  return code === 0 || isGone(stderr)
}

function isGone(output: string): boolean {
  return /no such image/i.test(output)
}

/** Normalizes a name as Docker lists it: without the default registry, and with a tag. */
function normalizeImageName(name: string): string {
  const short = name.replace(/^(index\.)?docker\.io\/(library\/)?/, '')
  return /:[^/]*$/.test(short) ? short : `${short}:latest`
}
