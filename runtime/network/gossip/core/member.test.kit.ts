import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import { createMember, type Member } from './member.ts'
import { TableBase } from './member-table.ts'
import type { Message, RecordSigner, Sender, Update } from './messages.ts'
import type { StepResult } from './step.ts'
import { PRESETS } from './config.ts'

export const ID = {
  self: 'aa'.repeat(16),
  b: 'bb'.repeat(16),
  c: 'cc'.repeat(16),
  d: 'dd'.repeat(16),
  e: 'ee'.repeat(16),
}
export const PROOF = new Uint8Array([1])
export const seal: RecordSigner = { sign: () => PROOF, verify: ({ signature }) => signature === PROOF }

export function addressOf(id: string): string {
  return `${id.slice(0, 2)}:7602`
}

export function memberAmong(ids: readonly string[], sealed = false): Member {
  const base = new TableBase(
    [ID.self, ...ids].map(id => ({
      id,
      status: 'alive' as const,
      epoch: 1,
      incarnation: 0,
      accusers: [],
      address: addressOf(id),
      joined: true,
      sinceMs: 0,
    })),
  )
  return createMember({
    config: PRESETS.lan,
    self: { id: ID.self, epoch: 1, address: addressOf(ID.self) },
    random: new SeededRandom(1),
    nowMs: 0,
    base,
    ...(sealed ? { seal } : {}),
  })
}

export function from(id: string, incarnation = 0, epoch = 1): Sender {
  return { id, epoch, incarnation, address: addressOf(id) }
}

export function deliver(member: Member, sender: Sender, message: Message, nowMs = 10): StepResult {
  return member.step({ kind: 'message', nowMs, from: sender, message })
}

export function gossip(...updates: readonly Update[]): Message {
  return { kind: 'gossip', updates }
}

export function updateOf(state: Update['state'], id: string, rest: Partial<Update> = {}): Update {
  return { state, id, epoch: 1, incarnation: 0, ...rest }
}
