import type { ReceiptContext } from '../../../../actors/receipt/statechart.ts'
import { callerAddress, receiptAddress, timedReceiptAddress } from '../../../../actors/domain/addresses.ts'
import { SINCE } from '../../../../actors/domain/fold-version.ts'
import { type Instruction, spawn, send } from '../../../../actors/domain/instruction.ts'
import { type ActorRecord, contextOf, contextAt } from '../../kernel/actor-record.ts'
import type { Input, CommandResult, CommandHandler } from '../../kernel/input.ts'
import type { Position, StateView } from '../../kernel/kernel-state.ts'
import { refuse } from './refusals.ts'

/** The limit on idempotency keys across all callers, before fold version 3. Reaching it blocked every caller. */
const REQUESTS_MAX = 100_000

/** `key` is the digest of the principal and its idempotency key. `digest` is the digest of the request. */
export interface Idempotency {
  readonly key: string
  readonly digest: string
}

/** Returns the receipt for this caller's idempotency key. */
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

/** Returns the stored response for this idempotency key, a refusal, or undefined if the key is new. */
export function replayedResult(
  view: StateView,
  input: Input<unknown>,
  { foldVersion }: Position,
): CommandResult | undefined {
  const idempotency = idempotencyIn(input)
  if (idempotency === null) return undefined
  const record = receiptOf(view, input.by, idempotency.key)
  if (record === undefined)
    return foldVersion < SINCE.receiptsPerCaller ? checkGlobalReceiptLimit(view) : undefined
  const { digest, answer } = contextOf(record)
  if (digest === idempotency.digest) return { instructions: [], reply: { ...answer } }
  return refuse('KONOR_ENGINE_IDEMPOTENCY_REUSED', 'this idempotency key was used for another request')
}

/** Stores the response to this request. The `caller` actor evicts old receipts. */
export function storeReceipt(
  view: StateView,
  input: Input<unknown>,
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
    send(caller, { type: 'REMEMBERED' }),
  ]
}

function generationOf(view: StateView, principal: string): number {
  return contextAt(view, callerAddress(principal))?.generation ?? 1
}

/** Inputs that predate receipts lack this field. */
function idempotencyIn({ body }: Input<unknown>): Idempotency | null {
  return (body as { readonly idempotency?: Idempotency | null }).idempotency ?? null
}

function checkGlobalReceiptLimit(view: StateView): CommandResult | undefined {
  if (view.count('request') < REQUESTS_MAX) return undefined
  const message = `the limit of ${REQUESTS_MAX} stored idempotency keys is reached`
  return refuse('KONOR_ENGINE_QUEUE_FULL', message, { bound: 'REQUESTS_MAX', max: REQUESTS_MAX })
}

/** Wraps a handler, so that a repeated request gets its stored response. The handler must call `storeReceipt`. */
export function idempotent<Body>(handler: CommandHandler<Body>): CommandHandler<Body> {
  return (view, input, at, position) =>
    replayedResult(view, input, position) ?? handler(view, input, at, position)
}
