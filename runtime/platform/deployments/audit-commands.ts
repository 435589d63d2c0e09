import { notFound } from '../../core/leader/commands/refusals.ts'
import type { CommandHandler } from '../../core/kernel/input.ts'
import { addressNamed } from '../../../actors/domain/address.ts'
import { deploymentStateAddress } from '../../../actors/domain/addresses.ts'

/** Audits a read of a deployment's engine state, without changing any actor. */
export const pullStateCommand: CommandHandler<{ readonly path: string }> = (view, input) => {
  const { path } = input.body
  const audit = { action: 'deployment.pull-state', resource: addressNamed('deployment', path), detail: {} }
  if (view.get(deploymentStateAddress(path)) === undefined) return notFound('deployment', path, audit)
  return { audit, instructions: [], reply: null }
}

export interface PreviewBody {
  readonly path: string
  readonly offer: string
  /** The digest of the offer's content. */
  readonly digest: string
  /** False if the content came with the preview and is not a version of the offer. */
  readonly declared: boolean
  /** The runner. */
  readonly node: string
}

/** Audits a preview before a runner starts the engine, without changing any actor. */
export const previewCommand: CommandHandler<PreviewBody> = (_, input) => {
  const { path, ...detail } = input.body
  const audit = { action: 'deployment.preview', resource: deploymentStateAddress(path), detail }
  return { audit, instructions: [], reply: null }
}
