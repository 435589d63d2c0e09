import { createMachine, raise } from 'xstate'
import test from 'ava'
import * as fc from 'fast-check'
import type { Address } from '../../../actors/domain/address.ts'
import { type Statechart, defineStatechart } from '../../../actors/domain/statechart.ts'
import { createMachineOf, toStoredSnapshot } from './machine.ts'
import type { ActorStep } from './step.ts'
import { FOLD_VERSION } from '../../../actors/domain/fold-version.ts'

/** Regular runs use a tenth of the inputs. `KONOR_TEST=full` uses all. */
const RUN_MULTIPLIER = process.env['KONOR_TEST'] === 'full' ? 10 : 1

// These tests pin the XState internals that `machine.ts` depends on. If one fails after an upgrade, first review how
// statecharts are compiled and stepped.

const at = { seq: 1, timeMs: 10, wallMs: 20, fold: FOLD_VERSION }
const self = 'thing/1' as Address

interface Seen {
  readonly seen: readonly string[]
}

function statechart(
  config: Statechart<Seen>['config'],
  more: Partial<Omit<Statechart<Seen>, 'config'>> = {},
) {
  return defineStatechart<Seen>()({
    kind: 'thing',
    name: 'thing@1',
    config: config as never,
    initialContext: () => ({ seen: [] }),
    guards: { never: () => false },
    updates: {
      see: ({ seen }, event: { readonly type: string; readonly at: { readonly seq: number } }) => ({
        seen: [...seen, `${event.type}@${event.at.seq}`],
      }),
    },
    instructions: { say: ({ seen }) => ({ do: 'emit', event: 'said', data: { seen } }) },
    ...more,
  })
}

test('an unhandled event returns the same snapshot object', t => {
  const machine = createMachineOf(
    statechart({ initial: 'a', states: { a: { on: { NO: { guard: 'never', target: 'a' } } } } }),
  )
  const { snapshot } = machine.start(null, at, self)
  for (const type of ['UNKNOWN', 'NO']) {
    const step = machine.step(snapshot, { type }, at)
    t.false(step.handled)
    t.is(step.snapshot, snapshot)
    t.deepEqual(step.instructions, [])
  }
})

test('an event that only produces instructions counts as handled', t => {
  const machine = createMachineOf(
    statechart({ initial: 'a', states: { a: { on: { SAY: { actions: 'say' } } } } }),
  )
  const { snapshot } = machine.start(null, at, self)
  const step = machine.step(snapshot, { type: 'SAY' }, at)
  t.true(step.handled)
  t.deepEqual(step.instructions, [{ do: 'emit', event: 'said', data: { seen: [] } }])
})

test('an update that changes no field keeps the context object', t => {
  const config = { initial: 'a', states: { a: { on: { KEEP: { actions: 'keep' } } } } }
  const machine = createMachineOf(statechart(config, { updates: { keep: ({ seen }) => ({ seen }) } }))
  const { snapshot } = machine.start(null, at, self)
  const step = machine.step(snapshot, { type: 'KEEP' }, at)
  t.true(step.handled)
  t.is(step.snapshot.context, snapshot.context)
})

test('a statechart receives a stamped SPAWNED event first, and stamped events afterwards', t => {
  const machine = createMachineOf(
    statechart({
      initial: 'a',
      states: { a: { entry: ['see', 'say'], on: { GO: 'b' } }, b: { entry: 'see' } },
    }),
  )
  const born = machine.start(null, at, self)
  t.deepEqual(born.instructions, [{ do: 'emit', event: 'said', data: { seen: ['SPAWNED@1'] } }])
  const gone = machine.step(born.snapshot, { type: 'GO' }, { ...at, seq: 2 })
  t.deepEqual(gone.snapshot.context, { seen: ['SPAWNED@1', 'GO@2'] })
})

