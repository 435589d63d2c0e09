// One golden journal for each released fold version, and for the current one. Each line is a record with base64 payload
// and outputs, and the last line is the state hash. A released version's file must never change.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { type Digest, digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import { customStatechartNamed } from '../../../policies/kit/policy-statechart.ts'
import { REGISTRY } from '../../modules.ts'
import { type FoldableRecord, Kernel } from '../kernel/kernel.ts'
import { createStatechartRegistry } from '../kernel/machine.ts'
import { decodeOutputs } from '../kernel/record-codec.ts'
import { encodeState } from '../kernel/state-codec.ts'

/** The fold versions that releases wrote. */
export const RELEASED_VERSIONS: readonly number[] = [2, 5, 11, 15, 19, 25, 27, 30, 33, 35, 36]

type Line = Omit<FoldableRecord, 'payload' | 'outputs'> & Record<'payload' | 'outputs', string>

export function goldenPath(version: number): string {
  return join('runtime', 'core', 'kernel', 'golden', `fold-${version}.jsonl`)
}

export function readGoldenJournal(version: number): { records: FoldableRecord[]; stateHash: Digest } {
  const lines = readFileSync(goldenPath(version), 'utf8').trimEnd().split('\n')
  const { stateHash } = JSON.parse(lines.pop() ?? '{}') as { stateHash: Digest }
  const records = lines.map(line => {
    const { payload, outputs, ...record } = JSON.parse(line) as Line
    return { ...record, payload: Buffer.from(payload, 'base64'), outputs: Buffer.from(outputs, 'base64') }
  })
  return { records, stateHash }
}

export function replaysIdentically(t: ExecutionContext, version: number): void {
  const { records, stateHash } = readGoldenJournal(version)
  const kernel = new Kernel(
    createStatechartRegistry(REGISTRY.statecharts, { statechartNamed: customStatechartNamed }),
    REGISTRY.handlers,
  )
  // The transition cache must agree with XState.
  const uncached = new Kernel(
    createStatechartRegistry(REGISTRY.statecharts, {
      shortcuts: false,
      statechartNamed: customStatechartNamed,
    }),
    REGISTRY.handlers,
  )
  const types = new Set<string>()
  for (const record of records) {
    kernel.replay(record)
    uncached.replay(record)
    for (const { type } of decodeOutputs(record.outputs)) types.add(type)
  }
  t.is(digestOfBytes(encodeState(kernel.state)), stateHash)
  t.is(digestOfBytes(encodeState(uncached.state)), stateHash)
  const since3 = version < 3 ? [] : EVENTS_SINCE_3
  const since8 = version < 8 ? [] : EVENTS_SINCE_8
  const since4 = version < 4 ? [] : EVENTS_SINCE_4
  for (const type of [
    ...EXPECTED_EVENTS,
    ...since3,
    ...since4,
    ...(version < 5 ? [] : EVENTS_SINCE_5),
    ...since8,
    ...(version < 15 ? [] : ['rollout.soaking', 'rollout.stopped']),
  ])
    t.true(types.has(type), `the scenario never reached ${type}`)
}

/** Events that the scenario must produce, so that it has enough coverage. */
const EXPECTED_EVENTS = [
  'cluster.frozen',
  'configset.deleted',
  'group.committed',
  'group.deleted',
  'job.ended',
  'node.removed',
  'rollout.paused',
  'rollout.undone',
  'subscription.rejected',
  'token.revoked',
]

const EVENTS_SINCE_3 = [
  'key.created',
  'node.undrained',
  'team.declared',
  'subscription.absent',
  'subscription.returned',
]

const EVENTS_SINCE_4 = [
  'policy.notified',
  'request.stale',
  'request.published',
  'namespace.declared',
  'person.met',
]

const EVENTS_SINCE_8 = ['ready', 'paused', 'unknown', 'stopped', 'drifted', 'failed', 'deleted'].map(
  what => `deployment.${what}`,
)

const EVENTS_SINCE_5 = ['cluster.key-rotated']
