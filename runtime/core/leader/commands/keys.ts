import type { KeyContext } from '../../../../actors/key/chart.ts'
import { type Address, restOf } from '../../../../actors/vocabulary/address.ts'
import { CLUSTER, keyAddress } from '../../../../actors/vocabulary/addresses.ts'
import { spawn, tell } from '../../../../actors/vocabulary/instruction.ts'
import { isFirstKey } from '../../governance/person.ts'
import { isDone } from '../../kernel/actor-record.ts'
import type { Audit, Route } from '../../kernel/input.ts'
import { remember, settledBefore } from './idempotency.ts'
import { notFound, refuse } from './refusals.ts'

/** API keys in force at once: each request is compared with all of them. */
export const KEYS_MAX = 1_000

export const createKeyRoute: Route = (view, input, _, position) => {
  const key = input.body as unknown as Omit<KeyContext, 'createdAtMs' | 'by'>
  const { name, serial, digest, readOnly, expiresAtMs, teams } = key
  const whose = key.person === undefined ? {} : { person: key.person }
  const audit: Audit = {
    action: 'key.create',
    resource: keyAddress(name),
    detail: { readOnly, expiresAtMs, teams: [...teams], ...whose },
  }
  const settled = settledBefore(view, input, position)
  if (settled !== undefined) return settled
  const record = view.get(keyAddress(name))
  if (isFirstKey(view, name) || (record !== undefined && !isDone(record))) {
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
      ...remember(view, input, position, { name, serial }),
      spawn(keyAddress(name), {
        name,
        serial,
        digest,
        readOnly,
        expiresAtMs,
        teams: [...teams],
        ...whose,
        by: input.by,
      }),
    ],
  }
}

/** Puts another key in the place of the cluster's first one, which only that one itself can ask for. */
export const rotateFirstKeyRoute: Route = (view, input, _, position) => {
  const { serial, digest } = input.body as { readonly serial: string; readonly digest: string }
  const name = restOf(input.by as Address)
  // A person of the identity provider may have the same name.
  const isIt = input.by === keyAddress(name) && isFirstKey(view, name)
  const audit: Audit = { action: 'key.rotate', resource: keyAddress(name), detail: {} }
  const settled = settledBefore(view, input, position)
  if (settled !== undefined) return settled
  if (!isIt) {
    const message = `only the root key can be rotated, and ${input.by} is not the root key: to replace another API key, revoke it and create a new one`
    return refuse('KONOR_ENGINE_DENIED', message, { name }, audit)
  }
  const reply = { name, serial }
  return {
    audit,
    reply,
    instructions: [
      ...remember(view, input, position, reply),
      tell(CLUSTER, { type: 'ROTATE_KEY', id: name, digest, serial }),
    ],
  }
}

export const revokeKeyRoute: Route = (view, input) => {
  const { name } = input.body as { name: string }
  const audit: Audit = { action: 'key.revoke', resource: keyAddress(name), detail: {} }
  if (isFirstKey(view, name)) {
    const message = `${name} is the root key, which cannot be revoked: replace it with konor key rotate`
    return refuse('KONOR_ENGINE_NOT_POSSIBLE', message, { name }, audit)
  }
  if (view.get(keyAddress(name)) === undefined) return notFound('key', name, audit)
  return { audit, instructions: [tell(keyAddress(name), { type: 'REVOKE', expectsReply: true })] }
}
