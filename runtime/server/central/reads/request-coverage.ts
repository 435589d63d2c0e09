import { groupAddress } from '../../../../actors/domain/addresses.ts'
import type { GroupPlan, ResolvedPolicy } from '../../../../actors/domain/group-plan.ts'
import { chainOf } from '../../../../policies/resolve-policy.ts'
import {
  COVERAGE_TEXTS,
  isUnprotected,
  type RequestCoverage,
} from '../../../core/contract/request-coverage.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import { contextOf, isInState } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import { visibleText } from '../../../lib/text/printable-text.ts'
import { optionsOfChain } from '../link-host/desired-state.ts'

const ROWS_MAX = 64
const WARNINGS_MAX = 10
const STATES = Object.keys(COVERAGE_TEXTS)

/** Returns one row for each process name and state, problems first. Empty unless the group watches requests. */
export function requestCoverage(view: StateView, name: string): readonly RequestCoverage[] {
  const group = groupNamed(view, name)
  if (!group || !optionsOfChain(view, group).some(({ watchRequests }) => watchRequests === true)) return []
  const rows = new Map<string, RequestCoverage>()
  for (const record of view.listBelow(`sub/${name}/`)) {
    const { offline, known = [] } = contextOf(record)
    if (offline || !isInState(record, 'following')) continue
    const byName = new Map(known.filter(one => one.state !== 'gone').map(one => [one.process, one]))
    for (const [process, { requests, failingSince, canary }] of byName) {
      const counting = canary === undefined ? (requests ?? 'unknown') : 'canary'
      const state = failingSince === undefined ? counting : 'failing'
      const key = `${STATES.indexOf(state)} ${process}`
      rows.set(key, { process, state, nodes: (rows.get(key)?.nodes ?? 0) + 1 })
    }
  }
  return [...rows.keys()]
    .sort()
    .slice(0, ROWS_MAX)
    .flatMap(key => rows.get(key) ?? [])
}

/** Names the processes that only uptime would judge, although the planned policy watches requests. */
export function unprotectedWarnings(
  view: StateView,
  principal: string,
  plans: readonly GroupPlan[] = [],
): readonly string[] {
  const reader = readerOf(view, principal)
  return plans
    .filter(({ group, policy }) => watchesRequests(policy) && reader.mayReadText(groupAddress(group)))
    .flatMap(({ group }) =>
      requestCoverage(view, group)
        .filter(isUnprotected)
        .map(
          ({ process, state, nodes }) =>
            `${visibleText(process)} counts no requests on ${nodes} ${nodes === 1 ? 'node' : 'nodes'} of group ${group}, ` +
            `so only its uptime is judged: ${COVERAGE_TEXTS[state]}`,
        ),
    )
    .slice(0, WARNINGS_MAX)
}

function watchesRequests(policy: ResolvedPolicy): boolean {
  return chainOf(policy).some(({ options }) => options.watchRequests === true)
}
