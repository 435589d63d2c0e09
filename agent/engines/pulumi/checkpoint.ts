import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { ChangeAction, ResourceChange } from '../../../actors/vocabulary/engine-plan.ts'
import type { Output } from '../engine.ts'
import { addressOf, isInWorld, SECRET_MARK } from './events.ts'

/** The file of a stack in Pulumi's file backend, as far as it is read here. */
export interface Checkpoint {
  readonly version: number
  readonly checkpoint: { readonly stack: string; readonly latest?: Deployment }
}

/** Also what `pulumi stack export` prints as `deployment`. */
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

/** Pulumi notes an operation in the state before it begins it, and takes the note out with the result. */
export function pendingIn(state: Checkpoint | undefined): readonly ResourceChange[] {
  return (state?.checkpoint.latest?.pending_operations ?? [])
    .filter(({ type, resource }) => type !== 'reading' && isInWorld(resource.urn, resource.custom))
    .map(({ type, resource }) => ({ address: addressOf(resource.urn), action: PENDING[type] ?? 'change' }))
}

/** Pulumi would keep these notes for good, and the next kill would name them again. */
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

/** Of a deployment whose secrets are open. An output with a secret anywhere in it is sensitive. */
export function outputsIn({ resources = [] }: Deployment): Readonly<Record<string, Output>> {
  const outputs = resources.find(({ type }) => type === 'pulumi:pulumi:Stack')?.outputs ?? {}
  return Object.fromEntries(
    Object.entries(outputs).map(([name, value]) => [
      name,
      { value: opened(value) as CborValue, isSensitive: secretsIn(value).length > 0 },
    ]),
  )
}

export function secretsIn(value: unknown): readonly unknown[] {
  if (typeof value !== 'object' || value === null) return []
  return isSecret(value) ? [opened(value)] : Object.values(value).flatMap(secretsIn)
}

function opened(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (isSecret(value)) return opened(JSON.parse(value.plaintext))
  if (Array.isArray(value)) return value.map(opened)
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, opened(inner)]))
}

function isSecret(value: object): value is { readonly plaintext: string } {
  return Reflect.get(value, SECRET_MARK[0]) === SECRET_MARK[1]
}