test('instructions see the context after the preceding updates', t => {
  const machine = createMachineOf(
    statechart({ initial: 'a', states: { a: { on: { GO: { actions: ['say', 'see', 'say'] } } } } }),
  )
  const { snapshot } = machine.start(null, at, self)
  t.deepEqual(
    machine.step(snapshot, { type: 'GO' }, at).instructions.map(one => one.do === 'emit' && one.data['seen']),
    [[], ['GO@1']],
  )
})

test('an `after` starts a timer with a stable ID, cancels it on exit and restarts it on re-entry', t => {
  const machine = createMachineOf(
    statechart(
      {
        initial: 'a',
        states: {
          a: { after: { soon: 'b' }, on: { GO: 'b', AGAIN: { target: 'a', reenter: true } } },
          b: {},
        },
      },
      { delays: { soon: () => 500 } },
    ),
  )
  const born = machine.start(null, at, self)
  const id = 'xstate.after.soon.thing@1.a'
  t.deepEqual(born.timers, [{ timer: 'start', id, delayMs: 500, event: { type: id } }])
  t.deepEqual(machine.step(born.snapshot, { type: 'GO' }, at).timers, [{ timer: 'cancel', id }])
  t.deepEqual(
    machine.step(born.snapshot, { type: 'AGAIN' }, at).timers.map(({ timer }) => timer),
    ['cancel', 'start'],
  )
  t.is(machine.step(born.snapshot, { type: id }, at).snapshot.value, 'b')
})

test('a snapshot restored from plain data behaves like the original', t => {
  const machine = createMachineOf(
    statechart({
      type: 'parallel',
      states: {
        left: { initial: 'a', states: { a: { on: { GO: 'b' } }, b: { type: 'final' } } },
        right: {
          initial: 'c',
          states: { c: { on: { GO: { target: 'd', actions: 'see' } } }, d: { type: 'final' } },
        },
      },
    }),
  )
  const { snapshot } = machine.start(null, at, self)
  const restored = machine.restore(structuredClone(toStoredSnapshot(snapshot)))
  const [one, other] = [snapshot, restored].map(from => machine.step(from, { type: 'GO' }, at).snapshot)
  t.deepEqual(one && toStoredSnapshot(one), other && toStoredSnapshot(other))
  t.is(other?.status, 'done')
  const ended = machine.restore({ ...toStoredSnapshot(restored), done: true })
  t.false(machine.step(ended, { type: 'GO' }, at).handled, 'a finished actor receives no events')
})

function emittingRegion(who: string): Statechart<Seen>['config'] {
  const say = { type: 'say', params: { who } }
  return { initial: 'off', states: { off: { on: { GO: { target: 'on', actions: say } } }, on: {} } }
}

test("parallel regions act in statechart order, regardless of the stored value's order", t => {
  const machine = createMachineOf(
    statechart(
      { type: 'parallel', states: { longer: emittingRegion('first'), short: emittingRegion('second') } },
      {
        instructions: {
          say: (_, __, { who }: { readonly who: string }) => ({ do: 'emit', event: who, data: {} }),
        },
      },
    ),
  )
  const emitted = (value: Readonly<Record<string, string>>): readonly unknown[] =>
    machine
      .step(machine.restore({ value, context: { seen: [] }, done: false }), { type: 'GO' }, at)
      .instructions.map(instruction => 'event' in instruction && instruction.event)
  t.deepEqual(emitted({ longer: 'off', short: 'off' }), ['first', 'second'])
  // Canonical CBOR sorts shorter names first.
  t.deepEqual(emitted({ short: 'off', longer: 'off' }), ['first', 'second'])
})

/** Actions that emit a label with the events recorded so far. */
const traceActions = (who: string) => ['see', { type: 'tell', params: { who } }]

