import type { KeyContext } from '../../../actors/key/chart.ts'
import { keyAddress } from '../../../actors/vocabulary/addresses.ts'
import { isKonorError, KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Preparation } from '../../engine/leader.ts'
import { KEYS_MAX } from '../../engine/routes/keys.ts'
import { contextOf, isDone } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import type { WritesContext } from './writes-context.ts'

/** Expired keys that one request ends: enough to make room for a while, and few enough not to delay others. */
const ENDED_AT_ONCE_MAX = 100

/**
 * Revokes expired keys that are in the way of a new one: the one that has its name, and those that expired first when
 * no more may be in force. The fold counts keys until they are revoked.
 */
export async function endExpiredKeys({ leader, clock }: WritesContext, name: string): Promise<void> {
  const inForce = keysInForce(leader.view)
  const expired = inForce.filter(key => isExpired(key, clock.wallMs()))
  const approvers = inForce.length < KEYS_MAX ? undefined : approversOf(leader.view)
  const oldest = expired
    .filter(key => approvers?.has(keyAddress(key.name)) === false)
    .sort((one, other) => Number(one.expiresAtMs) - Number(other.expiresAtMs))
    .slice(0, ENDED_AT_ONCE_MAX)
  const ended = new Set([...expired.filter(key => key.name === name), ...oldest])
  await Promise.all(
    [...ended].map(key => leader.submit(state => revocation(state, key)).catch(unlessReplaced)),
  )
}

function keysInForce(view: StateView): readonly KeyContext[] {
  return view
    .list('key')
    .filter(record => !isDone(record))
    .map(record => contextOf(record))
}

function isExpired({ expiresAtMs }: KeyContext, wallMs: number): boolean {
  return expiresAtMs !== null && expiresAtMs <= wallMs
}

/** What somebody approved with a key that was revoked since counts no more: these keys stay. */
function approversOf(view: StateView): ReadonlySet<string> {
  const open = view.list('proposal').filter(record => !isDone(record))
  return new Set(open.flatMap(record => contextOf(record).approvals.map(({ by }) => by)))
}

function revocation({ view }: Preparation, { name, serial }: KeyContext) {
  const record = view.get(keyAddress(name))
  // Somebody else may have ended it meanwhile, and made a new one of its name.
  if (record === undefined || isDone(record) || contextOf(record).serial !== serial)
    throw new KonorError('KONOR_ENGINE_NOT_FOUND', `the expired key ${name} is there no more`)
  return { input: { route: 'revoke-key', by: 'system', scopes: ['admin'], body: { name } } }
}

function unlessReplaced(thrown: unknown): void {
  if (!isKonorError(thrown, 'KONOR_ENGINE_NOT_FOUND')) throw thrown
}
