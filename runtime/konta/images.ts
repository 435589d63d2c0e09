// The images of services: which are kept, how they are built and pulled, newer ones under a tag, and their removal.

import { createHash } from 'node:crypto'
import type { ComposeService } from './compose-model.ts'
import { type CommandResult, reasonOf, runCommand } from '../lib/ports/node/run-command.ts'
import type { KontaState, Release } from './state.ts'
import type { Say } from './settings.ts'

/** A download is as long as it is, but Docker tells how far it has come: one that stalls holds up all others. */
export const PULL_SILENCE_MS = 5 * 60_000
/** A pull, a build or a job ends after a day, even while it makes progress. */
export const WORK_TIMEOUT_MS = 24 * 3_600_000

type Services = Readonly<Record<string, ComposeService>>

/** The image that each service asks for, by its name; for one that is built, with a digest of its arguments. */
export function namesIn(app: string, services: Services): Readonly<Record<string, string>> {
  const names = Object.entries(services).map(([service, { image = `${app}-${service}`, build }]) => {
    const args = JSON.stringify(build?.args ?? {})
    if (args === '{}') return [service, image]
    // They may hold secrets.
    return [service, `${image} ${createHash('sha256').update(args).digest('hex').slice(0, 12)}`]
  })
  return Object.fromEntries(names)
}

/**
 * Images of a release that run again, by id. Those that somebody removed are made anew, as well as it goes.
 */
export async function imagesToKeep(
  images: Release['images'],
  others: readonly string[],
): Promise<Release['images']> {
  const found = await Promise.all(
    Object.entries(images).map(async ([service, id]) =>
      !others.includes(service) && (await imageOf(id)) !== '' ? [[service, id]] : [],
    ),
  )
  return Object.fromEntries(found.flat())
}

/** Services that ask for another image than the release had: the .env on this server may say which. */
export function askingForOthers(
  { images = {}, names: before = {} }: Partial<Pick<Release, 'images' | 'names'>>,
  names: Readonly<Record<string, string>>,
): readonly string[] {
  return Object.keys(images).filter(service => (before[service] ?? names[service]) !== names[service])
}

export interface BringOptions {
  readonly app: string
  /** Those that have no image to keep. */
  readonly services: Services
  /** Of the services that are named. */
  readonly build: (services: readonly string[]) => Promise<CommandResult>
  readonly pull: (services: readonly string[]) => Promise<CommandResult>
}

export interface Brought {
  /** Ids of images that were not here before. */
  readonly images: readonly string[]
  /** Names that mean another image than before, and its id. */
  readonly names: Readonly<Record<string, string>>
  /** What went wrong, if anything. */
  readonly failure?: CommandResult
}

/** Pulls and builds what `up` would bring only where there is no image at all, and not before it touches what runs. */
export async function bringImages({ app, services, build, pull }: BringOptions): Promise<Brought> {
  const wanted = Object.entries(services).map(([name, { image = `${app}-${name}`, ...service }]) => ({
    name,
    image,
    ...service,
  }))
  const idsNow = () => Promise.all(wanted.map(({ image }) => imageOf(image)))
  const before = await idsNow()
  const built = wanted.filter(one => one.build !== undefined)
  const own = new Set(built.map(({ image }) => image))
  const pulled = wanted.filter(
    ({ image, pull_policy }, index) =>
      // No registry has what another service is about to build.
      !own.has(image) && (before[index] === '' || pull_policy === 'always'),
  )
  let failure: CommandResult | undefined
  for (const [bring, some] of [[build, built] as const, [pull, pulled] as const]) {
    if (some.length === 0 || failure !== undefined) continue
    const made = await bring(some.map(({ name }) => name))
    if (made.code !== 0) failure = made
  }
  const after = await idsNow()
  const images = after.filter(id => id !== '' && !before.includes(id))
  const given = wanted.flatMap(({ image }, index) => {
    const id = after[index] ?? ''
    return id === '' || id === before[index] ? [] : [[image, id] as const]
  })
  return { images, names: Object.fromEntries(given), ...(failure === undefined ? {} : { failure }) }
}

/** The id of the image that a tag means; empty when there is none here. */
export async function imageOf(tag: string): Promise<string> {
  return (await runCommand('docker', ['image', 'inspect', '--format', '{{.Id}}', tag])).stdout.trim()
}

