import test from 'ava'
import fc from 'fast-check'
import { type Address, kindOf } from '../../../actors/vocabulary/address.ts'
import type { JournalRecord } from '../../journal/journal.ts'
import { type ActorRecord, isDone } from '../kernel/actor-record.ts'
import { createChartRegistry } from '../kernel/machine.ts'
import type { Input } from '../kernel/input.ts'
import { Kernel } from '../kernel/kernel.ts'
import type { Effect } from '../kernel/kernel-state.ts'
import { decodeInputs } from '../kernel/record-codec.ts'
import { TestEngine } from './engine.test.kit.ts'
import { freezeOf } from './lookups.ts'
import { PRELUDE, Storyteller, story } from './story.test.kit.ts'
import { REGISTRY } from '../../modules.ts'

/** The everyday suite tells the same stories each time; the long one others each time. */
const TRIED = process.env['KONOR_TEST'] === 'full' ? { numRuns: 1_000 } : { numRuns: 12, seed: 1 }
/** Compiled once: without the shortcuts of the kernel each step is made by XState, and must come to the same. */
const machines = createChartRegistry(REGISTRY.statecharts, { shortcuts: false })

/** What one record of a random story may never do, whatever the charts say. */
test('what is owed stays owed until its result comes, what has ended stays as it was, what is due is told once', async t => {
  await t.notThrowsAsync(
    fc.assert(
      fc.asyncProperty(story, async batches => {
        const engine = await TestEngine.start()
        await new Storyteller(engine).tell([...PRELUDE, ...batches])
        await engine.stop()
        await holds(engine)
      }),
      { ...TRIED, includeErrorInReport: true },
    ),
  )
})

/** What comes again when its sender did not hear that it was recorded, or when another leader takes over. */
const SENT_AGAIN: ReadonlySet<string> = new Set(['report', 'timer', 'effect'])
/** So many of the last reports may still be on their way. */
const LATE_MAX = 5

async function holds({ journal }: TestEngine): Promise<void> {
  const kernel = new Kernel(machines, REGISTRY.handlers)
  const actors = new Map<Address, ActorRecord>()
  let owed: ReadonlyMap<string, Effect> = new Map()
  let late: readonly Input[] = []
  for await (const record of journal.read(1)) {
    const changed = [...kernel.replay(record).changed()]
    const at = `record ${record.seq}`
    const inputs = decodeInputs(record.payload)
    const settled = new Set(inputs.map(({ body }) => (body as { readonly key?: string }).key))
    for (const [key, effect] of owed)
      must(settled.has(key) || kernel.state.effect(key) === effect, `${at}: ${key} is owed no longer`)
    owed = new Map(kernel.state.effects())
    for (const address of changed) {
      const [before, now] = [actors.get(address), kernel.state.get(address)]
      if (now === undefined) {
        actors.delete(address)
        continue
      }
      actors.set(address, now)
      // One that is born anew under its address begins with a context of its own.
      const isSame = before?.snapshot.context === now.snapshot.context
      must(before === undefined || !isDone(before) || !isSame, `${at}: ${address} had ended, and changed`)
      const due = Object.values(now.deadlines).filter(({ dueMs }) => dueMs <= record.timeMs)
      // While the cluster is frozen, the deadlines of policies stand still.
      const isHeldUp = kindOf(address) === 'policy-run' && freezeOf(kernel.state) !== null
      const isTold =
        !isHeldUp && inputs.some(({ body }) => (body as { readonly address?: string }).address === address)
      must(!isTold || due.length === 0, `${at}: ${address} was told of its time, and waits for it still`)
      must(!isDone(now) || Object.keys(now.deadlines).length === 0, `${at}: ${address} has ended, and waits`)
    }
    // A node that joins under the name of a removed one counts its reports anew.
    if (inputs.some(({ route }) => route === 'redeem')) late = []
    // A policy that is told of its time in a freeze takes no notice, and is told again after it.
    const isFrozen = freezeOf(kernel.state) !== null
    const isHeldUp = ({ route, body }: Input): boolean =>
      isFrozen &&
      route === 'timer' &&
      kindOf((body as { readonly address: Address }).address) === 'policy-run'
    const sentAgain = inputs.filter(input => SENT_AGAIN.has(input.route) && !isHeldUp(input))
    late = [...late, ...sentAgain].slice(-LATE_MAX)
    for (const input of late) changesNothing(kernel, input, record)
  }
}

/** An acknowledgement that counts twice, or after a later one, makes a node stand where it does not. */
function changesNothing(kernel: Kernel, input: Input, at: JournalRecord): void {
  const draft = kernel.draft()
  const { outputs } = kernel.fold(draft, input, at, kernel.position)
  const again = `record ${at.seq}: ${input.route} ${JSON.stringify(input.body)} comes again, and`
  must(draft.changedCount === 0, `${again} changes ${[...draft.changed()].join()}`)
  must(outputs.length === 0, `${again} is announced again`)
}

function must(holds: boolean, what: string): void {
  if (!holds) throw new Error(what)
}
