import { type Address, kindOf, pathAfterKind } from '../../../../../actors/domain/address.ts'
import { jobAddress, requestAddress } from '../../../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../../../actors/domain/canonical/cbor-value.ts'
import { userOf } from '../../../governance/user.ts'
import { contextAt, contextOf, isInState } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import type { StepBlockers } from '../../../contract/request-views.ts'
import { authorizeCommand, type RegisteredState } from '../../commands/authorize.ts'
import { lacksApprovals, whyPublisherRefused, whyStepRefused } from '../../commands/requests.ts'
import { UNDO_ACTION } from '../../commands/declare-body.ts'

const STEPS = ['submit', 'approve', 'reject', 'withdraw'] as const

/** Returns, for each step of a change request, why the fold would currently reject it for this caller. */
export function stepBlockers(view: StateView, principal: string, id: string): StepBlockers {
  const record = view.get(requestAddress(id))
  if (record === undefined) return {}
  const request = contextOf(record)
  const person = userOf(view, principal)
  const isApproved = isInState(record, 'approved')
  const lacking = isApproved ? lacksApprovals(view, request) : undefined
  const refusals = [
    ...STEPS.map(step => [step, whyStepRefused(view, person, request, { step, id })] as const),
    ['publish', whyPublisherRefused(view, person, request, 'publisher') ?? lacking] as const,
  ]
  const found = refusals.flatMap(([step, why]) => (why === undefined ? [] : [[step, why.message]]))
  const isAgreed = request.approvals.some(({ by }) => userOf(view, by).identity === person.identity)
  return {
    ...(isApproved && lacking === undefined ? { approve: 'the request already has enough approvals' } : {}),
    ...(isAgreed ? { approve: 'you have already approved this request' } : {}),
    ...Object.fromEntries(found),
  }
}

/**
 * Returns why a caller may not control a group, drain a node, create keys or request a ConfigSet change. Returns
 * undefined if the action is allowed.
 */
export function blockerAt(state: RegisteredState, principal: string, about: string): string | undefined {
  const name = pathAfterKind(about as Address)
  const probe = PROBE_INPUTS[kindOf(about as Address)]?.(name)
  if (probe === undefined) return undefined
  const refusal = authorizeCommand(state, { ...probe, by: principal, scopes: [] })
  // A need for approvals does not block the request.
  return refusal?.code === 'KONOR_ENGINE_DENIED' ? refusal.message : undefined
}

export function mayUndo(state: RegisteredState, principal: string, undoes: string): boolean {
  const job = { undoes, groups: [], touched: [], relayered: [] }
  const body = { job, sets: [], groups: [], policies: [], retry: [], action: UNDO_ACTION }
  return authorizeCommand(state, { route: 'declare', body, by: principal, scopes: [] }) === undefined
}

export function deniedJobActions(state: RegisteredState, principal: string, job: string): readonly string[] {
  const { groups = [], stacks = [] } = contextAt(state.view, jobAddress(job)) ?? {}
  const may = (route: string, body: CborValue): boolean =>
    authorizeCommand(state, { route, body, by: principal, scopes: [] }) === undefined
  const allowed = {
    undo: mayUndo(state, principal, job),
    cancel: may('cancel', { job }),
    retry:
      stacks.some(path => may('steer-stack', { path, action: 'retry' })) ||
      groups.some(group => may('control', { group })) ||
      stacks.length + groups.length === 0,
  }
  return Object.entries(allowed).flatMap(([action, isAllowed]) => (isAllowed ? [] : [action]))
}

const PROBE_INPUTS: Readonly<
  Record<string, (name: string) => { readonly route: string; readonly body: CborValue }>
> = {
  group: group => ({ route: 'control', body: { group } }),
  deployment: path => ({ route: 'steer-stack', body: { path: `/${path}`, action: 'abort' } }),
  // The approval of a deployment's plan.
  plan: path => ({ route: 'steer-stack', body: { path: `/${path}`, action: 'promote' } }),
  upgrade: offer => ({ route: 'steer-upgrade', body: { offer } }),
  key: name => ({ route: 'create-key', body: { name } }),
  node: node => ({ route: 'drain-node', body: { node } }),
  configset: path => {
    const set = { path: `/${path}`, base: 0, declare: { digest: '' } }
    const job = { groups: [], touched: [], relayered: [] }
    return { route: 'declare', body: { job, sets: [set], groups: [], policies: [], retry: [], action: '' } }
  },
}
