import type { Address } from '../../../actors/domain/address.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { defineStatechart } from '../../../actors/domain/statechart.ts'
import { FOLD_VERSION } from '../../../actors/domain/fold-version.ts'
import { type Instruction, spawn, send } from '../../../actors/domain/instruction.ts'
import { stateValueOf } from './actor-record.ts'
import { createStatechartRegistry } from './machine.ts'
import type { Draft } from './draft.ts'
import { effectDoneCommand, timerDueCommand } from './fold.ts'
import type { FoldResult, Input } from './input.ts'
import { Kernel } from './kernel.ts'
import type { Position } from './kernel-state.ts'

interface Tally {
  readonly name: string
  readonly count: number
  readonly heard: readonly string[]
}

interface TextEvent {
  readonly say: string
}

/** A test actor that counts, relays messages, spawns children, queues effects and throws on request. */
export const tallyStatechart = defineStatechart<Tally>()({
  kind: 'tally',
  name: 'tally@1',
  retain: 2,
  initialContext: (input, _, self) => ({ name: self, count: Number(input ?? 0), heard: [] }),
  config: {
    initial: 'open',
    states: {
      open: {
        entry: 'announceBirth',
        on: {
          ADD: { actions: ['add', 'announce'] },
          HEAR: { actions: 'hear' },
          RELAY: { actions: ['relay', 'hearRelay'] },
          RUN: { actions: ['add', 'runOn'] },
          GUARD: { guard: 'throws', actions: 'add' },
          UPDATE: { actions: ['add', 'fail'] },
          INSTRUCT: { actions: ['add', 'failToSay'] },
          CHILD: { actions: 'bear' },
          OWE: { actions: 'owe' },
          PAID: { actions: 'hear' },
          ANSWER: { actions: 'answer' },
          IGNORE: {},
          CLOSE: 'closed',
        },
      },
      closed: { type: 'final' },
    },
  },
  guards: {
    throws: () => {
      throw new Error('a guard that throws')
    },
  },
  updates: {
    add: ({ count }) => ({ count: count + 1 }),
    hear: ({ heard }, { say }: TextEvent) => ({ heard: [...heard, say] }),
    hearRelay: ({ heard }) => ({ heard: [...heard, 'relayed'] }),
    fail: () => {
      throw new Error('an update that throws')
    },
  },
  instructions: {
    announceBirth: ({ name }) => ({ do: 'emit', event: 'tally.born', data: { name } }),
    announce: ({ count }) => ({ do: 'emit', event: 'tally.added', data: { count } }),
    relay: (_, { to, say }: { readonly to: readonly string[] } & TextEvent) =>
      to.map(one => send(one as Address, { type: 'HEAR', say })),
    runOn: ({ name }) => send(name as Address, { type: 'RUN' }),
    failToSay: () => {
      throw new Error('an instruction that throws')
    },
    bear: (_, { child }: { readonly child: string }) => [
      spawn(child as Address, 10),
      send(child as Address, { type: 'ADD' }),
    ],
    owe: (_, { key }: { readonly key: string }) => ({ do: 'effect', key, kind: 'webhook', data: { key } }),
    answer: ({ count }) => ({ do: 'reply', body: count }),
  },
})

/** A test actor with a one-minute deadline that events can cancel or restart. */
const ovenStatechart = defineStatechart<{ readonly done: number; readonly minutes: number }>()({
  kind: 'oven',
  name: 'oven@1',
  initialContext: input => ({ done: 0, minutes: Number(input ?? 1) }),
  config: {
    initial: 'baking',
    states: {
      cold: { on: { HEAT: 'baking' } },
      baking: {
        on: { COOL: 'cold', RESTART: { target: 'baking', reenter: true }, STIR: { actions: 'stir' } },
        after: { bake: { guard: 'isHot', target: 'ready' } },
      },
      ready: { entry: 'finish', on: { HEAT: 'baking' } },
    },
  },
  guards: { isHot: ({ minutes }) => minutes < 100 },
  updates: { finish: ({ done }) => ({ done: done + 1 }), stir: () => ({}) },
  instructions: {},
  delays: { bake: ({ minutes }) => minutes * 60_000 },
})

/** A kernel with these two statecharts. Its `do` command executes the instructions in the input. */
export class TestKernel {
  readonly kernel: Kernel
  timeMs = 0

  constructor(stateBytes?: Uint8Array) {
    this.kernel = new Kernel(createStatechartRegistry([tallyStatechart, ovenStatechart]), {
      do: (_, input: Input<readonly Instruction[]>) => ({ instructions: input.body }),
      ask: (_, input: Input<readonly Instruction[]>) => ({
        audit: { action: 'test.ask', resource: 'tally/a', detail: {} },
        instructions: input.body,
      }),
      refuse: () => ({ refuse: { code: 'KONOR_ENGINE_DENIED', message: 'no' } }),
      timer: timerDueCommand,
      effect: effectDoneCommand,
    })
    if (stateBytes !== undefined) this.kernel.restore(stateBytes)
    this.timeMs = this.kernel.position.timeMs
  }

  /** Folds one input as a separate record and commits it. */
  fold(route: string, body: unknown): FoldResult {
    const draft = this.kernel.draft()
    const folded = this.foldOn(draft, route, body)
    this.kernel.commit(draft, this.next())
    return folded
  }

  foldOn(draft: Draft, route: string, body: unknown): FoldResult {
    const position = this.next()
    const input: Input = { route, by: 'test', scopes: [], body: body as CborValue }
    return this.kernel.fold(draft, input, { seq: position.seq, timeMs: this.timeMs, wallMs: 0 }, position)
  }

  do(...instructions: readonly Instruction[]): FoldResult {
    return this.fold('do', instructions)
  }

  send(address: string, type: string, data: object = {}): FoldResult {
    return this.do(send(address as Address, { type, ...data }))
  }

  next(): Position {
    const seq = this.kernel.position.seq + 1
    return { timeline: 1, epoch: 1, seq, timeMs: this.timeMs, foldVersion: FOLD_VERSION }
  }

  tally(address: string): Tally {
    return this.record(address).snapshot.context as Tally
  }

  state(address: string): CborValue {
    return stateValueOf(this.record(address))
  }

  has(address: string): boolean {
    return this.kernel.state.get(address as Address) !== undefined
  }

  record(address: string) {
    const record = this.kernel.state.get(address as Address)
    if (record === undefined) throw new Error(`there is no ${address}`)
    return record
  }
}
