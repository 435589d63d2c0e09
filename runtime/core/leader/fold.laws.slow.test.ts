import test from 'ava'
import * as fc from 'fast-check'
import { type Address, kindOf } from '../../../actors/domain/address.ts'
import type { JournalRecord } from '../../journal/journal.ts'
import { type ActorRecord, isDone } from '../kernel/actor-record.ts'
import { createStatechartRegistry } from '../kernel/machine.ts'
import type { Input } from '../kernel/input.ts'
import { Kernel } from '../kernel/kernel.ts'
import type { Effect } from '../kernel/kernel-state.ts'
import { decodeInputs } from '../kernel/record-codec.ts'
import { TestCore } from './core.test.kit.ts'
import { freezeOf } from './state-queries.ts'
import { PRELUDE, ScenarioRunner, scenario } from './scenario.test.kit.ts'
import { REGISTRY } from '../../modules.ts'

/** Regular runs use a fixed seed. The full suite uses new scenarios each time. */
const RUN_OPTIONS = process.env['KONOR_TEST'] === 'full' ? { numRuns: 1_000 } : { numRuns: 12, seed: 1 }
/** Compiled once, without the transition cache, so that XState computes every step and must agree. */
const machines = createStatechartRegistry(REGISTRY.statecharts, { shortcuts: false })

/** Invariants of every record in a random scenario, for any statechart. */
test('effects stay queued until their result, stopped actors never change, and timers fire once', async t => {
  await t.notThrowsAsync(
    fc.assert(
      fc.property(scenario, async batches => {
        const core = await TestCore.start()
        await new ScenarioRunner(core).run([...PRELUDE, ...batches])
        await core.stop()
        await holds(core)
      }),
      { ...RUN_OPTIONS },
    ),
  )
})

/** Inputs that are resent after a lost acknowledgement or a failover. */
const RESENT_COMMANDS: ReadonlySet<string> = new Set(['report', 'timer', 'effect'])
/** Number of recent inputs that may be redelivered. */
const LATE_MAX = 5

async function holds({ journal }: TestCore): Promise<void> {
  const kernel = new Kernel(machines, REGISTRY.handlers)
  const actors = new Map<Address, ActorRecord>()
  let queued: ReadonlyMap<string, Effect> = new Map()
  let late: readonly Input[] = []
  for await (const record of journal.read(1)) {
    const changed = [...kernel.replay(record).changed()]
    const at = `record ${record.seq}`
    const inputs = decodeInputs(record.payload)
    const settled = new Set(inputs.map(({ body }) => (body as { readonly key?: string }).key))
    for (const [key, effect] of queued)
      assertThat(settled.has(key) || kernel.state.effect(key) === effect, `${at}: ${key} is owed no longer`)
    queued = new Map(kernel.state.effects())
    const fired = inputs
      .filter(({ route }) => route === 'timer')
      .map(({ body }) => body as { readonly address: Address; readonly timer: string })
    for (const address of changed) {
      const [before, now] = [actors.get(address), kernel.state.get(address)]
      if (now === undefined) {
        actors.delete(address)
        continue
      }
      actors.set(address, now)
      // An actor that is respawned at the same address has a new context.
      const isSame = before?.snapshot.context === now.snapshot.context
      assertThat(
        before === undefined || !isDone(before) || !isSame,
        `${at}: ${address} had ended, and changed`,
      )
      // Policy deadlines stop during a freeze.
      const isHeldUp = kindOf(address) === 'policy-run' && freezeOf(kernel.state) !== null
      // An actor's other overdue deadlines fire in later records.
      const stillWaits = fired.some(
        one => one.address === address && (now.deadlines[one.timer]?.dueMs ?? Infinity) <= record.timeMs,
      )
      assertThat(isHeldUp || !stillWaits, `${at}: ${address} still waits for a deadline that has fired`)
      assertThat(
        !isDone(now) || Object.keys(now.deadlines).length === 0,
        `${at}: ${address} has ended, and waits`,
      )
    }
    // A node that reuses a removed node's name restarts its report sequence.
    if (inputs.some(({ route }) => route === 'redeem')) late = []
    // A policy ignores a timer during a freeze and receives it again afterwards.
    const isFrozen = freezeOf(kernel.state) !== null
    const isHeldUp = ({ route, body }: Input): boolean =>
      isFrozen &&
      route === 'timer' &&
      kindOf((body as { readonly address: Address }).address) === 'policy-run'
    const sentAgain = inputs.filter(input => RESENT_COMMANDS.has(input.route) && !isHeldUp(input))
    late = [...late, ...sentAgain].slice(-LATE_MAX)
    for (const input of late) assertNoOp(kernel, input, record)
  }
}

/** A duplicate or reordered input must be a no-op. Otherwise it would corrupt a node's status. */
function assertNoOp(kernel: Kernel, input: Input, at: JournalRecord): void {
  const draft = kernel.draft()
  const { outputs } = kernel.fold(draft, input, at, kernel.position)
  const again = `record ${at.seq}: ${input.route} ${JSON.stringify(input.body)} comes again, and`
  assertThat(draft.changedCount === 0, `${again} changes ${[...draft.changed()].join()}`)
  assertThat(outputs.length === 0, `${again} is announced again`)
}

function assertThat(holds: boolean, what: string): void {
  if (!holds) throw new Error(what)
}
