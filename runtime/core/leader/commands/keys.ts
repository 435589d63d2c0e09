import type { KeyContext } from '../../../../actors/key/statechart.ts'
import { type Address, pathAfterKind } from '../../../../actors/domain/address.ts'
import { CLUSTER, keyAddress } from '../../../../actors/domain/addresses.ts'
import { spawn, send } from '../../../../actors/domain/instruction.ts'
import { isClosed } from '../../governance/access.ts'
import { isRootKey } from '../../governance/user.ts'
import { isDone } from '../../kernel/actor-record.ts'
import type { Audit, CommandHandler } from '../../kernel/input.ts'
import { storeReceipt, idempotent } from './idempotency.ts'
import { notFound, refuse } from './refusals.ts'
import { passTokens } from './tokens.ts'

/** Maximum number of active API keys. Authentication compares each request against all of them. */
export const KEYS_MAX = 1_000

export type CreateKeyBody = Omit<KeyContext, 'createdAtMs' | 'createdSeq' | 'by'>

export const createKeyCommand: CommandHandler<CreateKeyBody> = idempotent((view, input, at, position) => {
  const key = input.body
  const { name, serial, digest, readOnly, expiresAtMs, teams } = key
  const whose = {
    ...(key.person !== undefined && { person: key.person }),
    ...(key.isOperator && { isOperator: key.isOperator }),
  }
  const audit: Audit = {
    action: 'key.create',
    resource: keyAddress(name),
    detail: { readOnly, expiresAtMs, teams: [...teams], ...whose },
  }
  const record = view.get(keyAddress(name))
  if (isRootKey(view, name) || (record !== undefined && !isDone(record))) {
    const message = `key ${name} already exists: revoke it first, or choose another name`
    return refuse('KONOR_ENGINE_NOT_POSSIBLE', message, { name }, audit)
  }
  if (view.count('key') - view.ended('key').length >= KEYS_MAX) {
    const message = `the limit of ${KEYS_MAX} active API keys is reached: revoke some`
    return refuse('KONOR_ENGINE_QUEUE_FULL', message, { bound: 'KEYS_MAX', max: KEYS_MAX }, audit)
  }
  return {
    audit,
    reply: { name, serial },
    instructions: [
      ...storeReceipt(view, input, position, { name, serial }),
      spawn(keyAddress(name), {
        name,
        serial,
        digest,
        readOnly,
        expiresAtMs,
        teams: [...teams],
        ...whose,
        ...(isClosed(view) && { createdSeq: at.seq }),
        by: input.by,
      }),
    ],
  }
})

export interface RotateRootKeyBody {
  readonly serial: string
  readonly digest: string
}

/** Replaces the root key. Only the root key may request this. */
export const rotateRootKeyCommand: CommandHandler<RotateRootKeyBody> = idempotent(
  (view, input, _, position) => {
    const { serial, digest } = input.body
    const name = pathAfterKind(input.by as Address)
    // An SSO user may have the same name.
    const isRootCaller = input.by === keyAddress(name) && isRootKey(view, name)
    const audit: Audit = { action: 'key.rotate', resource: keyAddress(name), detail: {} }
    if (!isRootCaller) {
      const message = `only the root key can be rotated, and ${input.by} is not the root key: to replace another API key, revoke it and create a new one`
      return refuse('KONOR_ENGINE_DENIED', message, { name }, audit)
    }
    const reply = { name, serial }
    return {
      audit,
      reply,
      instructions: [
        ...storeReceipt(view, input, position, reply),
        send(CLUSTER, { type: 'ROTATE_KEY', id: name, digest, serial }),
      ],
    }
  },
)

export interface RevokeKeyBody {
  readonly name: string
  /** The caller becomes the creator of the key's valid tokens. */
  readonly keepsTokens?: true
}

export const revokeKeyCommand: CommandHandler<RevokeKeyBody> = (view, input, at) => {
  const { name, keepsTokens } = input.body
  const audit: Audit = {
    action: 'key.revoke',
    resource: keyAddress(name),
    detail: { ...(keepsTokens && { keepsTokens }) },
  }
  if (isRootKey(view, name)) {
    const message = `${name} is the root key, which cannot be revoked: replace it with konor key rotate`
    return refuse('KONOR_ENGINE_NOT_POSSIBLE', message, { name }, audit)
  }
  if (view.get(keyAddress(name)) === undefined) return notFound('key', name, audit)
  const passed = keepsTokens ? passTokens(view, keyAddress(name), input.by, at) : []
  return { audit, instructions: [...passed, send(keyAddress(name), { type: 'REVOKE', expectsReply: true })] }
}
