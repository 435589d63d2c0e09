import { derivedRing } from '../../lib/sealing/key-ring.ts'
import { Seals } from '../../lib/sealing/seals.ts'
import test from 'ava'
import * as fc from 'fast-check'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { AppendRequest, JournalHead } from '../../journal/journal.ts'
import { type MemoryDisk, MemoryJournal } from '../../journal/memory-journal.ts'
import { decodeInputs } from '../kernel/record-codec.ts'
import { noFaults } from '../../lib/ports/fault-points.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { createLeader } from './create-leader.ts'
import type { RunningLeader } from './leader.ts'
import { openKernel } from './open-kernel.ts'
import { TestSharedLog } from './shared-log.test.kit.ts'
import { REGISTRY } from '../../modules.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 2_000 : 100
/** Enough event loop turns for every possible response to arrive. */
const TURNS_TO_REST = 60

/** Both `after` and `never` report an ambiguous append. Only `after` stores it. */
type JournalFault = 'none' | 'full' | 'after' | 'never' | 'blind'

/** A journal that is slow, full or ambiguous about an append. */
class FaultyJournal extends MemoryJournal {
  trouble: JournalFault = 'none'

  override async append(request: AppendRequest): Promise<JournalHead> {
    const { trouble } = this
    await turns(2)
    if (trouble === 'full') throw new KonorError('KONOR_JOURNAL_FULL', 'there is no room')
    if (trouble === 'none') return super.append(request)
    if (trouble !== 'never') await super.append(request)
    throw new KonorError('KONOR_JOURNAL_AMBIGUOUS', 'nobody knows')
  }

  override async find(id: string): Promise<number | undefined> {
    if (this.trouble === 'blind') throw new KonorError('KONOR_JOURNAL_IO', 'it cannot be read now')
    return super.find(id)
  }
}

interface LeaderInstance {
  readonly journal: FaultyJournal
  readonly leader: RunningLeader
  readonly asked: number[]
  isDeposed: boolean
}

/** The outcome of an input, as its leader reported it. */
type Outcome = { readonly seq: number; readonly afterSeq: number } | 'not written' | 'unclear'

class Contest {
  readonly #disk: MemoryDisk = new TestSharedLog().disk
  readonly #clock = new VirtualClock()
  readonly outcomes = new Map<number, Outcome | undefined>()
  readonly lives: LeaderInstance[] = []
  readonly wrong: string[] = []

  get records() {
    return this.#disk.records
  }

  async begin(): Promise<void> {
    const journal = new FaultyJournal({ disk: this.#disk })
    const { kernel } = await openKernel(REGISTRY, journal)
    const { timeline, epoch } = kernel.position
    const life: LeaderInstance = {
      journal,
      asked: [],
      isDeposed: false,
      leader: createLeader({
        registry: REGISTRY,
        seals: new Seals(derivedRing(new Uint8Array(32))),
        kernel,
        journal,
        clock: this.#clock,
        random: new SeededRandom(this.lives.length),
        logger: silentLogger,
        faults: noFaults,
        timeline,
        epoch: epoch + 1,
        holdDeadlinesMs: 1_000,
        onDeposed: () => (life.isDeposed = true),
      }),
    }
    let toldSeq = kernel.position.seq
    life.leader.onFolded(({ seq }) => {
      if (life.isDeposed) this.wrong.push(`record ${seq} is published by a leader that has stopped`)
      if (seq !== ++toldSeq) this.wrong.push(`record ${seq} is published, but ${toldSeq} is next`)
      if (seq > this.records.length) this.wrong.push(`record ${seq} is published before it is durable`)
    })
    this.lives.push(life)
    await life.leader
      .submit(() => ({ input: { route: 'claim', by: 'system', scopes: ['system'], body: {} } }))
      .catch(() => {})
  }

  ask(life: LeaderInstance, isPossible = true): void {
    const number = this.outcomes.size + 1
    this.outcomes.set(number, undefined)
    life.asked.push(number)
    let afterSeq = 0
    const answer = life.leader.submit(({ position }) => {
      afterSeq = position.seq
      if (!isPossible) throw new RangeError('it cannot be made')
      return { input: { route: 'barrier', by: 'admin', scopes: ['admin'], body: { number } } }
    })
    answer.then(
      ({ seq }) => this.outcomes.set(number, { seq, afterSeq }),
      (error: unknown) => {
        const isUnclear =
          isKonorError(error, 'KONOR_JOURNAL_AMBIGUOUS') || isKonorError(error, 'KONOR_ENGINE_NO_LEADER')
        this.outcomes.set(number, isUnclear ? 'unclear' : 'not written')
        // The rejection depends on a record, which must therefore be durable.
        if (error instanceof RangeError && afterSeq > this.records.length)
          this.wrong.push(`${number} is refused for what record ${afterSeq} was to say`)
      },
    )
  }
}

const step = fc.oneof(
  { weight: 8, arbitrary: fc.record({ do: fc.constant('ask'), count: fc.integer({ min: 1, max: 6 }) }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('ask-impossible') }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constantFrom('full', 'after', 'never', 'blind') }) },
  { weight: 3, arbitrary: fc.record({ do: fc.constantFrom('none') }) },
  { weight: 4, arbitrary: fc.record({ do: fc.constant('wait') }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('rival') }) },
)
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never