/** Covers every kind of transition: nested, parallel, re-entering, internal, guarded, timed and eventless. */
const allTransitions = statechart(
  {
    initial: 'home',
    on: { HOME: { target: '.home', actions: traceActions('to home') }, ANYWHERE: { actions: 'see' } },
    states: {
      home: {
        entry: traceActions('home'),
        exit: traceActions('from home'),
        after: {
          soon: { target: 'abroad', actions: traceActions('in time') },
          late: { guard: 'odd', target: 'home' },
        },
        on: {
          GO: [{ guard: 'odd', target: 'town' }, { target: 'abroad' }],
          AGAIN: { target: 'home', reenter: true },
          STAY: 'home',
          REST: {},
        },
      },
      town: {
        initial: 'street',
        exit: traceActions('from town'),
        on: { AGAIN: { target: 'town', reenter: true }, STAY: 'town', GO: 'abroad', INTO: '.shop' },
        states: {
          street: {
            entry: traceActions('street'),
            on: { GO: 'shop' },
            always: { guard: 'tired', target: 'shop' },
          },
          shop: {
            entry: traceActions('shop'),
            after: { soon: 'street' },
            on: { SAY: { actions: traceActions('shop') } },
          },
          closed: { type: 'final' },
        },
      },
      abroad: {
        type: 'parallel',
        entry: traceActions('abroad'),
        exit: traceActions('from abroad'),
        on: { INTO: 'town.shop', AGAIN: { target: 'abroad', reenter: true }, END: 'lost' },
        states: {
          longer: {
            initial: 'sea',
            states: {
              sea: { exit: traceActions('from sea'), on: { GO: 'hill', SAY: 'hill' } },
              hill: { type: 'final' },
            },
          },
          short: {
            initial: 'train',
            states: {
              train: { on: { GO: 'bus', STAY: { actions: traceActions('train') } } },
              bus: { entry: traceActions('bus'), after: { soon: 'train' }, on: { REST: 'walk' } },
              walk: { type: 'final' },
            },
          },
        },
      },
      lost: { type: 'final', entry: traceActions('lost') },
    },
  },
  {
    guards: {
      odd: ({ seen }) => seen.length % 2 === 1,
      tired: ({ seen }) => seen.length % 5 === 0,
    },
    instructions: {
      tell: ({ seen }, { type }: { readonly type: string }, { who }: { readonly who: string }) => ({
        do: 'emit',
        event: who,
        data: { type, seen },
      }),
    },
    delays: { soon: ({ seen }) => seen.length, late: () => 1_000 },
  },
)

test('a cached step matches the step that XState computes', async t => {
  const after = ['xstate.after.soon.', 'xstate.after.late.'].flatMap(timer =>
    ['home', 'town.shop', 'abroad.short.bus'].map(state => `${timer}thing@1.${state}`),
  )
  const events = ['GO', 'AGAIN', 'STAY', 'REST', 'HOME', 'INTO', 'SAY', 'ANYWHERE', 'UNKNOWN', ...after]
  const short = createMachineOf(allTransitions)
  const long = createMachineOf(allTransitions, { shortcuts: false })
  const plain = ({ snapshot, ...step }: ActorStep) => ({ ...step, stored: toStoredSnapshot(snapshot) })
  const journey = fc.array(fc.constantFrom(...events, 'END'), { maxLength: 30 })
  await fc.assert(
    fc.property(journey, fc.boolean(), (types, isStored) => {
      let one = short.start(null, at, self)
      let other = long.start(null, at, self)
      t.deepEqual(plain(one), plain(other))
      for (const [index, type] of types.entries()) {
        const from = isStored ? short.restore(structuredClone(toStoredSnapshot(one.snapshot))) : one.snapshot
        one = short.step(from, { type }, { ...at, seq: index })
        other = long.step(
          isStored ? long.restore(toStoredSnapshot(from)) : other.snapshot,
          { type },
          { ...at, seq: index },
        )
        t.deepEqual(plain(one), plain(other), type)
        t.deepEqual(Object.keys(Object(one.snapshot.value)), Object.keys(Object(other.snapshot.value)))
      }
    }),
    { numRuns: 200 * RUN_MULTIPLIER },
  )
})

