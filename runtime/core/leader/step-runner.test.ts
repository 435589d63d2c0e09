import test from 'ava'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { AppendRequest } from '../../journal/journal.ts'
import { MemoryJournal } from '../../journal/memory-journal.ts'
import { decodeInputs } from '../kernel/record-codec.ts'
import type { Effect } from '../kernel/kernel-state.ts'
import { noFaults } from '../../lib/ports/fault-points.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { declare, TestCore } from './core.test.kit.ts'
import type { Leader } from './leader.ts'
import { startStepRunner, type StepExecutor } from './step-runner.ts'

type Trouble = 'KONOR_JOURNAL_AMBIGUOUS' | 'KONOR_JOURNAL_FULL'

/** A journal that rejects effect results a given number of times. */
class TroubledJournal extends MemoryJournal {
  readonly #trouble: Trouble
  left: number

  constructor(trouble: Trouble, times: number) {
    super()
    this.#trouble = trouble
    this.left = times
  }

  override async append(request: AppendRequest) {
    const isResult = request.records.some(({ payload }) =>
      decodeInputs(payload).some(({ route }) => route === 'effect'),
    )
    if (!isResult || this.left === 0) return super.append(request)
    this.left--
    throw new KonorError(this.#trouble, 'as a disk in trouble says it')
  }
}

/** Starts two jobs on one group. The second waits for the first and is compiled by an effect. */
async function secondJob(
  journal: TroubledJournal,
): Promise<{ core: TestCore; passes: () => Promise<boolean> }> {
  const core = await TestCore.start(journal)
  await core.apply(declare('one', 'eventual'))
  await core.join('web', 'n1')
  await core.applied('web', 1, 'n1')
  await core.apply(declare('two', 'eventual'))
  await core.set({ other: 1 })
  await core.applied('web', 2, 'n1')
  const passes = async (): Promise<boolean> => {
    for (let turn = 0; turn < 400; turn++) {
      core.clock.advanceBy(1_000)
      await new Promise(resolve => setImmediate(resolve))
      if (core.leader.view.effects().size === 0 && journal.left === 0) return true
    }
    return false
  }
  return { core, passes }
}

/** Found by `konor simulate --seed 16`. */
test('retries an effect whose result was lost in an ambiguous append', async t => {
  const { core, passes } = await secondJob(new TroubledJournal('KONOR_JOURNAL_AMBIGUOUS', 1))
  t.true(await passes())
  await core.stop()
})

test('an effect survives a journal that stays full beyond the retry limit', async t => {
  const { core, passes } = await secondJob(new TroubledJournal('KONOR_JOURNAL_FULL', 40))
  t.true(await passes())
  await core.stop()
})

test("observes an earlier leader's effect before repeating it", async t => {
  const effect = { key: 'k', kind: 'outside', data: null, from: 'job/1', sinceSeq: 1 } as unknown as Effect
  const did: string[] = []
  const outside: StepExecutor = {
    class: 'keyed-once',
    async observe() {
      did.push('observe')
      return () => ({ event: { type: 'DONE' } })
    },
    async perform() {
      did.push('perform')
      return () => ({ event: { type: 'DONE' } })
    },
    failed: () => ({ type: 'FAILED' }),
  }
  const parts = { clock: new VirtualClock(), random: new SeededRandom('steps'), logger: silentLogger }
  await new Promise<void>(resolve => {
    const leader = {
      view: { effects: () => new Map([['k', effect]]) },
      position: { seq: 1 },
      onFolded: () => () => {},
      submit: async () => resolve(),
    } as unknown as Leader
    startStepRunner({ ...parts, leader, executors: { outside }, faults: noFaults })
  })
  t.deepEqual(did, ['observe'])
})

test('an effect whose outcome cannot be observed fails instead of being repeated', async t => {
  const clock = new VirtualClock()
  const effect = { key: 'k', kind: 'outside', data: null, from: 'job/1', sinceSeq: 1 } as unknown as Effect
  const did: string[] = []
  const outside: StepExecutor = {
    class: 'keyed-once',
    observe: async () => 'unknown',
    async perform() {
      did.push('performed')
      return () => ({ event: { type: 'DONE' } })
    },
    failed: () => ({ type: 'FAILED' }),
  }
  const leader = {
    view: { effects: () => new Map([['k', effect]]) },
    position: { seq: 1 },
    onFolded: () => () => {},
    submit: async () => void did.push('told'),
  } as unknown as Leader
  const parts = { clock, random: new SeededRandom('unknown'), logger: silentLogger, faults: noFaults }
  startStepRunner({ ...parts, leader, executors: { outside } })
  for (let turn = 0; turn < 100 && did.length === 0; turn++) {
    await new Promise(resolve => setImmediate(resolve))
    clock.advanceBy(10_000)
  }
  t.is(did[0], 'told')
})

test('an effect key can be reused once its effect has finished, even after retries', async t => {
  const clock = new VirtualClock()
  const effects = new Map<string, Effect>()
  const owe = () =>
    effects.set('k', {
      key: 'k',
      kind: 'outside',
      data: null,
      from: 'job/1',
      sinceSeq: 1,
    } as unknown as Effect)
  let onFolded = (): void => {}
  const position = { seq: 1 }
  const leader = {
    view: { effects: () => effects },
    position,
    onFolded(listener: () => void) {
      onFolded = () => {
        position.seq++
        listener()
      }
      return () => {}
    },
    async submit() {
      effects.delete('k')
    },
  } as unknown as Leader
  let [performed, isDown] = [0, true]
  const outside: StepExecutor = {
    class: 'keyed-once',
    async perform() {
      performed++
      if (isDown) throw new Error('nobody listens')
      return () => ({ event: { type: 'DONE' } })
    },
    failed: () => ({ type: 'FAILED' }),
  }
  const parts = { clock, random: new SeededRandom('keys'), logger: silentLogger, faults: noFaults }
  startStepRunner({ ...parts, leader, executors: { outside } })
  const settled = async (): Promise<boolean> => {
    onFolded()
    for (let turn = 0; turn < 20 && effects.size > 0; turn++) {
      await new Promise(resolve => setImmediate(resolve))
      isDown = false
      clock.advanceBy(1_000)
    }
    // The code that deletes the effect needs a few more microtasks.
    await new Promise(resolve => setImmediate(resolve))
    return effects.size === 0
  }
  owe()
  t.true(await settled())
  t.is(performed, 2)
  owe()
  t.true(await settled())
  t.is(performed, 3)
})
