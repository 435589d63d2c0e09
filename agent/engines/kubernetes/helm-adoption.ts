import { isDeepStrictEqual } from 'node:util'
import type { PlanNote } from '../../../actors/domain/engine-plan.ts'
import type { Planning } from './cluster-engine.ts'
import { hooksOf } from './helm-hooks.ts'
import { DEPLOYMENT_LABEL, objectsOf, type Release, type Revision } from './helm-release.ts'
import { failure } from './objects.ts'
import { planNote } from './plan-steps.ts'
import { isMap } from '../../../actors/domain/is-map.ts'

/** Helm's own naming rule. It also prevents the name from being parsed as a flag or a label selector. */
const RELEASE_NAME = /^(?=.{1,53}$)[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/

/** The release that a plan targets. */
export interface ReleaseChoice {
  readonly release: string
  readonly home: string
  /** The operation adopts an existing release, or an earlier adoption failed before it changed anything. */
  readonly isAdopting: boolean
}

export function chooseRelease({ engineContext, names, state, isDestroy }: Planning): ReleaseChoice {
  const adopt = isDestroy ? undefined : engineContext.flags.adopt
  const known = state.release ?? names.name
  if (adopt !== undefined && !RELEASE_NAME.test(adopt))
    throw failure({ summary: `--adopt ${adopt}: not a valid Helm release name` })
  if (adopt !== undefined && adopt !== known && state.objects.length > 0)
    throw failure({ summary: `--adopt ${adopt}: the deployment already has the release ${known}` })
  const home = state.isAdopting === true ? names.namespace : (state.namespace ?? names.namespace)
  if (home !== names.namespace && !isDestroy)
    throw failure({
      summary: `cannot move the release from ${home} to ${names.namespace}: delete the deployment first`,
    })
  return { release: adopt ?? known, home, isAdopting: adopt !== undefined || state.isAdopting === true }
}

/** Returns the deployment that manages a release. The adoption survives a rollback to an earlier revision. */
export function managerOf(revisions: readonly Revision[]): string | undefined {
  return revisions.map(({ record }) => record.metadata.labels?.[DEPLOYMENT_LABEL]).find(Boolean)
}

/** Throws unless the deployment may modify the release. Errors never name another team's deployment. */
export function refuseUnavailable(
  { release, home, isAdopting }: ReleaseChoice,
  deployment: string,
  revisions: readonly Revision[],
): void {
  const [address, manager, newest] = [`release/${release}`, managerOf(revisions), revisions[0]]
  const label = `kubectl label secrets --namespace=${home} --selector=owner=helm,name=${release}`
  if (isAdopting && (newest === undefined || newest.status === 'uninstalled')) {
    const detail = `Check the name with helm list --namespace=${home}. The offer's \`namespace\` selects the namespace`
    throw failure({
      address,
      summary: `cannot adopt the Helm release: not found in the namespace ${home}`,
      detail,
    })
  }
  if (newest === undefined) return
  if (isAdopting && manager !== undefined && manager !== deployment) {
    const detail = `If that deployment was deleted with --forget, remove its label: ${label} ${DEPLOYMENT_LABEL}-`
    throw failure({ address, summary: 'another deployment manages this release', detail })
  }
  if (!isAdopting && manager !== deployment) {
    const detail = `Uninstall it, or transfer it to this deployment: ${label} --overwrite ${DEPLOYMENT_LABEL}=${deployment}`
    throw failure({ address, summary: 'it already exists and does not belong to this deployment', detail })
  }
  if (newest.status.startsWith('pending-') && newest.inputs === undefined) {
    const summary = `revision ${newest.number} is ${newest.status} and was started outside Konorkestra`
    throw failure({ address, summary, detail: 'Retry after it has finished or was rolled back' })
  }
}

/**
 * Whether an upgrade from `stored` to `next` is a no-op: the manifests are equal, or the charts and values are. The
 * second test covers charts that generate random values, which never render equal manifests.
 */
export function isSameRelease(stored: Release, next: Release, hasSubcharts: boolean): boolean {
  const agree = (read: (release: Release) => unknown): boolean => isDeepStrictEqual(read(stored), read(next))
  if (agree(objectsOf) && agree(hooksOf)) return true
  // Helm does not store subcharts. Only the lock file records their versions.
  if (hasSubcharts && !next.chart?.lock) return false
  const filesOf = ({ chart }: Release): unknown =>
    Object.fromEntries(
      [...(chart?.templates ?? []), ...(chart?.files ?? [])].map(one => [one.name, one.data]),
    )
  return (
    agree(({ chart }) => [chart?.metadata, chart?.lock?.digest]) &&
    agree(filesOf) &&
    agree(({ chart, config }) => mergeValues(chart?.values ?? {}, config ?? {}))
  )
}

export function adoptionNote({ release, home }: ReleaseChoice, stored: Release, next: Release): PlanNote {
  const note = planNote('import', `release/${release}`, `in the namespace ${home} is adopted`)
  const [before, after] = [stored, next].map(({ chart }) => chart?.metadata?.name)
  if (after === undefined || before === after) return note
  return {
    ...note,
    text: `${note.text}, and its chart changes from ${before} to ${after}`,
    needsApproval: true,
  }
}

/** Merges values over defaults as Helm does: maps merge by key, and any other value replaces the default. */
function mergeValues(defaults: unknown, values: unknown): unknown {
  if (!isMap(defaults) || !isMap(values)) return values
  const entries = Object.entries(values).map(([key, value]) => [key, mergeValues(defaults[key], value)])
  return { ...defaults, ...Object.fromEntries(entries) }
}
