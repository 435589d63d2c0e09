import { CLUSTER, nodeAddress } from '../../../../actors/vocabulary/addresses.ts'
import { isDone } from '../../kernel/actor-record.ts'
import type { Route } from '../../kernel/input.ts'
import { configSetAddress } from '../../../../actors/vocabulary/address.ts'
import { notFound } from './refusals.ts'

/**
 * Somebody steers an application on a server. No actor changes: the record says who did it, and that they might; the
 * server is told when it is durable.
 */
export const steerAppRoute: Route = (view, input) => {
  const { node, app, action, to } = input.body as {
    readonly node: string
    readonly app: string
    readonly action: string
    readonly to: string | null
  }
  const audit = { action: `app.${action}`, resource: nodeAddress(node), detail: { app, to } }
  const record = view.get(nodeAddress(node))
  if (record === undefined || isDone(record)) return notFound('node', node, audit)
  return { audit, instructions: [], reply: null }
}

/** What somebody is about to be shown. */
export interface RevealBody {
  readonly path: string
  readonly keys: readonly string[]
}

/** Somebody looks at sealed values. No actor changes: the record says who did it, and that they might. */
export const revealRoute: Route = (_, input) => {
  const { path, keys } = input.body as unknown as RevealBody
  const audit = { action: 'config.reveal', resource: configSetAddress(path), detail: { keys: [...keys] } }
  return { audit, instructions: [], reply: null }
}

/** The key ring of sealed values is in no record: this one says who changed it, and that they might. */
export const sealKeyRoute: Route = (_, input) => {
  const { step, key } = input.body as { readonly step: 'add' | 'remove'; readonly key: string | null }
  return {
    audit: { action: `seal-key.${step}`, resource: CLUSTER, detail: { key } },
    instructions: [],
    reply: null,
  }
}
