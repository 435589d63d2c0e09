import type { Address } from '../../../actors/domain/address.ts'
import { digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import { corruptJournal } from '../../journal/journal-errors.ts'
import type { Checkpoint, Journal } from '../../journal/journal.ts'
import { type Kernel, StateHistory } from '../kernel/kernel.ts'
import { decodeOutputs } from '../kernel/record-codec.ts'
import { type Logger, silentLogger } from '../../lib/ports/logger.ts'
import type { Registry } from './module.ts'

export interface OpenedKernel {
  readonly kernel: Kernel
  /** Sequence number of the starting checkpoint, or 0 if there was none. */
  readonly fromSeq: number
  /** Number of records replayed after it. */
  readonly replayed: number
}

/** Receives each state of a replay. Without `changed`, it is the first of an attempt, which replaces earlier ones. */
type OnState = (kernel: Kernel, changed?: Iterable<Address>) => void

/**
 * Rebuilds the state from the newest checkpoint and the records after it. A checkpoint is only a cache, and is trusted
 * only if a record in the hash chain contains its hash. Otherwise this falls back to an older checkpoint, and finally
 * to a full replay. Every record up to the head must exist and reproduce its stored outputs.
 */
export async function openKernel(
  registry: Registry,
  journal: Journal,
  logger: Logger = silentLogger,
  onState?: OnState,
): Promise<OpenedKernel> {
  const { seq: headSeq } = await journal.head()
  for (let atSeq = headSeq; ;) {
    const checkpoint = await journal.getCheckpoint(atSeq)
    const opened = await foldFrom(registry, journal, checkpoint, headSeq, onState)
    if (opened !== undefined) return opened
    logger.warn({ seq: checkpoint?.seq }, 'skipping a checkpoint that does not match the hash chain')
    atSeq = (checkpoint?.seq ?? 0) - 1
  }
}

/** Folds from a checkpoint to the head. Returns undefined if the hash chain does not confirm the checkpoint. */
async function foldFrom(
  registry: Registry,
  journal: Journal,
  checkpoint: Checkpoint | undefined,
  headSeq: number,
  onState: OnState | undefined,
): Promise<OpenedKernel | undefined> {
  const kernel = registry.createKernel(new StateHistory())
  if (checkpoint !== undefined) {
    if (digestOfBytes(checkpoint.state) !== checkpoint.stateHash) return undefined
    kernel.restore(checkpoint.state)
    if (kernel.position.seq !== checkpoint.seq) return undefined
  }
  const fromSeq = kernel.position.seq
  let isAttested = checkpoint === undefined
  onState?.(kernel)
  for await (const record of journal.read(fromSeq + 1, headSeq)) {
    const folded = kernel.replay(record)
    onState?.(kernel, folded.changed())
    isAttested ||= decodeOutputs(record.outputs).some(
      ({ type, data }) =>
        type === 'journal.checkpoint' &&
        data['seq'] === checkpoint?.seq &&
        data['stateHash'] === checkpoint?.stateHash,
    )
  }
  const { seq } = kernel.position
  if (seq !== headSeq) {
    const message = `the journal's last record is ${headSeq}, but it returned no record after ${seq}`
    throw corruptJournal(message, { seq: seq + 1 })
  }
  return isAttested ? { kernel, fromSeq, replayed: headSeq - fromSeq } : undefined
}
