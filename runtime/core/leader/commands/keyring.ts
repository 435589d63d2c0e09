import type { KeyringPhase } from '../../../../actors/keyring/statechart.ts'
import { KEYRING } from '../../../../actors/domain/addresses.ts'
import { type Instruction, spawn, send } from '../../../../actors/domain/instruction.ts'
import { contextOf, isInState, stateValueOf } from '../../kernel/actor-record.ts'
import type { CommandHandler } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { refuse } from './refusals.ts'

const FIRST_GENERATION = 1

/**
 * Starts a gossip key rotation. Only one runs at a time, because two new keys could leave members without a common
 * key.
 */
export const rotateKeyringCommand: CommandHandler<object> = (view, input) => {
  const record = view.get(KEYRING)
  const generation = record === undefined ? FIRST_GENERATION : contextOf(record).generation
  const audit = { action: 'keyring.rotate', resource: KEYRING, detail: { generation: generation + 1 } }
  if (record !== undefined && !isInState(record, 'settled')) {
    const phase = stateValueOf(record)
    const message = `the rotation to key ${generation} is still in phase ${String(phase)}: wait for it to finish`
    return refuse('KONOR_GOSSIP_ROTATING', message, { generation, phase }, audit)
  }
  return {
    audit,
    reply: { generation: generation + 1 },
    instructions: [
      ...(record === undefined ? [spawn(KEYRING, {})] : []),
      send(KEYRING, { type: 'ROTATE', by: input.by }),
    ],
  }
}

/** Marks a key rotation as pending, to lock out a node that knows the current key. */
export function scheduleRotation(view: StateView): Instruction[] {
  return [...(view.get(KEYRING) === undefined ? [spawn(KEYRING, {})] : []), send(KEYRING, { type: 'OWE' })]
}

export interface AdvanceKeyringBody {
  readonly generation: number
  readonly phase: KeyringPhase
  readonly missing: readonly string[]
}

/** Advances the rotation after the leader sees a phase complete. Ignores duplicates and reports for other phases. */
export const advanceKeyringCommand: CommandHandler<AdvanceKeyringBody> = (view, input) => {
  const { generation, phase, missing } = input.body
  const record = view.get(KEYRING)
  const isCurrentPhase =
    record !== undefined && isInState(record, phase) && contextOf(record).generation === generation
  if (!isCurrentPhase) return { reply: null, instructions: [] }
  return {
    audit: {
      action: 'keyring.advance',
      resource: KEYRING,
      detail: { generation, phase, missing: [...missing] },
    },
    reply: null,
    instructions: [send(KEYRING, { type: 'HELD', generation, phase, missing: [...missing] })],
  }
}
