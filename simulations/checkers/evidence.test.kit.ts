import { encodeCanonical } from '../../actors/vocabulary/canonical/encode-canonical.ts'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { chainRecords, GENESIS } from '../../runtime/journal/record-hash.ts'
import type { Evidence, ReadRecord } from './evidence.ts'
import type { WireEntry } from './wire-history.ts'

/** Evidence of a run in which nothing happened but what is given. */
export function evidenceOf(given: Partial<Evidence>): Evidence {
  const admins = { answers: [], replies: [], operations: [], repetitions: [], jobs: [] }
  const nodes = { wire: [], rebuilt: [], sightings: [], fallbacks: [], gossip: { lives: [], sightings: [] } }
  const world = {
    received: [],
    absences: [],
    programs: [],
    spans: [],
    failures: [],
    endMs: 0,
  }
  const journal = { records: [], restores: [], states: [], foldsFrom: undefined }
  return { topology: { groups: [], nodes: [] }, ...journal, ...admins, ...nodes, ...world, ...given }
}

/** `[type, data]` of an output, `[route, body, by]` of an input. */
export type Output = readonly [string, object]
export type Input = readonly [string, object, string?]

/** A journal of these records, each `[inputs, outputs]`, whole and of epoch 1, a second apart. */
export function journalOf(
  ...contents: readonly (readonly [readonly Input[], readonly Output[]])[]
): ReadRecord[] {
  const read = contents.map(([said, told]) => ({
    inputs: said.map(([route, body, by = 'system']) => ({ route, by, body })),
    outputs: told.map(([type, data]) => ({ type, address: 'test', data })),
  }))
  const drafts = read.map(({ inputs, outputs }, index) => ({
    timeline: 1,
    epoch: 1,
    timeMs: (index + 1) * 1_000,
    wallMs: (index + 1) * 1_000,
    id: `r${index + 1}`,
    payload: encodeCanonical({ fold: 2, inputs } as unknown as CborValue),
    outputs: encodeCanonical(outputs as unknown as CborValue),
  }))
  const records = chainRecords(GENESIS, drafts)
  return read.map((one, index) => {
    return { record: records[index], atMs: (index + 1) * 1_000, ...one } as unknown as ReadRecord
  })
}

/** One message of a link, as its sender sent it (`'sent'`) or its receiver got it. */
export function wireOf(
  atMs: number,
  how: 'sent' | 'got',
  [from, to]: readonly [string, string],
  body: { readonly t: string; readonly [field: string]: unknown },
  link = 1,
): WireEntry {
  return { atMs, isSent: how === 'sent', from, to, link, t: body.t, body } as unknown as WireEntry
}

export const CLAIM: readonly [readonly Input[], readonly Output[]] = [
  [['claim', {}]],
  [['leader.claimed', { timeline: 1, epoch: 1 }]],
]
