import { defineStatechart, type On } from '../domain/statechart.ts'
import { emit } from '../domain/instruction.ts'

/** The progress of gossip key rotation. It stores no key material. Keys are derived from a secret outside the state. */
export interface KeyringContext {
  /** Generation of the newest key, starting at 1. */
  readonly generation: number
  /** Wall-clock time at which the phase started. */
  readonly sinceMs: number
  /** The caller that requested this rotation. */
  readonly by: string
  /** A node was removed after the newest key was created, so another rotation must follow. */
  readonly owed: boolean
}

export type KeyringPhase = 'settled' | 'installing' | 'using' | 'removing'

type KeyringEvent =
  | { readonly type: 'ROTATE'; readonly by: string }
  /** Every awaited member has confirmed this phase's keys. The rotation no longer waits for the `missing` members. */
  | {
      readonly type: 'HELD'
      readonly generation: number
      readonly phase: KeyringPhase
      readonly missing: readonly string[]
    }
  | { readonly type: 'OWE' }

type PhaseConfirmed = On<KeyringEvent, 'HELD'>

declare module '../domain/instruction.ts' {
  interface Events {
    readonly keyring: KeyringEvent
  }
  interface Inputs {
    readonly keyring: Record<string, never>
  }
}

/**
 * Rotates the gossip key in three phases. Every member can decrypt with the new key before any member encrypts with
 * it, and every member encrypts with it before the old key is removed. Each phase is a journal record, so the rotation
 * resumes after a crash.
 */
export const keyringStatechart = defineStatechart<KeyringContext>()({
  kind: 'keyring',
  name: 'keyring@1',
  initialContext: (_, at) => ({ generation: 1, sinceMs: at.wallMs, by: 'system', owed: false }),
  config: {
    initial: 'settled',
    on: { OWE: { actions: 'markRotationNeeded' } },
    states: {
      settled: { on: { ROTATE: { target: 'installing', actions: ['startRotation', 'announceRotation'] } } },
      installing: { on: { HELD: next('using') } },
      using: { on: { HELD: next('removing') } },
      removing: { on: { HELD: next('settled') } },
    },
  },
  guards: {
    confirmsCurrentPhase: ({ generation }, event: PhaseConfirmed, { to }: { readonly to: string }) =>
      event.generation === generation && NEXT_PHASE[event.phase] === to,
  },
  updates: {
    startRotation: ({ generation }, { by, at }: On<KeyringEvent, 'ROTATE'>) => ({
      generation: generation + 1,
      sinceMs: at.wallMs,
      by,
      owed: false,
    }),
    setPhaseStart: (_, { at }: PhaseConfirmed) => ({ sinceMs: at.wallMs }),
    markRotationNeeded: () => ({ owed: true }),
  },
  instructions: {
    announceRotation: ({ generation }) => emit('keyring.moved', { generation, phase: 'installing' }),
    announceNextPhase: ({ generation }, { phase }: PhaseConfirmed) =>
      emit('keyring.moved', { generation, phase: NEXT_PHASE[phase] }),
  },
})

const NEXT_PHASE: Readonly<Record<KeyringPhase, KeyringPhase>> = {
  settled: 'installing',
  installing: 'using',
  using: 'removing',
  removing: 'settled',
}

function next(phase: KeyringPhase) {
  return {
    guard: { type: 'confirmsCurrentPhase', params: { to: phase } },
    target: phase,
    actions: ['setPhaseStart', 'announceNextPhase'],
  } as const
}
