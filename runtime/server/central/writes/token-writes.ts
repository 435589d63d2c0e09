import { type Address, hasKind } from '../../../../actors/domain/address.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { TOKEN_USES_MAX } from '../../../../actors/token/statechart.ts'
import { tokenAddress } from '../../../../actors/domain/addresses.ts'
import { digestOfBytes } from '../../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { decodeToken } from '../../../../actors/domain/token.ts'
import { idempotencyOf } from '../../../core/leader/input-of.ts'
import { contextAt, contextOf, isInState } from '../../../core/kernel/actor-record.ts'
import { newId, submitPlain, type WritesContext, isAuthorized } from './writes-context.ts'
import type { ControlWrites } from '../../../core/contract/writes.ts'

/** Default lifetime of a join token. */
export const TOKEN_EXPIRES_MS = 24 * 60 * 60 * 1_000
/** Pods join for as long as their workload runs, so ephemeral tokens default to many uses and a long lifetime. */
const EPHEMERAL = { uses: 1_000, expiresInMs: 365 * TOKEN_EXPIRES_MS }
const ORDINARY = { uses: 1, expiresInMs: TOKEN_EXPIRES_MS }
const EXPIRES_LEAST_MS = 1_000

export function tokenWrites(context: WritesContext): Pick<ControlWrites, 'createToken' | 'revokeToken'> {
  const { leader, clock, random, tokens } = context
  return {
    async createToken(group, request, caller) {
      const { uses, expiresInMs, ephemeral, binds } = {
        ...(request.ephemeral === true ? EPHEMERAL : ORDINARY),
        ...request,
      }
      if (group === undefined && binds === undefined)
        throw new KonorError('KONOR_ENGINE_INVALID', 'a token needs a group, labels, or both')
      refuseOutOfBounds(uses, expiresInMs)
      const fresh = newId(clock, random)
      const keyEndMs = keyExpiryOf(leader.view, caller.principal)
      const { body } = await submitPlain(context, caller, 'create-token', {
        id: fresh,
        ...(group !== undefined && { group }),
        ...(binds && { binds }),
        uses,
        ...(ephemeral === true && { ephemeral }),
        expiresAtMs: Math.min(clock.wallMs() + expiresInMs, keyEndMs),
        secretDigest: digestOfBytes(Buffer.from(tokens.secretOf(fresh))),
        idempotency: idempotencyOf(caller),
      })
      // A retried request returns the original ID, which derives the same secret.
      const { token: id } = body as { readonly token: string }
      const record = leader.view.get(tokenAddress(id))
      if (record === undefined) {
        throw new KonorError(
          'KONOR_ENGINE_NOT_FOUND',
          `token ${id}, which the original request created, no longer exists`,
        )
      }
      const made = contextOf(record)
      const expiresAt = new Date(made.expiresAtMs).toISOString()
      const token = tokens.textOf(id, made.group, made.ephemeral)
      return {
        id,
        token,
        address: decodeToken(token).address,
        uses: made.uses,
        expiresAt,
        ...(made.expiresAtMs === keyEndMs && { expiresWithKey: true }),
      }
    },
    async revokeToken(id, caller) {
      const record = leader.view.get(tokenAddress(id))
      // Revoking is idempotent. A repeat writes no record and does not fail.
      const isRevoked = record !== undefined && isInState(record, 'revoked')
      if (isRevoked && isAuthorized(context, caller, 'revoke-token', { id })) return
      await submitPlain(context, caller, 'revoke-token', { id })
    },
  }
}

function keyExpiryOf(view: StateView, principal: string): number {
  const address = principal as Address
  return (hasKind(address, 'key') ? contextAt(view, address)?.expiresAtMs : undefined) ?? Infinity
}

function refuseOutOfBounds(uses: number, expiresInMs: number): void {
  if (!Number.isSafeInteger(uses) || uses < 1 || uses > TOKEN_USES_MAX) {
    throw new KonorError('KONOR_ENGINE_INVALID', `uses must be 1 to ${TOKEN_USES_MAX}`)
  }
  if (!Number.isSafeInteger(expiresInMs) || expiresInMs < EXPIRES_LEAST_MS) {
    throw new KonorError('KONOR_ENGINE_INVALID', 'expires must be at least one second')
  }
}
