import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import type { ChangeAction, ResourceChange } from '../../../actors/domain/engine-plan.ts'
import type { Output } from '../engine.ts'
import { addressOf, isRealResource, SECRET_MARK } from './events.ts'

/** The subset of a stack file in Pulumi's file backend that this engine reads. */
export interface Checkpoint {
  readonly version: number
  readonly checkpoint: { readonly stack: string; readonly latest?: Deployment }
}

/** Also the `deployment` field in the output of `pulumi stack export`. */
export interface Deployment {
  readonly secrets_providers?: { readonly state?: { readonly salt?: string } }
  readonly resources?: readonly Resource[]
  readonly pending_operations?: readonly { readonly type: string; readonly resource: Resource }[] | undefined
}

interface Resource {
  readonly urn: string
  readonly type: string
  readonly custom?: boolean
  readonly outputs?: Readonly<Record<string, CborValue>>
}

const PENDING: Readonly<Record<string, ChangeAction>> = { creating: 'add', deleting: 'destroy' }

/**
 * Pulumi records an operation in the state before starting it (write-ahead), and removes the record with the result.
 */
export function pendingIn(state: Checkpoint | undefined): readonly ResourceChange[] {
  return (state?.checkpoint.latest?.pending_operations ?? [])
    .filter(({ type, resource }) => type !== 'reading' && isRealResource(resource.urn, resource.custom))
    .map(({ type, resource }) => ({ address: addressOf(resource.urn), action: PENDING[type] ?? 'change' }))
}

/** Pulumi would retain pending operations forever, and they would be reported again after the next kill. */
export function withoutPending(state: Checkpoint): Checkpoint {
  const { latest } = state.checkpoint
  return {
    ...state,
    checkpoint: {
      ...state.checkpoint,
      ...(latest && { latest: { ...latest, pending_operations: undefined } }),
    },
  }
}

/**
 * Returns the outputs of a deployment with decrypted secrets. An output that contains a secret at any depth is
 * sensitive.
 */
export function outputsIn({ resources = [] }: Deployment): Readonly<Record<string, Output>> {
  const outputs = resources.find(({ type }) => type === 'pulumi:pulumi:Stack')?.outputs ?? {}
  return Object.fromEntries(
    Object.entries(outputs).map(([name, value]) => [
      name,
      { value: unwrapSecrets(value) as CborValue, isSensitive: secretsIn(value).length > 0 },
    ]),
  )
}

export function secretsIn(value: unknown): readonly unknown[] {
  if (typeof value !== 'object' || value === null) return []
  return isSecret(value) ? [unwrapSecrets(value)] : Object.values(value).flatMap(secretsIn)
}

function unwrapSecrets(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (isSecret(value)) return unwrapSecrets(JSON.parse(value.plaintext))
  if (Array.isArray(value)) return value.map(unwrapSecrets)
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, unwrapSecrets(inner)]))
}

function isSecret(value: object): value is { readonly plaintext: string } {
  return Reflect.get(value, SECRET_MARK[0]) === SECRET_MARK[1]
}
