import { rolloutAddress } from '../../../../actors/domain/addresses.ts'
import { isOffered } from '../../../../actors/domain/cohort.ts'
import { contextOf } from '../../kernel/actor-record.ts'
import { ADMIN, declare, TestCore } from '../core.test.kit.ts'

const POLICY = {
  apiVersion: 'konorkestra/v1',
  kind: 'Policy',
  metadata: { name: 'quarter' },
  spec: { uses: 'guarded', with: { waves: ['25%', '100%'], bake: '10m', failureBudget: '5%' } },
}

/** A real leader with a group of scripted pods, whose first wave has a quarter of them. No time passes. */
export class PodFleet {
  readonly core: TestCore
  /** Each pod's revision, oldest pod first. */
  readonly #revisions = new Map<string, number>()
  #count = 0

  private constructor(core: TestCore) {
    this.core = core
  }

  static async start(size: number): Promise<PodFleet> {
    const fleet = new PodFleet(await TestCore.start())
    await fleet.core.apply(`${JSON.stringify(POLICY)}\n---\n${declare('one', 'quarter')}`)
    await fleet.core.quiet()
    while (fleet.#count < size) await fleet.add()
    return fleet
  }

  async startWave(): Promise<void> {
    await this.core.apply(declare('two', 'quarter'))
    await this.#deliver()
  }

  get updated(): number {
    return [...this.#revisions.values()].filter(revision => revision === 2).length
  }

  async add(): Promise<void> {
    const pod = `payments-6d4cf56db6-${String(++this.#count).padStart(5, '0')}`
    await this.core.join('web', pod)
    await this.#apply(pod, 1)
    await this.#deliver()
  }

  /** Replaces the oldest pods one at a time, as a rolling deploy does. */
  async replace(count: number): Promise<void> {
    for (const node of [...this.#revisions.keys()].slice(0, count)) {
      await this.add()
      this.#revisions.delete(node)
      await this.core.liveness('left', node)
      await this.#deliver()
      await this.core.submit(ADMIN, 'remove-node', { node })
      await this.#deliver()
    }
  }

  /** Returns what `work` adds to the journal. */
  async journaled(work: () => Promise<void>): Promise<{ records: number; bytes: number }> {
    const { seq } = this.core.leader.position
    await work()
    let bytes = 0
    for await (const { payload, outputs } of this.core.journal.read(seq + 1))
      bytes += payload.length + outputs.length
    return { records: this.core.leader.position.seq - seq, bytes }
  }

  async #deliver(): Promise<void> {
    await this.core.quiet()
    if (this.core.group('web').lastRevision < 2) return
    const { cohort } = contextOf(this.core.record(rolloutAddress('web', 2)))
    for (const [pod, revision] of this.#revisions)
      if (revision < 2 && isOffered(cohort, pod)) await this.#apply(pod, 2)
    await this.core.quiet()
  }

  #apply(pod: string, revision: number): Promise<void> {
    this.#revisions.set(pod, revision)
    this.core.programs.set(pod, [{ process: 'web', instance: '1', revision, state: 'running', sinceMs: 0 }])
    return this.core.applied('web', revision, pod)
  }
}
