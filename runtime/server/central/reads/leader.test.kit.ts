import { FOLD_VERSION } from '../../../../actors/domain/fold-version.ts'
import type { Audit, Input, CommandHandler } from '../../../core/kernel/input.ts'
import { derivedRing } from '../../../lib/sealing/key-ring.ts'
import { Seals } from '../../../lib/sealing/seals.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import type { Digest } from '../../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Instruction, InputRefusal } from '../../../../actors/domain/instruction.ts'
import type { FoldedRecord, Leader, RecordedInput } from '../../../core/leader/leader.ts'
import { type Blob, type Journal, RECORD_ID_CHARS_MAX } from '../../../journal/journal.ts'
import { MemoryDisk, MemoryJournal } from '../../../journal/memory-journal.ts'
import { createStatechartRegistry } from '../../../core/kernel/machine.ts'
import { timerDueCommand } from '../../../core/kernel/fold.ts'
import { recordVerdictCommand } from '../../../core/leader/commands/record-verdict.ts'
import { Kernel } from '../../../core/kernel/kernel.ts'
import { encodeInputs, encodeOutputs } from '../../../core/kernel/record-codec.ts'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import { evaluateInline } from '../../../core/manifest/evaluation.ts'
import { REGISTRY } from '../../../modules.ts'
import type { Prepare } from '../../../core/leader/preparation.ts'
import { runAtOnce, asSliced } from '../../../core/kernel/slices.ts'

/** The body of a `do` command. It holds raw instructions, so that a test can send any event to any actor. */
export interface DoCommandBody {
  readonly instructions?: readonly Instruction[]
  readonly audit?: Audit
  readonly refuse?: InputRefusal
  readonly by?: string
  readonly trace?: string
  readonly blobs?: readonly Blob[]
}

const doCommand: CommandHandler<DoCommandBody> = (_, input) => {
  const { instructions, audit, refuse } = input.body
  if (refuse !== undefined) return audit === undefined ? { refuse } : { refuse, audit }
  return audit === undefined
    ? { instructions: instructions ?? [] }
    : { instructions: instructions ?? [], audit }
}

/**
 * A leader for read tests. Runs the real kernel and statecharts on a memory journal and a virtual clock, with one
 * record per input.
 */
export class TestLeader implements Leader {
  readonly registry = REGISTRY
  readonly seals = new Seals(derivedRing(new Uint8Array(32)))
  readonly clock = new VirtualClock()
  readonly disk: MemoryDisk
  readonly journal: Journal
  readonly #kernel = new Kernel(createStatechartRegistry(REGISTRY.statecharts), {
    do: doCommand,
    timer: timerDueCommand,
    'record-verdict': recordVerdictCommand,
  })
  readonly #listeners = new Set<(folded: FoldedRecord) => void>()
  #turn: Promise<unknown> = Promise.resolve()

  constructor(disk = new MemoryDisk(), journal: Journal = new MemoryJournal({ disk })) {
    this.disk = disk
    this.journal = journal
    for (const record of disk.records) this.#kernel.replay(record)
  }

  get view() {
    return this.#kernel.state
  }

  /** After a restore, the position already has the new timeline that the next record will start. */
  get position() {
    return { ...this.#kernel.position, timeline: this.disk.head().timeline }
  }

  do(request: DoCommandBody): Promise<RecordedInput> {
    const { by = 'key/admin', trace, blobs = [], audit, instructions = [], refuse } = request
    const body = {
      instructions,
      ...(audit === undefined ? {} : { audit }),
      ...(refuse === undefined ? {} : { refuse }),
    } as unknown as CborValue
    const input: Input = { route: 'do', by, scopes: [], body }
    return this.submit(() => ({ input: trace === undefined ? input : { ...input, trace }, blobs }))
  }

  submit(prepare: Prepare): Promise<RecordedInput> {
    const done = this.#turn.then(() => this.#record(prepare))
    this.#turn = done.catch(() => undefined)
    return done
  }

  submitFact(input: Input): Promise<RecordedInput> {
    return this.submit(() => ({ input }))
  }

  onFolded(listener: (folded: FoldedRecord) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  getBlob(digest: Digest): Promise<Uint8Array | undefined> {
    return this.journal.getBlob(digest)
  }

  async #record(prepare: Prepare): Promise<RecordedInput> {
    const before = this.position
    const wallMs = this.clock.wallMs()
    const { input, blobs = [] } = runAtOnce(
      asSliced(
        prepare({
          registry: REGISTRY,
          view: this.view,
          position: before,
          wallMs,
          seals: this.seals,
          blob: noBlob,
          evaluate: evaluateInline,
        }),
      ),
    )
    const position = {
      timeline: before.timeline,
      epoch: 1,
      seq: before.seq + 1,
      timeMs: this.clock.monotonicMs(),
      foldVersion: FOLD_VERSION,
    }
    const { timeline, epoch, seq, timeMs } = position
    const draft = this.#kernel.draft()
    const { reply, outputs } = this.#kernel.fold(draft, input, { seq, timeMs, wallMs }, position)
    const record = {
      id: `${timeline}-${seq}`.slice(0, RECORD_ID_CHARS_MAX),
      timeline,
      epoch,
      timeMs,
      wallMs,
      payload: encodeInputs([input]),
      outputs: encodeOutputs(outputs),
    }
    await this.journal.append({ expectedSeq: before.seq, records: [record], blobs })
    this.#kernel.commit(draft, position)
    const changed = new Set(draft.changed())
    for (const listener of this.#listeners) listener({ timeline, seq, wallMs, outputs, changed })
    if (!reply.ok) throw new KonorError(reply.refusal.code, reply.refusal.message)
    return { body: reply.body, timeline, seq }
  }
}

function noBlob(): never {
  throw new TypeError('inputs of tests are made without blobs')
}
