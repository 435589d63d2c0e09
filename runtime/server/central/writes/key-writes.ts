import { keyAddress } from '../../../../actors/domain/addresses.ts'
import { isKonorError, KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { isName, isUserName } from '../../../../actors/domain/names.ts'
import { idempotencyOf } from '../../../core/leader/input-of.ts'
import { rolesOf } from '../../../core/governance/reader.ts'
import { currentRecord, isLockedOut, userOf } from '../../../core/governance/user.ts'
import { contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import { apiKeyDigest } from '../../../core/contract/access-views.ts'
import type { ControlWrites } from '../../../core/contract/writes.ts'
import type { KeyContext } from '../../../../actors/key/statechart.ts'
import { KEYS_MAX } from '../../../core/leader/commands/keys.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { newId, submitPlain, type WritesContext, isAuthorized } from './writes-context.ts'
import type { Preparation } from '../../../core/leader/preparation.ts'

/** Maximum teams per key. */
const TEAMS_MAX = 100

/** Manages the API keys of users and services. */
export function keyWrites(
  context: WritesContext,
): Pick<ControlWrites, 'createApiKey' | 'revokeApiKey' | 'allowUser' | 'rotateRootKey'> {
  const { leader, clock, random, tokens } = context
  return {
    async createApiKey({ name, readOnly = false, operator, teams = [], person, expiresInMs }, caller) {
      const wrong = [name, ...teams].find(one => !isName(one))
      if (wrong !== undefined)
        throw new KonorError(
          'KONOR_ENGINE_INVALID',
          `${JSON.stringify(wrong)} is not a valid name: ${NAME_RULE}`,
        )
      if (teams.length > TEAMS_MAX)
        throw new KonorError('KONOR_ENGINE_INVALID', `a key can belong to at most ${TEAMS_MAX} teams`)
      if (person !== undefined && !isUserName(person))
        throw new KonorError(
          'KONOR_ENGINE_INVALID',
          `${JSON.stringify(person)} is not a valid user name: ${USER_NAME_RULE}`,
        )
      if (isAuthorized(context, caller, 'create-key', {})) await revokeExpiredKeys(context, name)
      const fresh = newId(clock, random)
      const { body } = await submitPlain(context, caller, 'create-key', {
        name,
        serial: fresh,
        digest: apiKeyDigest(tokens.apiKeyOf(fresh)),
        readOnly,
        teams,
        ...(operator && { isOperator: true }),
        ...(person === undefined ? {} : { person }),
        expiresAtMs: expiresInMs === undefined ? null : clock.wallMs() + expiresInMs,
        idempotency: idempotencyOf(caller),
      })
      // A retried request returns the original serial, which derives the same key.
      const { serial } = body as { readonly serial: string }
      const record = leader.view.get(keyAddress(name))
      const made = record === undefined ? undefined : contextOf(record)
      if (made?.serial !== serial)
        throw new KonorError(
          'KONOR_ENGINE_NOT_FOUND',
          `key ${name}, which the original request created, no longer exists`,
        )
      const expires = made.expiresAtMs === null ? {} : { expiresAt: new Date(made.expiresAtMs).toISOString() }
      return {
        id: name,
        key: tokens.apiKeyOf(serial),
        readOnly: made.readOnly,
        teams: made.teams,
        ...(made.person === undefined ? {} : { person: made.person }),
        ...expires,
        ...(userOf(leader.view, keyAddress(name)).isOperator && { operator: true }),
        roles: rolesOf(leader.view, keyAddress(name), made.readOnly),
      }
    },
    ...revocationWrites(context),
    async rotateRootKey(caller) {
      const fresh = newId(clock, random)
      const { body } = await submitPlain(context, caller, 'rotate-first-key', {
        serial: fresh,
        digest: apiKeyDigest(tokens.apiKeyOf(fresh)),
        idempotency: idempotencyOf(caller),
      })
      const { name, serial } = body as { readonly name: string; readonly serial: string }
      return { id: name, key: tokens.apiKeyOf(serial), readOnly: false, teams: [] }
    },
  }
}

function revocationWrites(context: WritesContext): Pick<ControlWrites, 'revokeApiKey' | 'allowUser'> {
  const { leader } = context
  return {
    async revokeApiKey(id, caller, { keepTokens } = {}) {
      const name = userNameOf(id)
      if (keepTokens && name !== undefined && isAuthorized(context, caller, 'revoke-key', {}))
        throw new KonorError(
          'KONOR_ENGINE_INVALID',
          `the tokens of ${id} cannot be kept: create new ones first`,
        )
      const record = name === undefined ? leader.view.get(keyAddress(id)) : undefined
      // Revoking is idempotent. A repeat writes no record and does not fail.
      const isRevoked =
        name === undefined ? record !== undefined && isDone(record) : isLockedOut(leader.view, name)
      if (isRevoked && isAuthorized(context, caller, 'revoke-key', {})) return
      if (name !== undefined) return void (await submitPlain(context, caller, 'revoke-person', { name }))
      if (record === undefined && currentRecord(leader.view, id) !== undefined)
        throw new KonorError(
          'KONOR_ENGINE_NOT_FOUND',
          `key ${id} not found. To lock out the user with that name, run konor key revoke person/${id}`,
        )
      await submitPlain(context, caller, 'revoke-key', { name: id, ...(keepTokens && { keepsTokens: true }) })
    },
    async allowUser(id, caller) {
      const name = userNameOf(id)
      if (name === undefined)
        throw new KonorError(
          'KONOR_ENGINE_INVALID',
          `expected person/NAME, got ${JSON.stringify(id)}: a revoked key cannot be restored, so create a new one`,
        )
      await submitPlain(context, caller, 'allow-person', { name })
    },
  }
}

/** Returns the name in `person/NAME`, or undefined for a key name. */
function userNameOf(id: string): string | undefined {
  if (!id.startsWith('person/')) return undefined
  const name = id.slice('person/'.length)
  if (isUserName(name)) return name
  throw new KonorError(
    'KONOR_ENGINE_INVALID',
    `${JSON.stringify(name)} is not a valid user name: ${USER_NAME_RULE}`,
  )
}

const USER_NAME_RULE =
  "use the name from the identity provider or from the user's other keys, without spaces or slashes"
const NAME_RULE = 'use at most 128 lower-case letters, digits, -, . and _'

/** Maximum expired keys revoked per request. Frees enough slots for a while without delaying other writes. */
const REVOKED_AT_ONCE_MAX = 100

/**
 * Revokes expired keys that block a new key: one with the same name, and the oldest ones if the limit is reached. The
 * fold counts keys until they are revoked.
 */
async function revokeExpiredKeys({ leader, clock }: WritesContext, name: string): Promise<void> {
  const unrevoked = unrevokedKeys(leader.view)
  const expired = unrevoked.filter(key => isExpired(key, clock.wallMs()))
  const approvers = unrevoked.length < KEYS_MAX ? undefined : approversOf(leader.view)
  const oldest = expired
    .filter(key => approvers?.has(keyAddress(key.name)) === false)
    .sort((one, other) => Number(one.expiresAtMs) - Number(other.expiresAtMs))
    .slice(0, REVOKED_AT_ONCE_MAX)
  const ended = new Set([...expired.filter(key => key.name === name), ...oldest])
  await Promise.all(
    [...ended].map(key => leader.submit(state => revocation(state, key)).catch(unlessReplaced)),
  )
}

function unrevokedKeys(view: StateView): readonly KeyContext[] {
  return view
    .list('key')
    .filter(record => !isDone(record))
    .map(record => contextOf(record))
}

function isExpired({ expiresAtMs }: KeyContext, wallMs: number): boolean {
  return expiresAtMs !== null && expiresAtMs <= wallMs
}

/** Returns the approvers of open change requests. Revoking their keys would invalidate the approvals. */
function approversOf(view: StateView): ReadonlySet<string> {
  const open = view.list('proposal').filter(record => !isDone(record))
  return new Set(open.flatMap(record => contextOf(record).approvals.map(({ by }) => by)))
}

function revocation({ view }: Preparation, { name, serial }: KeyContext) {
  const record = view.get(keyAddress(name))
  // Another request may have revoked the key and reused its name in the meantime.
  if (record === undefined || isDone(record) || contextOf(record).serial !== serial)
    throw new KonorError('KONOR_ENGINE_NOT_FOUND', `the expired key ${name} no longer exists`)
  return { input: { route: 'revoke-key', by: 'system', scopes: ['admin'], body: { name } } }
}

function unlessReplaced(thrown: unknown): void {
  if (!isKonorError(thrown, 'KONOR_ENGINE_NOT_FOUND')) throw thrown
}
