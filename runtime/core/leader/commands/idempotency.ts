import type { ReceiptContext } from '../../../../actors/receipt/chart.ts'
import {
  callerAddress,
  receiptAddress,
  timedReceiptAddress,
} from '../../../../actors/vocabulary/addresses.ts'
import { SINCE } from '../../../../actors/vocabulary/fold-version.ts'
import { type Instruction, spawn, tell } from '../../../../actors/vocabulary/instruction.ts'
import { type ActorRecord, contextOf } from '../../kernel/actor-record.ts'
import type { Input, Routed } from '../../kernel/input.ts'
import type { Position, StateView } from '../../kernel/kernel-state.ts'
import { refuse } from './refusals.ts'

/** Before fold version 3 all callers together had so many keys, and past it everybody was refused. */
const REQUESTS_MAX = 100_000

/** A call's claim to be done once: `key` is the digest of principal and key, `digest` that of the call. */
export interface Idempotency {
  readonly key: string
  readonly digest: string
}

/** The receipt for a key of this caller. */
export function receiptOf(
  view: StateView,
  principal: string,
  key: string,
): ActorRecord<'request'> | undefined {
  const generation = generationOf(view, principal)
  return (
    view.get(receiptAddress(principal, generation, key)) ??
    view.get(receiptAddress(principal, generation - 1, key)) ??
    view.get(timedReceiptAddress(key))
  )
}

/** What the first call with this key was answered with, or a refusal, or undefined when it is the first. */
export function settledBefore(view: StateView, input: Input, { foldVersion }: Position): Routed | undefined {
  const idempotency = idempotencyIn(input)
  if (idempotency === null) return undefined
  const record = receiptOf(view, input.by, idempotency.key)
  if (record === undefined) return foldVersion < SINCE.receiptsPerCaller ? fullForAll(view) : undefined
  const { digest, answer } = contextOf(record)
  if (digest === idempotency.digest) return { instructions: [], reply: { ...answer } }
  return refuse('KONOR_ENGINE_IDEMPOTENCY_REUSED', 'this idempotency key was used for another request')
}

/** Remembers what this call is answered with; its caller makes room for it. */
export function remember(
  view: StateView,
  input: Input,
  { foldVersion }: Position,
  answer: ReceiptContext['answer'],
): Instruction[] {
  const idempotency = idempotencyIn(input)
  if (idempotency === null) return []
  const { key, digest } = idempotency
  if (foldVersion < SINCE.receiptsPerCaller) return [spawn(timedReceiptAddress(key), { digest, answer })]
  const caller = callerAddress(input.by)
  return [
    ...(view.get(caller) === undefined ? [spawn(caller, { principal: input.by })] : []),
    spawn(receiptAddress(input.by, generationOf(view, input.by), key), { digest, answer }),
    tell(caller, { type: 'REMEMBERED' }),
  ]
}

function generationOf(view: StateView, principal: string): number {
  const record = view.get(callerAddress(principal))
  return record === undefined ? 1 : contextOf(record).generation
}

/** Inputs from before there were receipts have no such member. */
function idempotencyIn({ body }: Input): Idempotency | null {
  return (body as { readonly idempotency?: Idempotency | null }).idempotency ?? null
}

function fullForAll(view: StateView): Routed | undefined {
  if (view.count('request') < REQUESTS_MAX) return undefined
  const message = `the limit of ${REQUESTS_MAX} stored idempotency keys is reached`
  return refuse('KONOR_ENGINE_QUEUE_FULL', message, { bound: 'REQUESTS_MAX', max: REQUESTS_MAX })
}
