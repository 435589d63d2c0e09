// Reads what `compare-wave.ts` compares, for the nodes whose requests also judge the wave.

import { rolloutAddress } from '../../../actors/domain/addresses.ts'
import type { Revision } from '../../../actors/domain/revision.ts'
import { contextAt } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { groupNamed } from '../../core/leader/state-queries.ts'
import type { HealthStore } from '../health/health-store.ts'
import type { NodeSeries, WaveSeries } from './compare-wave.ts'
import { readHeartbeats } from './heartbeat-evidence.ts'
import type { HeartbeatName } from './heartbeat-names.ts'
import type { Bucket, MeasurementStore } from './measurement-store.ts'
import { sampleNodes } from './requests/sample-nodes.ts'

/** How long before a rollout its nodes' earlier values may have been measured. */
const LOOKBACK_MS = 3_600_000
/** A longer range of heartbeats has only one bucket a minute. */
const HEARTBEAT_LOOKBACK_MS = 900_000

export interface Wave {
  readonly group: string
  readonly revision: Revision
  readonly bakeMs: number
  readonly nowMs: number
}

export interface WaveScope extends Wave {
  readonly wave: readonly string[]
  readonly controls: readonly string[]
  /** The revisions with the committed values. */
  readonly baseline: readonly Revision[]
  readonly fromMs: number
}

export function waveScopeOf(view: StateView, wave: Wave): WaveScope {
  const { committed, revisions = [] } = groupNamed(view, wave.group) ?? {}
  return {
    ...wave,
    ...sampleNodes(view, wave.group, wave.revision),
    // A rollback gives the committed values a new number. The rejected revision between the two is no reference.
    baseline: revisions
      .filter(({ revision, digest }) => revision !== wave.revision && digest === committed?.digest)
      .map(({ revision }) => revision),
    fromMs: offeredAtMsOf(view, wave) - LOOKBACK_MS,
  }
}

export function readMetricSeries(store: MeasurementStore, scope: WaveScope, metric: string): WaveSeries {
  const { group, wave, controls, fromMs, nowMs, bakeMs } = scope
  const query = { group, metric, fromMs, nodes: new Set([...wave, ...controls]) }
  const changed = store.readByNode(query, [scope.revision])
  const unchanged = store.readByNode(query, scope.baseline)
  const seriesOf = (node: string): NodeSeries => ({
    changed: changed.get(node) ?? [],
    unchanged: unchanged.get(node) ?? [],
  })
  return { wave: wave.map(seriesOf), others: controls.map(seriesOf), nowMs, bakeMs }
}

/** A heartbeat names no revision, so it belongs to the group's newest revision at its time. */
export async function readHeartbeatSeries(
  { view, health }: { readonly view: StateView; readonly health: HealthStore },
  scope: WaveScope,
  name: HeartbeatName,
): Promise<WaveSeries> {
  const { nowMs, bakeMs } = scope
  const offeredAtMs = offeredAtMsOf(view, scope)
  const newestFirst = groupNamed(view, scope.group)?.revisions ?? []
  const isEarlier = ({ atMs }: Bucket): boolean =>
    atMs < offeredAtMs && scope.baseline.includes(newestFirst.find(one => one.atMs <= atMs)?.revision ?? -1)
  const read = async (node: string, fromMs: number): Promise<readonly Bucket[]> =>
    (await readHeartbeats(health, [node], [name], { fromMs, toMs: nowMs }))[name] ?? []
  const seriesOf = async (node: string): Promise<NodeSeries> => ({
    changed: await read(node, Math.max(offeredAtMs, nowMs - bakeMs)),
    unchanged: (await read(node, offeredAtMs - HEARTBEAT_LOOKBACK_MS)).filter(isEarlier),
  })
  const others = (await Promise.all(scope.controls.map(seriesOf))).map(({ changed, unchanged }) => ({
    changed: [],
    unchanged: [...unchanged, ...changed],
  }))
  return { wave: await Promise.all(scope.wave.map(seriesOf)), others, nowMs, bakeMs }
}

function offeredAtMsOf(view: StateView, { group, revision, nowMs }: Wave): number {
  return contextAt(view, rolloutAddress(group, revision))?.offeredAtMs ?? nowMs
}
