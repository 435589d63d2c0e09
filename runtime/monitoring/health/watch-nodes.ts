import { nodeAddress } from '../../../actors/domain/addresses.ts'
import type { HealthMeasures, NodeMeasures } from './health-store.ts'
import type { Anomaly, AnomalyConfig } from './anomalies/anomaly.ts'
import { detectFlapping, type FlappingState, startFlapping } from './anomalies/flapping.ts'
import {
  detectRising,
  highAboveMs,
  resumeRising,
  RISING_START,
  type RisingState,
} from './anomalies/rising-round-trip.ts'

interface RisingNode {
  readonly state: RisingState
  /** Who measured the round trip. Samples from different sources are not comparable. */
  readonly source: 'peers' | 'central'
  readonly sampleMs: number
}

/** Runs the node-level detectors: flapping and rising round-trip time. */
export class NodeWatch {
  readonly #config: AnomalyConfig
  readonly #flapping = new Map<string, FlappingState>()
  readonly #rising = new Map<string, RisingNode>()
  readonly #startedAtMs: number

  constructor(config: AnomalyConfig, nowMs: number) {
    this.#config = config
    this.#startedAtMs = nowMs
  }

  /** Resumes tracking an alert that was raised before this process started. */
  adopt({ kind, evidence }: Pick<Anomaly, 'kind' | 'evidence'>, node: string): void {
    if (kind === 'flapping') this.#flapping.set(node, startFlapping(this.#startedAtMs, true))
    if (kind !== 'rising-round-trip') return
    const baselineMs = Number(evidence['baselineMs'] ?? 0)
    const source = evidence['measuredBy'] === 'central' ? 'central' : 'peers'
    this.#rising.set(node, {
      state: resumeRising(this.#config.rising, baselineMs),
      source,
      sampleMs: baselineMs,
    })
  }

  /** Records a liveness change from the journal. */
  livenessChanged(node: string, nowMs: number): void {
    const before = this.#flapping.get(node) ?? startFlapping(this.#startedAtMs)
    this.#flapping.set(node, detectFlapping(this.#config.flapping, before, nowMs, true))
  }

  /** Feeds the measurements of a completed bucket to the detectors. */
  observeBucket(rows: readonly NodeMeasures[], nowMs: number, nodeExists: (node: string) => boolean): void {
    for (const { node, measures } of rows) this.#sample(node, measures)
    for (const [node, before] of this.#flapping) {
      const state = detectFlapping(this.#config.flapping, before, nowMs, false)
      if (!nodeExists(node) || (!state.isRaised && state.changedAtMs.length === 0))
        this.#flapping.delete(node)
      else this.#flapping.set(node, state)
    }
    for (const node of this.#rising.keys()) if (!nodeExists(node)) this.#rising.delete(node)
  }

  raised(): Anomaly[] {
    const anomalies: Anomaly[] = []
    for (const [node, state] of this.#flapping)
      if (state.isRaised) anomalies.push(this.#flappingAnomaly(node, state))
    for (const [node, rising] of this.#rising)
      if (rising.state.isRaised) anomalies.push(this.#risingAnomaly(node, rising))
    return anomalies
  }

  #sample(node: string, measures: HealthMeasures): void {
    const measured = roundTripOf(measures)
    if (measured === undefined) return
    const { source, sampleMs } = measured
    const before = this.#rising.get(node)
    // Prefer the node's own peer measurements. Central's measurements apply only until the node reports some.
    if (before?.source === 'peers' && source === 'central') return
    const state = before?.source === source ? before.state : RISING_START
    this.#rising.set(node, { state: detectRising(this.#config.rising, state, sampleMs), source, sampleMs })
  }

  #flappingAnomaly(node: string, { changedAtMs }: FlappingState): Anomaly {
    const minutes = this.#config.flapping.windowMs / 60_000
    return {
      kind: 'flapping',
      subject: nodeAddress(node),
      severity: 'warning',
      summary: `${node} is flapping: its liveness changed at least ${changedAtMs.length} times in ${minutes} minutes`,
      evidence: { changes: changedAtMs.length, windowMs: this.#config.flapping.windowMs },
    }
  }

  #risingAnomaly(node: string, { state, source, sampleMs }: RisingNode): Anomaly {
    const [baselineMs, nowMs] = [toTenths(state.baselineMs), toTenths(sampleMs)]
    return {
      kind: 'rising-round-trip',
      subject: nodeAddress(node),
      severity: 'warning',
      summary: `the round-trip time of ${node} rose from about ${baselineMs} ms to ${nowMs} ms and remains high`,
      evidence: {
        baselineMs,
        nowMs,
        highAboveMs: toTenths(highAboveMs(this.#config.rising, state)),
        measuredBy: source,
      },
    }
  }
}

function roundTripOf(measures: HealthMeasures): Pick<RisingNode, 'source' | 'sampleMs'> | undefined {
  const { peerCount = 0, peerSumUs = 0, centralCount = 0, centralSumUs = 0 } = measures
  if (peerCount > 0) return { source: 'peers', sampleMs: peerSumUs / peerCount / 1_000 }
  if (centralCount > 0) return { source: 'central', sampleMs: centralSumUs / centralCount / 1_000 }
  return undefined
}

function toTenths(ms: number): number {
  return Math.round(ms * 10) / 10
}