export interface Following {
  /** Also services without `pull_policy: always` follow their tags. */
  readonly followTags: boolean
  readonly say: Say
  /** Told of an image that was pulled, before anything runs with it. */
  readonly onImages: (app: string, brought: Pick<Brought, 'images' | 'names'>) => Promise<void>
}

/**
 * Pulls the tags that these releases follow, each once. Resolves with the services, by application, whose tag means
 * another image than they run, and its id. A registry that does not answer changes nothing.
 */
export async function newerImages(
  releases: ReadonlyMap<string, Release>,
  { followTags, say, onImages }: Following,
): Promise<Readonly<Record<string, Release['images']>>> {
  const pulled = new Set<string>()
  const newer: Record<string, Release['images']> = {}
  for (const [app, { traits = {}, images }] of releases)
    for (const [service, { tag }] of Object.entries(traits)) {
      const runs = images[service]
      if (tag === undefined || runs === undefined) continue
      const { name, platform, isAlways } = tag
      if (!isAlways && !(followTags && (await isFromRegistry(runs)))) continue
      const args = [...(platform === undefined ? [] : [`--platform=${platform}`]), '--', name]
      const before = await imageOf(name)
      if (!pulled.has(args.join(' '))) {
        pulled.add(args.join(' '))
        const result = await runCommand('docker', ['pull', ...args], {
          timeoutMs: WORK_TIMEOUT_MS,
          silenceMs: PULL_SILENCE_MS,
        })
        if (result.code !== 0) say(`${app}: cannot check for a newer ${name}: ${reasonOf(result)}`, 'warn')
      }
      const id = await imageOf(name)
      if (id === '' || id === runs) continue
      if (id !== before) await onImages(app, { images: [id], names: { [name]: id } })
      newer[app] = { ...newer[app], [service]: id }
    }
  return newer
}

/** An image that was made on this server is asked of no registry: a stranger may have one of that name there. */
async function isFromRegistry(id: string): Promise<boolean> {
  const { stdout } = await runCommand('docker', ['image', 'inspect', '--format', '{{len .RepoDigests}}', id])
  return Number(stdout) > 0
}

/**
 * Removes images that konta brought here and no release needs that one could go back to. Only names that konta gave are
 * removed, so an image that somebody else named stays. Docker is never forced: it refuses where a container has the
 * image. Resolves with what is left.
 */
export async function removeImages({
  images = {},
  imageNames = {},
  apps,
}: KontaState): Promise<Required<Pick<KontaState, 'images' | 'imageNames'>>> {
  const releases = Object.values(apps).flatMap(({ good, pin, history }) => [
    good,
    pin,
    ...history.map(({ release }) => release),
  ])
  const needed = new Set(releases.flatMap(release => Object.values(release?.images ?? {})))
  const left: Record<string, string> = {}
  for (const [id, app] of Object.entries(images)) {
    const state = apps[app]?.state ?? 'healthy'
    // What is not well may be tried again, and an image can take an hour.
    const isSettled = state === 'healthy' || state === 'pinned'
    if (needed.has(id) || !isSettled || !(await remove(id, imageNames[id] ?? []))) left[id] = app
  }
  const names = Object.entries(imageNames).filter(([id]) => left[id] !== undefined)
  return { images: left, imageNames: Object.fromEntries(names) }
}

/** Whether nothing of ours is left. */
async function remove(id: string, given: readonly string[]): Promise<boolean> {
  const seen = await runCommand('docker', ['image', 'inspect', '--format', '{{json .RepoTags}}', id])
  if (seen.code !== 0) return isGone(seen.stderr)
  const names = (JSON.parse(seen.stdout) ?? []) as readonly string[]
  const own = names.filter(name => given.some(one => listedAs(one) === name))
  // An older konta remembered no names. By its id Docker removes an image that has one name at most.
  const isByName = names.length > 0 && given.length > 0
  if (isByName && own.length === 0) return true
  const { code, stderr } = await runCommand('docker', ['image', 'rm', ...(isByName ? own : [id])])
  return code === 0 || isGone(stderr)
}

function isGone(said: string): boolean {
  return /no such image/i.test(said)
}

/** As Docker lists a name: without its own registry, and with a tag. */
function listedAs(name: string): string {
  const short = name.replace(/^(index\.)?docker\.io\/(library\/)?/, '')
  return /:[^/]*$/.test(short) ? short : `${short}:latest`
}
