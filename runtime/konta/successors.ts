// The rule that decides whether a mount may be the successor of abandoned data.

import { basename } from 'node:path'
import { overlaps } from './folder-files.ts'
import { type Mount, withoutTag } from './storage-record.ts'

const ENOUGH = 3

/** An older konta recorded this in place of the name of a pinned image. It may be any program. */
const PINNED = 'sha256'

export interface Abandoned {
  readonly old: Mount
  readonly project: string
  readonly isRelated: boolean
}

/** Returns the candidates that resemble the data's service and mount the most, if they resemble them enough. */
export function successorsOf(data: Abandoned, project: string, candidates: readonly Mount[]): Mount[] {
  const scores = candidates.map(next => likeness(data, project, next))
  const best = Math.max(ENOUGH, ...scores)
  const closest = candidates.filter((_, index) => scores[index] === best)
  const heirs = closest.filter(next => next.source === data.old.source)
  return heirs.length > 0 ? heirs : closest
}

/** Returns an image's name without its registry and tag. A built image that is named after the project has none. */
export function programOf(project: string, service: string, image = `${project}-${service}`): string {
  return withoutTag(image) === `${project}-${service}` ? '' : basename(withoutTag(image))
}

/**
 * Weighs the signs. Related data is from the current release of the same application, or of one that it replaces.
 * Any other sign then suffices. Otherwise it takes the program and one more sign, or the other three.
 */
function likeness({ old, project, isRelated }: Abandoned, nextProject: string, next: Mount): number {
  const before = programOf(project, old.service, old.image)
  const now = programOf(nextProject, next.service, next.image)
  const hasTarget = overlaps(old.target, next.target)
  const hasName = storageName(project, old) === storageName(nextProject, next)
  // A service's other mounts are no evidence for this one.
  if (!hasTarget && !hasName && next.source !== old.source) return 0
  const isUnknownProgram = before === PINNED || (before === '' && now === '')
  const strong = [isRelated, before === now && now !== '']
  const weak = [isUnknownProgram, old.service === next.service, hasTarget, hasName]
  return 2 * strong.filter(Boolean).length + weak.filter(Boolean).length
}

function storageName(project: string, { kind, source, target }: Mount): string {
  if (kind === 'anonymous') return target
  return source.startsWith(`${project}_`) ? source.slice(project.length + 1) : basename(source)
}
