// Checks the first half of promise 5. It knows only which groups the scenario has broken, and the list of alerts.

import type { AlertView } from '../../runtime/core/contract/analytics-views.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { Symptom } from './symptoms.ts'

/** These report an outage, as does every page. */
const OUTAGE_KINDS = ['failing-group', 'unhealthy-nodes', 'failing-after-urgent']
const POLL_MS = 5_000
/** A person accepts this delay for an obvious outage, and the longer one for any other. */
const OBVIOUS_MS = 3 * 60_000
const SUBTLE_MS = 10 * 60_000
/** A person still attributes a new alert to a fault that ended this long ago. */
const AFTERMATH_MS = 60_000
/** A person waits this long for the alerts of a past fault to end. */
const CLEARED_MS = 30 * 60_000

export interface Outage {
  readonly group: string
  readonly process: string
  readonly symptom: Symptom
  /** Several nodes have lost most of a service, and not by a clean stop. A warning is then not enough. */
  readonly isObvious: boolean
}

interface Fault {
  readonly groups: readonly string[]
  readonly allows: 'pages' | 'warnings'
  readonly beganMs: number
  endedMs: number
}

export class AlertChecker {
  readonly #cluster: Cluster
  readonly #record: (failure: string | undefined) => void
  readonly #faults: Fault[] = []
  #failoverMs = -Infinity

  constructor(cluster: Cluster, record: (failure: string | undefined) => void) {
    this.#cluster = cluster
    this.#record = record
  }

  /** Allows alerts about these groups. Returns a function to call once they are repaired. */
  allow(groups: readonly string[], allows: Fault['allows'] = 'pages'): () => void {
    const fault = { groups, allows, beganMs: this.#cluster.world.nowMs, endedMs: Infinity }
    this.#faults.push(fault)
    return () => void (fault.endedMs = this.#cluster.world.nowMs)
  }

  /** An outage that goes on has an alert now, or gets one in time. */
  async expect({ group, process, symptom, isObvious }: Outage): Promise<void> {
    const { world, admin, reactions } = this.#cluster
    const isAlerted = (): boolean =>
      this.#raised(symptom === 'stopped' ? ['missing-program'] : []).some(
        one => isAbout(one, group) && (!isObvious || one.severity === 'critical'),
      )
    const fromMs = world.nowMs
    const beganMs = this.#faults.findLast(({ groups }) => groups.includes(group))?.beganMs ?? fromMs
    // A person waits longer after a failover, and cannot tell a hang from a slow start at first.
    const isUnclear = (): boolean =>
      this.#failoverMs >= beganMs ||
      (symptom === 'hung' &&
        reactions.some(one => one.group === group && one.phase === 'start' && one.atMs > beganMs))
    const deadlineMs = (): number =>
      fromMs + (isObvious ? OBVIOUS_MS : SUBTLE_MS) + (isUnclear() ? SUBTLE_MS : 0)
    while (!isAlerted() && world.nowMs < deadlineMs()) await admin.wait(POLL_MS)
    this.#record(
      isAlerted()
        ? undefined
        : `${group} has no ${isObvious ? 'critical ' : ''}alert: ${process} is ${symptom}`,
    )
  }

  /** Waits for the alerts of past outages to end. */
  async waitUntilCleared(): Promise<void> {
    const { world, admin } = this.#cluster
    const untilMs = world.nowMs + CLEARED_MS
    await admin.wait(AFTERMATH_MS)
    while (this.#raised().length > 0 && world.nowMs < untilMs) await admin.wait(POLL_MS)
    const [alert] = this.#raised()
    if (alert !== undefined) this.#record(`the alert ${alert.id} does not end: ${alert.summary}`)
  }

  /** While `work` runs, no outage is reported in a group that has none, and nothing else pages. */
  async watch(work: () => Promise<void>): Promise<void> {
    const { world, central } = this.#cluster
    const seen = new Set<string>()
    let { control } = central
    let falseAlarm: AlertView | undefined
    const tick = (): void => {
      if (central.control !== control) this.#failoverMs = world.nowMs
      control = central.control
      for (const alert of this.#raised()) {
        const key = `${alert.id} ${alert.raisedAt}`
        if (!seen.has(key) && !this.#isAllowed(alert)) falseAlarm ??= alert
        if (!seen.has(key)) world.record('alert', `${alert.kind}: ${alert.summary}`, 'turn')
        seen.add(key)
      }
      cancel = world.after(POLL_MS, tick)
    }
    let cancel = world.after(POLL_MS, tick)
    await work().finally(() => cancel())
    this.#record(falseAlarm && `${falseAlarm.id} is a false alarm: ${falseAlarm.summary}`)
  }

  #isAllowed(alert: AlertView): boolean {
    return this.#faults.some(
      ({ groups, allows, endedMs }) =>
        (allows === 'pages' || alert.severity !== 'critical') &&
        this.#cluster.world.nowMs <= endedMs + AFTERMATH_MS &&
        groups.some(group => isAbout(alert, group)),
    )
  }

  #raised(furtherKinds: readonly string[] = []): readonly AlertView[] {
    const { items = [] } = this.#cluster.central.control?.alerts({ limit: 100 }, { state: 'raised' }) ?? {}
    return items.filter(
      ({ kind, severity }) => severity === 'critical' || [...OUTAGE_KINDS, ...furtherKinds].includes(kind),
    )
  }
}

function isAbout({ subject }: AlertView, group: string): boolean {
  return subject === `group/${group}`
}
