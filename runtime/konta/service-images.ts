import { createHash } from 'node:crypto'
import type { ComposeService } from './compose-model.ts'
import { type CommandResult, runCommand } from './run-command.ts'
import type { Release } from './state.ts'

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
