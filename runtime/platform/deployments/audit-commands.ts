import { notFound } from '../../core/leader/commands/refusals.ts'
import type { Route } from '../../core/kernel/input.ts'
import { addressNamed } from '../../../actors/vocabulary/address.ts'
import { stackAddress } from '../../../actors/vocabulary/addresses.ts'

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
