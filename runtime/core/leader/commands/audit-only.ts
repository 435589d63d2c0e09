import { CLUSTER, nodeAddress, stackAddress } from '../../../../actors/vocabulary/addresses.ts'
import { isDone } from '../../kernel/actor-record.ts'
import type { Route } from '../../kernel/input.ts'
import { addressNamed, configSetAddress } from '../../../../actors/vocabulary/address.ts'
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

/** A caller reads a deployment's engine state. No actor changes: the record exists for the audit. */
export const pullStateRoute: Route = (view, input) => {
  const { path } = input.body as { readonly path: string }
  const audit = { action: 'deployment.pull-state', resource: addressNamed('deployment', path), detail: {} }
  if (view.get(stackAddress(path)) === undefined) return notFound('deployment', path, audit)
  return { audit, instructions: [], reply: null }
}

export interface PreviewBody {
  readonly path: string
  readonly offer: string
  /** The digest of the offer's content. */
  readonly digest: string
  /** False when that content came with the preview and is no version of the offer. */
  readonly declared: boolean
  /** The runner. */
  readonly node: string
}

/** A runner is about to run an engine for a preview. No actor changes: the record exists for the audit. */
export const previewRoute: Route = (_, input) => {
  const { path, ...detail } = input.body as unknown as PreviewBody
  const audit = { action: 'deployment.preview', resource: stackAddress(path), detail }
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
