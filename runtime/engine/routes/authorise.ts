import { type Address, kindOf, restOf } from '../../../actors/vocabulary/address.ts'
import type { Refusal, Stamp } from '../../../actors/vocabulary/instruction.ts'
import { contextOf, isDone } from '../../kernel/actor-record.ts'
import type { Input } from '../../kernel/input.ts'
import type { Position, StateView } from '../../kernel/kernel-state.ts'
import { personOf } from '../../governance/person.ts'
import { isLockedOut } from '../../governance/recognise.ts'
import { gate } from './gate.ts'

/**
 * Scopes there are. `admin` may everything that a person may; `read` changes nothing, so no route asks for it; `node`
 * speaks for one agent; `system` is the leader.
 */
export type Scope = 'admin' | 'read' | 'node' | 'system'

/** Which scope each route asks for. A route that is not named here is the leader's own. */
const NEEDED: Readonly<Record<string, Scope>> = {
  declare: 'admin',
  propose: 'admin',
  rollback: 'admin',
  control: 'admin',
  cancel: 'admin',
  'delete-group': 'admin',
  'delete-policy': 'admin',
  'create-key': 'admin',
  'revoke-key': 'admin',
  'revoke-person': 'admin',
  'allow-person': 'admin',
  'create-token': 'admin',
  'revoke-token': 'admin',
  'drain-node': 'admin',
  'undrain-node': 'admin',
  'remove-node': 'admin',
  'rotate-first-key': 'admin',
  'rotate-keyring': 'admin',
  'steer-app': 'admin',
  reveal: 'admin',
  'seal-key': 'admin',
  freeze: 'admin',
  thaw: 'admin',
  'hand-over': 'admin',
  barrier: 'admin',
  redeem: 'node',
  hello: 'node',
  report: 'node',
}

/**
 * Whether an input may do what its route does: pure, and asked inside the fold, so that no check before it can be
 * overtaken. Undefined means yes.
 */
export function authorise(
  view: StateView,
  input: Input,
  at: Stamp,
  { foldVersion }: Pick<Position, 'foldVersion'>,
): Refusal | undefined {
  const needed = NEEDED[input.route] ?? 'system'
  const why = whyNotKey(view, input.by, at) ?? whyNotPerson(view, input.by)
  if (why !== undefined) {
    const message = `${input.by} ${why}: nothing was changed`
    return { code: 'KONOR_ENGINE_DENIED', message, details: { needed, route: input.route } }
  }
  if (input.scopes.includes(needed)) return gate(view, input, foldVersion)
  return {
    code: 'KONOR_ENGINE_DENIED',
    message: `${input.by} lacks the scope ${needed} that ${input.route} needs`,
    details: { needed, route: input.route },
  }
}

/** Why a person who signed in may change nothing: the team that took them in may have changed since. */
function whyNotPerson(view: StateView, by: string): string | undefined {
  if (kindOf(by as Address) !== 'person' || personOf(view, by).teams.size > 0) return undefined
  return isLockedOut(view, restOf(by as Address)) ? 'was locked out' : 'is in no team'
}

/**
 * Why an API key may change nothing, whatever its request claims: it may have been revoked while that was on its way.
 * Undefined for the first key, which is the cluster's own, and for callers that are no keys.
 */
function whyNotKey(view: StateView, by: string, at: Stamp): string | undefined {
  const record = kindOf(by as Address) === 'key' ? view.get(by as Address<'key'>) : undefined
  if (record === undefined) return undefined
  if (isDone(record)) return 'was revoked'
  const { name, person = name, readOnly, expiresAtMs } = contextOf(record)
  if (isLockedOut(view, person)) return `belongs to ${person}, who was locked out`
  if (expiresAtMs !== null && at.wallMs >= expiresAtMs) return 'has expired'
  return readOnly ? 'may only read' : undefined
}
