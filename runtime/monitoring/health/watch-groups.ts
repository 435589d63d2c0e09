import { groupAddress } from '../../../actors/domain/addresses.ts'
import type { Anomaly, AnomalyConfig } from './anomalies/anomaly.ts'
import { detectSilent, type SilentState, startSilent } from './anomalies/silent-group.ts'
import { detectSkew, type SkewState, startSkew } from './anomalies/skewed-versions.ts'

export interface GroupMember {
  readonly node: string
  readonly isSilent: boolean
  /** The node is `alive` or `suspect`. */
  readonly isLive: boolean
  readonly version: string
}

/** Maximum number of node names in an alert's evidence. */
const NAMES_MAX = 8

interface Watched<State> {
  readonly state: State
  readonly members: readonly GroupMember[]
}

/** Runs the group-level detectors: silence and version skew. */
export class GroupWatch {
  readonly #config: AnomalyConfig
  readonly #silent = new Map<string, Watched<SilentState>>()
  readonly #skew = new Map<string, Watched<SkewState>>()

  constructor(config: AnomalyConfig) {
    this.#config = config
  }

  /** Resumes tracking an alert that was raised before this process started. */
  adopt(kind: Anomaly['kind'], group: string): void {
    if (kind === 'silent-group') this.#silent.set(group, { state: startSilent(true), members: [] })
    if (kind === 'skewed-versions') this.#skew.set(group, { state: startSkew(true), members: [] })
  }

  /**
   * Evaluates every group and drops the state of deleted groups. `canJudgeSilence` is false until central has run long
   * enough to detect silence.
   */
  evaluate(
    groups: ReadonlyMap<string, readonly GroupMember[]>,
    nowMs: number,
    canJudgeSilence: boolean,
  ): void {
    for (const watched of [this.#silent, this.#skew])
      for (const group of watched.keys()) if (!groups.has(group)) watched.delete(group)
    for (const [group, members] of groups) {
      const { silent, skew } = this.#config
      const skewBefore = this.#skew.get(group)?.state ?? startSkew()
      const liveMembers = members.filter(({ isLive, version }) => isLive && version !== '')
      const state = detectSkew(skew, skewBefore, nowMs, new Set(liveMembers.map(one => one.version)).size)
      this.#skew.set(group, { state, members: liveMembers })
      if (!canJudgeSilence) continue
      const silentBefore = this.#silent.get(group)?.state ?? startSilent()
      const silence = { members: members.length, silent: members.filter(({ isSilent }) => isSilent).length }
      this.#silent.set(group, { state: detectSilent(silent, silentBefore, silence), members })
    }
  }

  raised(): Anomaly[] {
    const anomalies: Anomaly[] = []
    for (const [group, { state, members }] of this.#silent)
      if (state.isRaised) anomalies.push(this.#isSilent(group, members))
    for (const [group, { state, members }] of this.#skew)
      if (state.isRaised) anomalies.push(this.#isSkewed(group, members))
    return anomalies
  }

  #isSilent(group: string, members: readonly GroupMember[]): Anomaly {
    const silent = members.filter(({ isSilent }) => isSilent).map(({ node }) => node)
    return {
      kind: 'silent-group',
      subject: groupAddress(group),
      severity: 'critical',
      summary: `${silent.length} of ${members.length} nodes in ${group} have not been seen for ${this.#config.silent.silentAfterMs / 1_000} s`,
      evidence: { members: members.length, silent: silent.length, nodes: silent.sort().slice(0, NAMES_MAX) },
    }
  }

  #isSkewed(group: string, members: readonly GroupMember[]): Anomaly {
    const versions: Record<string, number> = {}
    for (const version of members.map(member => member.version).sort())
      versions[version] = (versions[version] ?? 0) + 1
    const minutes = this.#config.skew.graceMs / 60_000
    return {
      kind: 'skewed-versions',
      subject: groupAddress(group),
      severity: 'warning',
      summary: `agents in ${group} have been running ${Object.keys(versions).length} different versions for more than ${minutes} minutes`,
      evidence: { versions },
    }
  }
}
