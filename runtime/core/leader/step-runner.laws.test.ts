import test from 'ava'
import * as fc from 'fast-check'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Effect } from '../kernel/kernel-state.ts'
import { noFaults } from '../../lib/ports/fault-points.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import type { FoldedRecord, Leader, RecordedInput } from './leader.ts'
import { startStepRunner, type StepExecutor, type StepRunner } from './step-runner.ts'
import type { Preparation, Prepared } from './preparation.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 3_000 : 60
/** A small retry budget, so that permanent failures are as common as a full journal. */
const RETRY = { attemptsMax: 3, minMs: 50, maxMs: 800 }
const TICK_MS = 100
const CALM_TICKS = 100

/** Successive leaders process an outbox while the journal and the external system fail. */
class Outbox {
  readonly #clock = new VirtualClock()
  readonly #random: SeededRandom
  readonly #owed = new Map<string, Effect>()
  /** The effects that really happened, regardless of the response. */
  readonly #happened = new Set<string>()
  #listeners = new Set<(folded: FoldedRecord) => void>()
  #runner: StepRunner | undefined
  readonly #position = { seq: 0 }
  #life = 0
  #count = 0
  isFull = false
  isWell = false
  done = 0
  readonly wrong: string[] = []

  constructor(random: SeededRandom) {
    this.#random = random
    this.lead()
  }

  get owed(): readonly string[] {
    return [...this.#owed.keys()]
  }

  owe(): void {
    const key = `step ${++this.#count}`
    this.#owed.set(key, { key, kind: 'tell', data: null, from: 'job/1', sinceSeq: this.#count } as Effect)
    this.#fold()
  }

  /** Fails over to a new leader. The previous one stops wherever it was. */
  lead(): void {
    this.#runner?.stop()
    const life = ++this.#life
    const listeners = new Set<(folded: FoldedRecord) => void>()
    this.#listeners = listeners
    const leader = {
      view: { effects: () => this.#owed },
      position: this.#position,
      submit: (prepare: (preparation: Preparation) => Prepared) => this.#write(life, prepare),
      onFolded: (listener: (folded: FoldedRecord) => void) => {
        listeners.add(listener)
        return () => listeners.delete(listener)
      },
    } as unknown as Leader
    this.#runner = startStepRunner({
      leader,
      executors: { tell: this.#executor(life) },
      clock: this.#clock,
      random: this.#random.fork(`life ${life}`),
      logger: silentLogger,
      faults: noFaults,
    })
  }

  async tick(ticks: number): Promise<void> {
    for (let tick = 0; tick < ticks; tick++) {
      this.#clock.advanceBy(TICK_MS)
      await new Promise(resolve => setImmediate(resolve))
    }
  }

  #fold(): void {
    this.#position.seq++
    for (const listener of this.#listeners) listener({} as FoldedRecord)
  }

  async #write(life: number, prepare: (preparation: Preparation) => Prepared): Promise<RecordedInput> {
    await this.#pause(life)
    const { key, event } = prepare({} as Preparation).input.body as { key: string; event: { type: string } }
    if (this.isFull) throw new KonorError('KONOR_JOURNAL_FULL', 'there is no room')
    if (!this.#owed.delete(key)) this.wrong.push(`${key} is written down twice`)
    if (event.type === 'DONE' && !this.#happened.has(key))
      this.wrong.push(`${key} is called done, and never happened`)
    if (event.type === 'DONE') this.done++
    this.#fold()
    return { body: null, timeline: 1, seq: 1 }
  }

  #executor(life: number): StepExecutor {
    const done = () => ({ event: { type: 'DONE' } })
    return {
      class: 'keyed-once',
      retry: RETRY,
      perform: async ({ key }) => {
        this.#mayFail()
        if (this.#happened.has(key)) this.wrong.push(`${key} is done again`)
        this.#happened.add(key)
        await this.#pause(life)
        this.#mayFail()
        return done
      },
      observe: async ({ key }) => {
        await this.#pause(life)
        if (!this.isWell && this.#random.integer(4) === 0) return 'unknown'
        return this.#happened.has(key) ? done : 'absent'
      },
      failed: () => ({ type: 'FAILED' }),
    }
  }

  #mayFail(): void {
    if (!this.isWell && this.#random.integer(3) === 0) throw new Error('nobody answers')
  }

  /** Returns a delay that never resolves once its leader has been replaced. */
  #pause(life: number): Promise<void> {
    return new Promise(
      resolve =>
        void this.#clock.startTimer(this.#random.integer(2 * TICK_MS), () => {
          if (life === this.#life) resolve()
        }),
    )
  }
}

const step = fc.record({
  do: fc.constantFrom('owe', 'owe', 'owe', 'owe', 'lead', 'fill', 'empty'),
  ticks: fc.nat(8),
})

test('each effect runs and is reported once, or is reported as failed', async t => {
  let done = 0
  await fc.assert(
    fc.property(fc.integer(), fc.array(step, { maxLength: 40 }), async (seed, steps) => {
      const outbox = new Outbox(new SeededRandom(seed))
      for (const { do: what, ticks } of steps) {
        if (what === 'owe') outbox.owe()
        else if (what === 'lead') outbox.lead()
        else outbox.isFull = what === 'fill'
        await outbox.tick(ticks)
      }
      Object.assign(outbox, { isFull: false, isWell: true })
      await outbox.tick(CALM_TICKS)
      t.deepEqual(outbox.wrong, [])
      t.deepEqual(outbox.owed, [], 'the step stays pending forever')
      done += outbox.done
    }),
    { numRuns: RUNS, seed: 1 },
  )
  t.true(done > RUNS, `only ${done} were done`)
})
