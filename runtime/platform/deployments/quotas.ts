import { deploymentStateAddress } from '../../../actors/domain/addresses.ts'
import { readerOf } from '../../core/governance/reader.ts'
import type { NamespaceSpec } from '../../core/governance/vocabulary.ts'
import { contextAt, contextOf } from '../../core/kernel/actor-record.ts'
import type { ActorIndex, StateView } from '../../core/kernel/kernel-state.ts'
import { addressNamed } from '../../../actors/domain/address.ts'
import type { DeclareBody } from '../../core/leader/commands/declare-body.ts'
import { USERS_NAMED_MAX } from '../../core/leader/commands/in-use.ts'
import type { InputRefusal } from '../../../actors/domain/instruction.ts'

// A deployment counts against quotas while its `stack` actor exists, from the record that accepts its operation until
// its engine reports it deleted. There is no separate counter that a crash could corrupt.

/** The quota key for deployments of all offers combined. */
const ALL = 'deployments'

const COUNTED: ActorIndex<'stack'> = {
  kind: 'stack',
  keysOf(record) {
    const { path, declared } = contextOf(record)
    return limitsOver(path, declared.spec.uses).map(([at, of]) => keyOf(at, of))
  },
}

export function quotaUsageOf(view: StateView, namespace: string, of: string): number {
  return view.totalUnder(COUNTED, keyOf(namespace, of)).count
}

export function quotaAt(view: StateView, namespace: string): NamespaceSpec['quota'] {
  const document = contextAt(view, addressNamed('namespace', namespace))
  return document === undefined || document.head.deleted ? undefined : (document.spec as NamespaceSpec).quota
}

/**
 * Rejects a job whose new deployments exceed a quota. Existing deployments stay editable, even above a lowered quota.
 */
export function checkQuotas(view: StateView, by: string, body: DeclareBody): InputRefusal | undefined {
  const [first] = quotasExceeded(view, by, body)
  return first && { code: 'KONOR_ENGINE_QUOTA', ...first }
}

/** Yields each quota that the operations would exceed. */
export function* quotasExceeded(
  view: StateView,
  by: string,
  body: Pick<DeclareBody, 'orders' | 'documents'>,
) {
  const added = new Map<string, { readonly at: string; readonly of: string; count: number }>()
  for (const { path, order } of body.orders ?? []) {
    const before = contextAt(view, deploymentStateAddress(path))?.declared.spec.uses
    if (order.to === 'destroy' || before === order.spec.uses) continue
    for (const [at, of] of limitsOver(path, order.spec.uses)) {
      if (before !== undefined && of === ALL) continue
      const count = (added.get(keyOf(at, of))?.count ?? 0) + 1
      added.set(keyOf(at, of), { at, of, count })
    }
  }
  for (const { at, of, count } of added.values()) {
    const pending = body.documents?.find(({ kind, name }) => kind === 'namespace' && name === at)
    const quota =
      pending === undefined ? quotaAt(view, at) : (pending.declare?.spec as NamespaceSpec | undefined)?.quota
    const max = quota !== undefined && Object.hasOwn(quota, of) ? quota[of] : undefined
    const used = quotaUsageOf(view, at, of)
    if (max === undefined || used + count <= max) continue
    const more = count === 1 ? 'another one' : `${count} more`
    const message = `the quota of ${at} has no room for ${more}: ${of} ${used} of ${max}${usersText(view, by, at, of)}`
    yield { message, details: { namespace: at, of, used, max, wanted: count } }
  }
}

function usersText(view: StateView, by: string, namespace: string, of: string): string {
  const reader = readerOf(view, by)
  const paths = view.listUnder(COUNTED, keyOf(namespace, of)).map(record => contextOf(record).path)
  const named = paths.filter(path => reader.may('viewer', path)).slice(0, USERS_NAMED_MAX)
  const more = paths.length - named.length
  return named.length === 0 ? '' : ` (${named.join(', ')}${more > 0 ? ` and ${more} more` : ''})`
}

/** Returns every path and quota key that could count a deployment, nearest first. `inherit` does not affect quotas. */
function limitsOver(path: string, uses: string): readonly (readonly [at: string, of: string])[] {
  const limits: [string, string][] = []
  for (let at = path; at !== ''; at = at.slice(0, at.lastIndexOf('/')))
    for (const of of new Set([uses, ALL])) limits.push([at, of])
  return limits
}

function keyOf(namespace: string, of: string): string {
  return `${namespace} ${of}`
}