test('cached startup matches XState, including eventless transitions and immediate completion', t => {
  const eventlessStart = statechart(
    {
      initial: 'born',
      states: {
        born: {
          entry: traceActions('born'),
          exit: traceActions('leaving'),
          always: [
            { guard: 'isOdd', target: 'gone', actions: traceActions('odd') },
            { guard: 'isLarge', target: 'home.hall', actions: traceActions('large') },
          ],
        },
        home: {
          initial: 'room',
          exit: traceActions('out'),
          states: {
            hall: { always: 'room', exit: traceActions('hall') },
            room: { entry: traceActions('room') },
          },
          on: { GO: 'gone' },
        },
        gone: { type: 'final', entry: traceActions('gone'), exit: traceActions('over') },
      },
    },
    {
      initialContext: input => ({ seen: [String(input)] }),
      guards: { isOdd: ({ seen }) => Number(seen[0]) % 2 === 1, isLarge: ({ seen }) => Number(seen[0]) > 9 },
      instructions: {
        tell: ({ seen }, _, { who }: { readonly who: string }) => ({
          do: 'emit',
          event: who,
          data: { seen },
        }),
      },
    },
  )
  const [short, long] = [
    createMachineOf(eventlessStart),
    createMachineOf(eventlessStart, { shortcuts: false }),
  ]
  const plain = ({ snapshot, ...step }: ActorStep) => ({ ...step, stored: toStoredSnapshot(snapshot) })
  for (const input of [2, 12, 3, 2, 12, 3, 14, 5, 4]) {
    const [one, other] = [short, long].map(machine => machine.start(input, at, self))
    if (one === undefined || other === undefined) return t.fail()
    t.deepEqual(plain(one), plain(other), `${input}`)
    t.deepEqual(
      plain(short.step(one.snapshot, { type: 'GO' }, at)),
      plain(long.step(other.snapshot, { type: 'GO' }, at)),
    )
  }
})

test('an exception in one transition does not leak actions into the next', t => {
  const machine = createMachineOf(
    statechart(
      { initial: 'a', states: { a: { on: { BAD: { actions: ['say', 'bad'] }, GOOD: { actions: 'say' } } } } },
      {
        instructions: {
          say: () => ({ do: 'reply', body: 1 }),
          bad: () => {
            throw new Error('bad')
          },
        },
      },
    ),
  )
  const { snapshot } = machine.start(null, at, self)
  t.throws(() => machine.step(snapshot, { type: 'BAD' }, at))
  t.is(machine.step(snapshot, { type: 'GOOD' }, at).instructions.length, 1)
  t.false(machine.step(snapshot, { type: 'UNKNOWN' }, at).handled)
})

test('compilation rejects a statechart with an unknown action or guard', t => {
  t.throws(() => createMachineOf(statechart({ initial: 'a', states: { a: { entry: 'nothing' } } })), {
    message: /thing@1 names the unknown action nothing/,
  })
  t.throws(
    () => createMachineOf(statechart({ initial: 'a', states: { a: { on: { GO: { guard: 'none' } } } } })),
    {
      message: /unknown guard none/,
    },
  )
})

test('XState passes delayed and canceled events to `actionExecutor` with the expected parameters', t => {
  const machine = createMachine({
    initial: 'a',
    states: {
      a: { after: { 10: 'b' }, entry: raise({ type: 'NOW' }), on: { NOW: { actions: () => {} } } },
      b: {},
    },
  })
  const executed: { readonly type: string; readonly params?: unknown }[] = []
  const scope = {
    self: {},
    system: { _sendInspectionEvent() {} },
    actionExecutor: (action: { type: string; params?: unknown }) => void executed.push(action),
  }
  const snapshot = machine.getInitialSnapshot(scope as never)
  t.is(snapshot.value, 'a')
  t.like(
    executed.find(
      ({ type, params }) => type === 'xstate.raise' && (params as { delay?: number }).delay !== undefined,
    ),
    {
      params: {
        id: 'xstate.after.10.(machine).a',
        delay: 10,
        event: { type: 'xstate.after.10.(machine).a' },
      },
    },
  )
  executed.length = 0
  machine.transition(snapshot, { type: 'xstate.after.10.(machine).a' } as never, scope as never)
  t.like(executed[0], { type: 'xstate.cancel', params: { sendId: 'xstate.after.10.(machine).a' } })
})
