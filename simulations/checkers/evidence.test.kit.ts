import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { chainRecords, GENESIS } from '../../runtime/journal/record-hash.ts'
import type { Evidence, ReadRecord } from './evidence.ts'
import type { WireEntry } from './wire-history.ts'

/** Returns empty evidence with the given overrides. */
export function evidenceOf(given: Partial<Evidence>): Evidence {
  const admins = { answers: [], replies: [], operations: [], repetitions: [], jobs: [] }
  const nodes = {
    wire: [],
    rebuilt: [],
    observations: [],
    fallbacks: [],
    gossip: { lifetimes: [], observations: [] },
  }
  const world = {
    reactions: [],
    drillValues: [],
    boundaryRuns: [],
    blobs: new Map(),
    views: [],
    received: [],
    absences: [],
    programs: [],
    spans: [],
    failures: [],
    endMs: 0,
  }
  const journal = { records: [], restores: [], states: [], foldsFrom: undefined, isFork: false }
  return { topology: { groups: [], nodes: [] }, ...journal, ...admins, ...nodes, ...world, ...given }
}

/** An output is `[type, data]`. An input is `[command, body, by]`. */
export type Output = readonly [string, object]
export type Input = readonly [string, object, string?]

/** Builds a valid journal in epoch 1 from `[inputs, outputs]` pairs. The records are one second apart. */
export function journalOf(
  ...contents: readonly (readonly [readonly Input[], readonly Output[]])[]
): ReadRecord[] {
  const read = contents.map(([inputTuples, outputTuples]) => ({
    inputs: inputTuples.map(([route, body, by = 'system']) => ({ route, by, body })),
    outputs: outputTuples.map(([type, data]) => ({ type, address: 'test', data })),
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

/** Builds a link message as its sender (`'sent'`) or its receiver (`'got'`) saw it. */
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
