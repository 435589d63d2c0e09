import { DOCUMENT_CHART } from '../../../actors/document/chart.ts'
import { type Address, documentAddress } from '../../../actors/vocabulary/address.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'
import { type Instruction, spawn, tell } from '../../../actors/vocabulary/instruction.ts'
import { contextOf } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'

/** The new version of one plain document. `base` is the head that it was made from; 0: there was none. */
export interface DocumentChange {
  /** As its address has it: `team`. */
  readonly kind: string
  readonly name: string
  readonly base: number
  /** Null deletes it. */
  readonly declare: {
    readonly digest: Digest
    readonly labels: Readonly<Record<string, string>>
    readonly spec: Readonly<Record<string, CborValue>>
  } | null
}

/** The newest version of a plain document; 0 when it never was. */
export function versionOf(view: StateView, address: Address<'document'>): number {
  const record = view.get(address)
  return record === undefined ? 0 : contextOf(record).head.version
}

export function declareDocument(
  view: StateView,
  { kind, name, declare }: DocumentChange,
  by: string,
  job: string,
): Instruction {
  const address = documentAddress(kind, name)
  if (declare === null) return tell(address, { type: 'DELETE', by, job })
  const body = { ...declare, by, job }
  return view.get(address) === undefined
    ? spawn(address, { kind, name, ...body }, DOCUMENT_CHART)
    : tell(address, { type: 'DECLARE', ...body })
}
