// `--state`, `--adopt`, `--replace`, `--force-conflicts`, `--urgent` and `konor state push`.

import type {
  DeploymentOperation,
  SealedCopy,
  DeploymentContext,
} from '../../../actors/deployment/context.ts'
import { deploymentStateAddress } from '../../../actors/domain/addresses.ts'
import { digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import { CLUSTER_ENGINES, type EngineName, type OperationFlags } from '../../../actors/domain/engine-plan.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { isMap } from '../../../actors/domain/is-map.ts'
import type { OrderOptions } from '../../core/contract/writes.ts'
import type { Blob } from '../../journal/journal.ts'
import { contextAt } from '../../core/kernel/actor-record.ts'
import { STATE_LENGTH_MAX } from '../../network/links/runner-protocol.ts'
import { openPart, sealPart } from '../../lib/sealing/engine-state.ts'
import { stateScope } from '../../lib/sealing/seals.ts'
import type { PlacedOrder } from '../../core/leader/commands/declare-body.ts'
import type { Preparation, PreparedOrder } from '../../core/leader/preparation.ts'

const FLAG_ENGINES: Readonly<Record<keyof OperationFlags, { flag: string; engines: readonly EngineName[] }>> =
  {
    replace: { flag: '--replace', engines: ['terraform', 'pulumi', ...CLUSTER_ENGINES] },
    forceConflicts: { flag: '--force-conflicts', engines: CLUSTER_ENGINES },
    adopt: { flag: '--adopt', engines: ['helm'] },
  }

/** Throws if the options are invalid for the deployment. */
export function withOrderOptions(
  preparation: Preparation,
  { path, order }: PlacedOrder,
  { state: bytes, urgent, ...given }: OrderOptions = {},
  message = '',
): PreparedOrder {
  const stack = contextAt(preparation.view, deploymentStateAddress(path))
  // An adoption persists until it succeeds. Otherwise a corrected operation would install a second release.
  const pending = stack?.applied === null ? stack.declared.flags?.adopt : undefined
  const flags: OperationFlags = { ...(pending !== undefined && { adopt: pending }), ...given }
  for (const name of Object.keys(flags)) rejectUnsupportedFlag(order, name as keyof OperationFlags)
  if (given.adopt !== undefined && stack?.applied)
    throw notPossible(
      `${path} has a Helm release already. Adopt at another path, or first run: konor delete deployment ${path}`,
    )
  const flagged = {
    ...order,
    ...(Object.keys(flags).length > 0 && { flags }),
    ...(urgent && { urgentMessage: message }),
  }
  if (bytes === undefined) return { path, order: flagged }
  if (stack?.touched)
    throw notPossible(
      `${path} has been applied already. Replace its state with: konor state push ${path} FILE`,
    )
  const { copy, blob } = sealedState(preparation, path, order.engine, bytes)
  return { path, order: { ...flagged, state: copy }, blob }
}

/** Strips the one-time options, so that a later operation or a drift check can repeat the operation. */
export function withoutOrderOptions({
  flags: _flags,
  state: _state,
  urgentMessage: _message,
  orderedBy: _orderedBy,
  ...order
}: DeploymentOperation): DeploymentOperation {
  return order
}

function rejectUnsupportedFlag(
  { engine, options, spec }: DeploymentOperation,
  name: keyof OperationFlags,
): void {
  const { flag, engines } = FLAG_ENGINES[name]
  if (!engines.includes(engine))
    throw notPossible(`${flag} works with ${engines.join(', ')}. The offer ${spec.uses} uses ${engine}`)
  if (options?.deliver !== undefined)
    throw notPossible(`${flag} does not work with the offer ${spec.uses}, which delivers through Git`)
}

export function sealedState(
  { seals }: Preparation,
  path: string,
  engine: EngineName,
  bytes: Uint8Array,
): { readonly copy: SealedCopy; readonly blob: Blob } {
  if (bytes.length === 0) throw invalid('the state is empty')
  if (engine === 'terraform' && terraformHeader(bytes) === undefined)
    throw invalid('this is not a Terraform state. Expected the JSON that `terraform state pull` prints')
  const text = sealPart(seals.keysOf(stateScope(path)), 'state', bytes)
  if (text.length > STATE_LENGTH_MAX) throw invalid('the state is larger than 6 MiB after compression')
  return sealedCopy(text)
}

export function sealedCopy(text: string): { readonly copy: SealedCopy; readonly blob: Blob } {
  const bytes = Buffer.from(text)
  const [digest, [, keyId = '']] = [digestOfBytes(bytes), text.split('.', 2)]
  return { copy: { digest, keyId: keyId.slice(0, 16) }, blob: { digest, bytes } }
}

export function decryptState(
  { seals, blob }: Preparation,
  path: string,
  copy: SealedCopy,
): Buffer | undefined {
  return openPart(seals.keysOf(stateScope(path)), 'state', Buffer.from(blob(copy.digest)).toString())
}

/** Detects the cases in which `terraform state push` requires `-force`. */
export function pushRiskOf(preparation: Preparation, stack: DeploymentContext): string | undefined {
  const { path, order, state } = stack
  if (order?.engine !== 'terraform' || order.state === undefined || state === null) return undefined
  const [before, after] = [state, order.state].map(copy =>
    terraformHeader(decryptState(preparation, path, copy) ?? new Uint8Array()),
  )
  if (before === undefined || after === undefined) return undefined
  if (before.lineage !== after.lineage) return 'The new state has a different lineage than the current state.'
  if (after.serial > before.serial || after.json === before.json) return undefined
  if (after.serial === before.serial)
    return `The new state differs from the current state, but has the same serial ${after.serial}. An apply may have run since the pull.`
  return `The new state (serial ${after.serial}) is older than the current state (serial ${before.serial}).`
}

/** An encrypted OpenTofu state also has these two fields in plaintext. */
function terraformHeader(bytes: Uint8Array): { lineage: string; serial: number; json: string } | undefined {
  try {
    const state: unknown = JSON.parse(Buffer.from(bytes).toString())
    const { lineage, serial } = isMap(state) ? state : {}
    if (typeof lineage !== 'string' || typeof serial !== 'number') return undefined
    return { lineage, serial, json: JSON.stringify(state) }
  } catch {
    // `JSON.stringify` also throws, if the state is nested too deeply.
    return undefined
  }
}

export function notPossible(message: string): KonorError {
  return new KonorError('KONOR_ENGINE_NOT_POSSIBLE', message, { help: 'Nothing was changed.' })
}

function invalid(message: string): KonorError {
  return new KonorError('KONOR_ENGINE_INVALID', message, { help: 'Nothing was changed.' })
}
