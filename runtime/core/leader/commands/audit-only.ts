import { CLUSTER, nodeAddress } from '../../../../actors/domain/addresses.ts'
import type { CommandHandler } from '../../kernel/input.ts'
import { configSetAddress } from '../../../../actors/domain/address.ts'
import { notFound } from './refusals.ts'
import { liveAt } from '../../kernel/actor-record.ts'

export interface ControlAppBody {
  readonly node: string
  readonly app: string
  readonly action: string
  readonly to: string | null
}

/**
 * Authorizes and audits a control action on an application, without changing any actor. Central notifies the server
 * once the record is durable.
 */
export const controlAppCommand: CommandHandler<ControlAppBody> = (view, input) => {
  const { node, app, action, to } = input.body
  const audit = { action: `app.${action}`, resource: nodeAddress(node), detail: { app, to } }
  if (liveAt(view, nodeAddress(node)) === undefined) return notFound('node', node, audit)
  return { audit, instructions: [], reply: null }
}

/** The sealed values that a caller is about to see. */
export interface RevealBody {
  readonly path: string
  readonly keys: readonly string[]
}

/** Authorizes and audits a read of sealed values, without changing any actor. */
export const revealCommand: CommandHandler<RevealBody> = (_, input) => {
  const { path, keys } = input.body
  const audit = { action: 'config.reveal', resource: configSetAddress(path), detail: { keys: [...keys] } }
  return { audit, instructions: [], reply: null }
}

export interface SealKeyBody {
  readonly step: 'add' | 'remove'
  readonly key: string | null
}

/** Authorizes and audits a change to the key ring for sealed values. The key ring itself is never in the journal. */
export const sealKeyCommand: CommandHandler<SealKeyBody> = (_, input) => {
  const { step, key } = input.body
  return {
    audit: { action: `seal-key.${step}`, resource: CLUSTER, detail: { key } },
    instructions: [],
    reply: null,
  }
}
