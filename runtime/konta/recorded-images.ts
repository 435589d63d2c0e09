// Gets a release's recorded images back after a prune has removed them.

import { reasonOf, runCommand } from '../lib/ports/node/run-command.ts'
import type { ComposeService } from './compose-model.ts'
import { imageIdsOf, imageOf, namesIn, pullImage } from './images.ts'
import type { KontaState, Release } from './state.ts'

/** An image has one digest for each repository that it was pulled from or pushed to. */
const DIGESTS_MAX = 5

type Digests = NonNullable<KontaState['imageDigests']>

/** Returns the registry digests of every release's images. A known digest outlives its local image. */
export async function imageDigestsOf({ apps, imageDigests = {} }: KontaState): Promise<Digests> {
  const ids = [...new Set(Object.values(apps).flatMap(imageIdsOf))]
  const unknown = ids.filter(id => imageDigests[id] === undefined)
  const known = { ...imageDigests }
  if (unknown.length > 0) {
    // Docker reports an error for a missing image, but still returns the others.
    const format = '--format={{.Id}}{{range .RepoDigests}} {{.}}{{end}}'
    const { stdout } = await runCommand('docker', ['image', 'inspect', format, ...unknown])
    for (const [id = '', ...digests] of stdout.split('\n').map(line => line.split(' ')))
      if (digests.length > 0) known[id] = digests
  }
  return Object.fromEntries(Object.entries(known).filter(([id]) => ids.includes(id)))
}

/** An image that a service ran in a release, and that is no longer on this server. */
export interface RemovedImage {
  readonly service: string
  readonly id: string
  /** Whether the release builds it. */
  readonly isBuilt: boolean
  /** Why it could not be pulled. */
  readonly problem: string
}

export interface RecoverOptions {
  readonly project: string
  readonly services: Readonly<Record<string, ComposeService>>
  readonly digests: Digests
  /** Called with each pulled image before any container uses it. */
  readonly onPulled: (id: string) => Promise<void>
}

/** Pulls the missing images by digest. Returns those that are still missing. */
export async function recoverImages(
  images: Release['images'],
  { project, services, digests, onPulled }: RecoverOptions,
): Promise<readonly RemovedImage[]> {
  const built = Object.entries(services).flatMap(([name, { image = `${project}-${name}`, build }]) =>
    build === undefined ? [] : [image],
  )
  const removed: RemovedImage[] = []
  for (const [service, id] of Object.entries(images)) {
    const declared = services[service]
    if (declared === undefined || (await imageOf(id)) !== '') continue
    const isBuilt = built.includes(declared.image ?? `${project}-${service}`)
    const problem = isBuilt ? 'it was built on this server' : await pullById(id, digests[id] ?? [], declared)
    if (problem === undefined) await onPulled(id)
    else removed.push({ service, id, isBuilt, problem })
  }
  return removed
}

/** Tries the service's own repository first. Returns the first problem if no registry supplies the image. */
async function pullById(
  id: string,
  digests: readonly string[],
  { image = '', platform, pull_policy: policy }: ComposeService,
): Promise<string | undefined> {
  if (digests.length === 0) return 'no registry digest is recorded for it'
  if (policy === 'never') return `pull_policy: never forbids pulling ${digests[0]}`
  const repository = image.replace(/(:[^/@]*)?(@.*)?$/, '')
  const isOwn = (digest: string) => Number(digest.startsWith(`${repository}@`))
  const problems: string[] = []
  for (const digest of digests.toSorted((a, b) => isOwn(b) - isOwn(a)).slice(0, DIGESTS_MAX)) {
    const result = await pullImage(digest, platform)
    if ((await imageOf(id)) !== '') return undefined
    problems.push(`cannot pull ${digest}: ${result.code === 0 ? 'it is another image' : reasonOf(result)}`)
  }
  return problems[0]
}

export interface SubstituteOptions extends Pick<RecoverOptions, 'project' | 'services'> {
  /** The image names that the release recorded. */
  readonly names: Release['names']
  /** The images that the rollback must get away from. */
  readonly others: readonly string[]
}

/**
 * Returns the first removed image for which a rollback has no substitute, after the usual pulls and builds. A tag must
 * have supplied that very image. A build is rarely reproducible, so it may differ, but it needs the recorded arguments
 * and must not yield the image of another release.
 */
export async function withoutSubstitute(
  removed: readonly RemovedImage[],
  { project, services, names = {}, others }: SubstituteOptions,
): Promise<RemovedImage | undefined> {
  const current = namesIn(project, services)
  for (const one of removed) {
    const { service, id, isBuilt } = one
    if ((await imageOf(id)) !== '') continue
    if (!isBuilt) return one
    if ((names[service] ?? current[service]) !== current[service])
      return { ...one, problem: 'its name or its build arguments have changed' }
    if (others.includes(await imageOf(services[service]?.image ?? `${project}-${service}`)))
      return { ...one, problem: 'a new build yields the image of another release' }
  }
  return undefined
}

/** Returns the first removed image whose tag now supplies one of the `rejected` images. */
export async function withRejectedTag(
  removed: readonly RemovedImage[],
  services: RecoverOptions['services'],
  rejected: readonly string[],
): Promise<RemovedImage | undefined> {
  for (const one of removed) {
    const tag = services[one.service]?.image
    if (tag !== undefined && rejected.includes(await imageOf(tag)))
      return { ...one, problem: `${one.problem}, and the current image of its tag did not become healthy` }
  }
  return undefined
}

export function removedImageProblem(
  app: string,
  { service, id, problem }: RemovedImage,
  isPinned: boolean,
): string {
  const image = id.replace('sha256:', '').slice(0, 12)
  const unpin = isPinned ? ` and run \`konta unpin ${app}\`` : ''
  return `the image ${image} of ${service} is no longer on this server (${problem}): restore it with docker pull or docker load, choose another release with \`konta rollback ${app} --to COMMIT\`, or commit a working image${unpin}`
}
