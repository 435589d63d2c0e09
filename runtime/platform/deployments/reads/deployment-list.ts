import { contextOf, type ActorRecord } from '../../../core/kernel/actor-record.ts'
import type { DeploymentFilter, DeploymentsView } from '../../../core/contract/deployment-views.ts'
import type { PageRequest } from '../../../core/contract/views.ts'
import {
  DEPLOYMENT_STATES,
  isInDesiredState,
  type DeploymentState,
} from '../../../core/contract/deployment-states.ts'
import { driftCheckFailure } from '../drift-schedule.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { pageOf } from '../../../server/central/reads/page-of.ts'
import { isBehind } from './upgrade-text.ts'

/** The fields needed to filter and sort a deployment. Only the returned page gets full views. */
export interface Listed {
  readonly record: ActorRecord<'stack'>
  readonly state: DeploymentState
  readonly isHeld: boolean
}

/** Returns one page of the deployments that match the filter. `all` must be sorted by path. */
export function listDeployments(
  view: StateView,
  all: readonly Listed[],
  filter: DeploymentFilter,
  page: PageRequest,
): Omit<DeploymentsView, 'items'> & { readonly items: readonly ActorRecord<'stack'>[] } {
  const counted = all.filter(matcherOf(view, filter))
  const counts = Object.fromEntries(DEPLOYMENT_STATES.map(state => [state, 0])) as Record<
    DeploymentState,
    number
  >
  for (const { state } of counted) counts[state]++
  const found = counted.filter(({ state }) => filter.state?.includes(state) ?? true)
  const rankOf = filter.sort === 'trouble' ? severityRankOf : () => 0
  const source = {
    items: found.sort((one, other) => rankOf(one) - rankOf(other)),
    keyOf: (one: Listed) => `${filter.sort === 'trouble' ? rankOf(one) : ''}${contextOf(one.record).path}`,
    view: ({ record }: Listed) => record,
  }
  return { ...pageOf(source, page), counts, held: counted.filter(({ isHeld }) => isHeld).length }
}

/** Stalled deployments rank first, then those in progress, then ready ones. */
function severityRankOf({ state, isHeld }: Listed): number {
  if (state === 'changing' || state === 'deleting') return 1
  return isInDesiredState(state) && !isHeld ? 2 : 0
}

function matcherOf(
  view: StateView,
  { uses, below, search = '', behind, shared, delivered }: DeploymentFilter,
) {
  const words = search.toLowerCase().split(/\s+/).filter(Boolean)
  const prefix = below === undefined || below.endsWith('/') ? below : `${below}/`
  return ({ record, state, isHeld }: Listed): boolean => {
    const { path, declared } = contextOf(record)
    const { spec, labels } = declared
    if (uses !== undefined && spec.uses !== uses) return false
    if (delivered === true && declared.options?.deliver === undefined) return false
    if (prefix !== undefined && !`${path}/`.startsWith(prefix)) return false
    if (behind === undefined && words.length === 0) return true
    const isOlder = isBehind(view, contextOf(record))
    if (behind !== undefined && behind !== isOlder) return false
    const marks = [state, isHeld ? 'held' : '', isOlder ? 'behind' : '']
    const labelled = Object.entries(labels).map(pair => pair.join('='))
    // A search must not reveal more of a shared deployment than its view does.
    const driftCheckTerms = driftCheckFailure(view, contextOf(record)) ? 'drift-check-failing' : ''
    const own = shared === true ? [] : [...(spec.for ?? []), ...labelled, driftCheckTerms]
    const text = [path, spec.uses, ...own, ...marks].join(' ').toLowerCase()
    return words.every(word => text.includes(word))
  }
}
