import test from 'ava'
import * as fc from 'fast-check'
import { digestOf } from '../../actors/domain/canonical/digest.ts'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import type { Change, Snapshot } from './snapshot.ts'
import { CHANGES_WAITING_MAX, ClientCore, type ProcessOutcome } from './client-core.ts'
import type { Rejection } from './konor-client.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 5_000 : 200
const SETTLE_MS = 200

const step = fc.record({
  do: fc.constantFrom('change', 'change', 'change', 'prepare', 'burst', 'link', 'link', 'pass', 'pass'),
  /** The next listener call takes this many event loop turns, and rejects if `objects` is set. */
  turns: fc.integer({ min: 0, max: 6 }),
  objects: fc.integer({ min: 0, max: 4 }).map(draw => draw === 0),
})
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never

function snapshotOf(activation: number): Snapshot {
  const values = { left: activation % 3, always: { in: { depth: activation % 2 } } }
  return { group: 'web', revision: activation, digest: digestOf(values), activation, stale: false, values }
}

/** Models a process with one listener, and the agent that sends it changes and receives the outcomes. */
class Program {
  readonly wrong: string[] = []
  readonly #clock = new VirtualClock()
  readonly #core: ClientCore
  /** The last snapshot that the listener received. */
  #known: Snapshot
  #isBusy = false
  #mood: Pick<Step, 'turns' | 'objects'> = { turns: 0, objects: false }
  readonly #objected = new Set<string>()
  readonly #reported = new Set<string>()
  readonly #asked = new Set<number>()
  #served = snapshotOf(1)
  #number = 1
  #isLinked = true

  constructor() {
    this.#core = new ClientCore({
      group: 'web',
      clock: this.#clock,
      settleMs: SETTLE_MS,
      acknowledge: outcome => this.#onOutcome(outcome),
      warn() {},
    })
    this.#core.handleHello(this.#served, true, true)
    this.#known = this.#core.snapshot
    this.#core.onChange(change => this.#listen(change, 'applied'))
    this.#core.onPrepare(change => this.#listen(change, 'prepare'))
  }

  async #listen({ previous, next }: Change, phase: string): Promise<Rejection | undefined> {
    if (this.#isBusy) this.wrong.push(`receives ${next.activation} before it has finished another`)
    if (phase === 'applied') {
      if (previous.activation !== this.#known.activation)
        this.wrong.push(`knows ${this.#known.activation}, and is led on from ${previous.activation}`)
      this.#known = next
    }
    const { turns: count, objects } = this.#mood
    if (objects) this.#objected.add(`${phase} ${next.activation}`)
    this.#isBusy = true
    await turns(count)
    this.#isBusy = false
    return objects ? { reject: 'no' } : undefined
  }

  #onOutcome({ phase, activation, outcome }: ProcessOutcome): void {
    if (!this.#isLinked) return
    const what = `${phase} ${activation}`
    this.#reported.add(what)
    if (outcome === 'ok' && this.#objected.has(what))
      this.wrong.push(`acknowledges ${what}, which the handler rejected`)
  }

  take({ do: what, ...mood }: Step): Promise<void> | void {
    this.#mood = mood
    if (what === 'pass') return turns(mood.turns)
    if (what === 'link') return this.#link()
    if (what === 'prepare') return this.#prepare()
    for (let count = what === 'burst' ? 2 * CHANGES_WAITING_MAX : 1; count > 0; count--) this.#change()
    const { activation } = this.#core.snapshot
    if (this.#isLinked && activation !== this.#served.activation)
      this.wrong.push(`holds ${activation}, but was sent ${this.#served.activation}`)
  }

  #change(): void {
    this.#served = snapshotOf(++this.#number)
    if (this.#isLinked) this.#core.change(this.#served)
  }

  #prepare(): void {
    if (!this.#isLinked) return
    this.#asked.add(++this.#number)
    this.#core.prepare(snapshotOf(this.#number))
  }

  /** Outcomes sent while disconnected are lost. After a reconnect the agent requests the missing ones. */
  #link(): void {
    this.#isLinked = !this.#isLinked
    if (!this.#isLinked) {
      this.#asked.clear()
      return this.#core.setStale(true)
    }
    this.#core.handleHello(this.#served, !this.#reported.has(`applied ${this.#served.activation}`), false)
  }

  async calm(): Promise<void> {
    if (!this.#isLinked) this.#link()
    this.#mood = { turns: 0, objects: false }
    await turns(20)
    await this.#core.idle()
    this.#clock.advanceBy(SETTLE_MS)
    const { activation } = this.#served
    if (this.#known.activation !== activation)
      this.wrong.push(`has led its listener to ${this.#known.activation}, and ${activation} is served`)
    for (const what of [`applied ${activation}`, ...[...this.#asked].map(asked => `prepare ${asked}`)])
      if (!this.#reported.has(what)) this.wrong.push(`never reports the outcome: ${what}`)
  }
}

test('at any rate of change, a listener sees a gapless sequence and the agent receives its outcomes', async t => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), async steps => {
      const program = new Program()
      for (const one of steps) await program.take(one)
      await program.calm()
      t.deepEqual(program.wrong, [])
    }),
    { numRuns: RUNS, seed: 1 },
  )
})

async function turns(count: number): Promise<void> {
  for (let turn = 0; turn < count; turn++) await new Promise(resolve => setImmediate(resolve))
}
