import type { StateView } from '../../core/kernel/kernel-state.ts'
import { type ManifestDocument, plainDocumentsOfKind } from '../../core/manifest/manifest-document.ts'
import type { OfferSpec } from '../../../actors/deployment/offer.ts'
import { isGoverned } from '../../core/governance/access.ts'
import type { DeploymentSpec, DeploymentContext } from '../../../actors/deployment/context.ts'
import { isPathHidden } from '../../core/governance/reader.ts'
import { contextOf, contextAt } from '../../core/kernel/actor-record.ts'
import { hasDependents } from './dependencies.ts'
import { blockingProblemOf } from './output-drift.ts'
import { deploymentStateAddress } from '../../../actors/domain/addresses.ts'
import { fallbackFor } from './orders.ts'
import { declaredDocument } from '../../core/leader/state-queries.ts'

const USED_NAMED_MAX = 3

/** Warns about offers and deployments that are valid but likely mistakes. */
export function deploymentWarnings(
  view: StateView,
  shownTo: string,
  documents: readonly ManifestDocument[],
): readonly string[] {
  const open = plainDocumentsOfKind(documents, 'offer')
    .filter(({ spec }) => (spec as unknown as OfferSpec).engines.some(({ runners }) => runners === undefined))
    .map(
      ({ name }) =>
        `offer ${name} does not specify a runners group: any node with --engine may run it${isGoverned(view) ? ', and its deployments in a Namespace will not start' : ''}`,
    )
  const alike = plainDocumentsOfKind(documents, 'deployment').flatMap(({ name: path, spec: given }) => {
    const spec = given as unknown as DeploymentSpec
    const isDuplicate = ({ path: at, declared: { spec: other } }: DeploymentContext): boolean =>
      at !== path &&
      other.uses === spec.uses &&
      other.prefix === spec.prefix &&
      (other.for ?? []).some(group => spec.for?.includes(group)) &&
      !isPathHidden(view, shownTo, at)
    if (!view.list('stack').some(record => isDuplicate(contextOf(record)))) return []
    return [
      `a group of ${path} already has another ${spec.uses} deployment with the same output names: set a prefix on one of them`,
    ]
  })
  const used = plainDocumentsOfKind(documents, 'deployment').flatMap(({ name: path }) =>
    hasDependents(view, path) && !isPathHidden(view, shownTo, path)
      ? `if the outputs of ${path} change, dependent deployments are planned again (see konor get dependencies ${path})`
      : [],
  )
  const fixed = plainDocumentsOfKind(documents, 'deployment').flatMap(({ name: path }) => {
    const stack = contextAt(view, deploymentStateAddress(path))
    if (
      stack === undefined ||
      blockingProblemOf(stack)?.is !== 'drifted' ||
      isPathHidden(view, shownTo, path)
    )
      return []
    const inGit =
      stack.delivery === undefined
        ? ''
        : ' in the cluster. A manual change to its files in Git blocks the operation'
    return `${path} has drifted: changing its values or version also reverts the manual changes${inGit}`
  })
  const older = plainDocumentsOfKind(documents, 'deployment').flatMap(({ name: path, spec: given }) => {
    const { uses, version } = given as unknown as DeploymentSpec
    const newest = declaredDocument(view, 'offer', uses)?.head.version ?? 0
    const fallback = fallbackFor(view, uses, newest)
    const isMade = (contextAt(view, deploymentStateAddress(path))?.applied ?? null) !== null
    if (fallback === undefined || version !== undefined || isMade || isPathHidden(view, shownTo, path))
      return []
    return `the upgrade of ${uses} to version ${newest} was rolled back, so ${path} uses version ${fallback}`
  })
  return [...open, ...alike, ...[fixed, older, used].flatMap(some => some.slice(0, USED_NAMED_MAX))]
}