async function take(contest: Contest, one: Step): Promise<void> {
  const life = contest.lives.at(-1)
  if (life === undefined || one.do === 'rival') return contest.begin()
  if (one.do === 'wait') return turns(3)
  if (one.do === 'ask-impossible') return contest.ask(life, false)
  if (one.do !== 'ask') return void (life.journal.trouble = one.do as JournalFault)
  // Also submit to the previous leader, which may not know yet that it was deposed.
  const { count } = one as { count: number }
  for (let index = 0; index < count; index++) contest.ask(contest.lives.at(index === 0 ? -2 : -1) ?? life)
}

test('under journal faults, each input is stored at most once, in order, and reported correctly', async t => {
  let written = 0
  await fc.assert(
    fc.property(fc.array(step, { minLength: 5, maxLength: 40 }), async steps => {
      const contest = new Contest()
      await contest.begin()
      for (const one of steps) await take(contest, one)
      for (const { journal } of contest.lives) journal.trouble = 'none'
      await turns(TURNS_TO_REST)
      await contest.begin()
      for (const life of contest.lives) contest.ask(life)
      await turns(TURNS_TO_REST)

      const places = contest.records.flatMap(({ seq, payload }) =>
        decodeInputs(payload).flatMap(({ body }) => {
          const { number } = body as { readonly number?: number }
          return number === undefined ? [] : [{ number, seq }]
        }),
      )
      const seqs = new Map(places.map(({ number, seq }) => [number, seq]))
      t.is(seqs.size, places.length, 'an input is written twice')
      t.deepEqual(contest.wrong, [])
      for (const [number, word] of contest.outcomes) {
        t.not(word, undefined, `${number} waits for ever`)
        if (word === 'not written') t.is(seqs.get(number), undefined, `${number} is refused, and written`)
        if (word === undefined || typeof word === 'string') continue
        written++
        t.is(seqs.get(number), word.seq, `${number} is not at the position that its sender received`)
        t.is(word.afterSeq, word.seq - 1, `${number} was prepared from a state other than its predecessor`)
      }
      for (const { asked } of contest.lives) {
        const order = places.map(({ number }) => number).filter(number => asked.includes(number))
        t.deepEqual(
          order,
          order.toSorted((one, other) => one - other),
        )
      }
      t.is(typeof contest.outcomes.get(contest.outcomes.size), 'object', 'a healthy leader accepts no input')
      t.is(contest.lives.filter(({ isDeposed }) => !isDeposed).length, 1, 'exactly one central leads')
    }),
    { numRuns: RUNS, seed: 1, endOnFailure: true },
  )
  t.true(written > 10 * RUNS, `only ${written} were written`)
})

async function turns(count: number): Promise<void> {
  for (let turn = 0; turn < count; turn++) await new Promise(resolve => setImmediate(resolve))
}
