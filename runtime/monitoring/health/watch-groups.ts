import { groupAddress } from '../../../actors/domain/addresses.ts'
import { formatNames } from '../../lib/text/format-names.ts'
import type { Anomaly, AnomalyConfig } from './anomalies/anomaly.ts'
import { detectSilent, type GroupSilence, type SilentState, startSilent } from './anomalies/silent-group.ts'
import { detectSkew, type SkewState, startSkew } from './anomalies/skewed-versions.ts'

export interface GroupMember {
  readonly node: string
  readonly isSilent: boolean
  /** Monotonic. */
  readonly lastSeenMs: number
  /** The node is `alive` or `suspect`. */
  readonly isLive: boolean
  readonly version: string
}

/** Maximum number of node names in an alert's evidence. */
const NAMES_MAX = 8
/** A node that joined this long before another went silent, or later, may be its replacement. */
const REPLACEMENT_LEAD_MS = 5 * 60_000

interface Watched<State> {
  readonly state: State
  readonly members: readonly GroupMember[]
}

/** Runs the group-level detectors: silence and version skew. */
export class GroupWatch {
  readonly #config: AnomalyConfig
  readonly #silent = new Map<string, Watched<SilentState>>()
  readonly #skew = new Map<string, Watched<SkewState>>()
  /** By group and node, when the node joined. It is `-Infinity` for those that the first evaluation found. */
  readonly #joined = new Map<string, ReadonlyMap<string, number>>()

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
    for (const watched of [this.#silent, this.#skew, this.#joined])
      for (const group of watched.keys()) if (!groups.has(group)) watched.delete(group)
    for (const [group, members] of groups) {
      const { silent, skew } = this.#config
      const skewBefore = this.#skew.get(group)?.state ?? startSkew()
      const liveMembers = members.filter(({ isLive, version }) => isLive && version !== '')
      const state = detectSkew(skew, skewBefore, nowMs, new Set(liveMembers.map(one => one.version)).size)
      this.#skew.set(group, { state, members: liveMembers })
      const known = this.#joined.get(group)
      const joined = new Map(
        members.map(({ node }) => [node, known ? (known.get(node) ?? nowMs) : -Infinity]),
      )
      this.#joined.set(group, joined)
      if (!canJudgeSilence) continue
      const silentBefore = this.#silent.get(group)?.state ?? startSilent()
      const silence = silenceOf(members, joined)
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
    const silent = members
      .filter(({ isSilent }) => isSilent)
      .map(({ node }) => node)
      .sort()
    const share = `${silent.length} of ${members.length} nodes in ${group}`
    const seconds = this.#config.silent.silentAfterMs / 1_000
    return {
      kind: 'silent-group',
      subject: groupAddress(group),
      severity: 'critical',
      summary: `${share} have not been seen for ${seconds} s: ${formatNames(silent, NAMES_MAX)}`,
      evidence: { members: members.length, silent: silent.length, nodes: silent.slice(0, NAMES_MAX) },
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

/** Omits one silent node for each live node that may have replaced it. Nodes of the same age replace none. */
function silenceOf(members: readonly GroupMember[], joined: ReadonlyMap<string, number>): GroupSilence {
  const joinedMs = ({ node }: GroupMember): number => joined.get(node) ?? -Infinity
  const silent = members.filter(({ isSilent }) => isSilent)
  const fromMs = silent.reduce(
    (latest, one) =>
      Math.max(latest, one.lastSeenMs - REPLACEMENT_LEAD_MS, joinedMs(one) + REPLACEMENT_LEAD_MS),
    -Infinity,
  )
  const added = members.filter(one => !one.isSilent && joinedMs(one) > fromMs)
  const replaced = Math.min(silent.length, added.length)
  return { members: members.length - replaced, silent: silent.length - replaced }
}
