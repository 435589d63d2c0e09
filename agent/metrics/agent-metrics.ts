import { Counter, Gauge, Registry } from 'prom-client'
import type { ProcessState } from '../../actors/domain/report.ts'
import type { DiskSpace } from '../../runtime/lib/ports/node/node-disk.ts'
import type { RunningAgent } from '../agent.ts'

/** The agent's metrics and `docs/reference/metrics.md` are generated from this table and the next. */
export const AGENT_GAUGES = {
  konor_agent_info: { help: 'Always 1. The labels identify the agent.', labels: ['node', 'version'] },
  konor_agent_link_up: { help: '1 while the agent is connected to central.', labels: [] },
  konor_agent_group_served: {
    help: '1 if the node has a revision to serve for the group.',
    labels: ['group'],
  },
  konor_agent_group_revision: { help: 'The revision that the agent serves to processes.', labels: ['group'] },
  konor_agent_group_wanted_revision: {
    help: 'The newest revision that central sent to the node. The phase label shows its progress.',
    labels: ['group', 'phase'],
  },
  konor_agent_group_stale: {
    help: '1 while central is unreachable or the node does not serve the committed revision.',
    labels: ['group'],
  },
  konor_agent_group_stale_seconds: {
    help: 'Seconds that the group has been stale, counted from agent start at the earliest. 0 if it is not stale.',
    labels: ['group'],
  },
  konor_agent_group_fallback: {
    help: '1 while the node serves an older revision after an automatic fallback.',
    labels: ['group'],
  },
  konor_agent_programs: {
    help: 'Process instances by state: running, gone, refused or stale.',
    labels: ['group', 'program', 'state'],
  },
  konor_agent_program_revision: {
    help: 'The lowest revision that an instance of the process reports, excluding instances in state gone.',
    labels: ['group', 'program'],
  },
  konor_agent_disk_free_bytes: { help: 'Free space on the disk that holds the data directory.', labels: [] },
  konor_agent_disk_size_bytes: { help: 'Size of the disk that holds the data directory.', labels: [] },
  konor_agent_resident_memory_bytes: { help: 'Resident memory.', labels: [] },
  konor_agent_start_time_seconds: {
    help: 'Start time of the process, in seconds since the Unix epoch.',
    labels: [],
  },
} as const

export const AGENT_COUNTERS = {
  konor_agent_log_lines_dropped_total: {
    help: 'Log lines that were dropped because the disk was full or the reader had stalled.',
    labels: [],
  },
} as const

type Name = keyof typeof AGENT_GAUGES
type Labels<Of extends Name> = Record<(typeof AGENT_GAUGES)[Of]['labels'][number], string>
/** Sets a gauge. An undefined value creates no series. */
type SetGauge = <Of extends Name>(name: Of, labels: Labels<Of>, value: number | boolean | undefined) => void

/** Machine and process facts at the time of a scrape. */
export interface MachineInfo {
  readonly version: string
  readonly wallMs: number
  readonly startedAtMs: number
  readonly residentBytes: number
  readonly droppedLines: number
  readonly disk: DiskSpace | undefined
}

const PROGRAM_STATES: readonly ProcessState[] = ['running', 'gone', 'refused', 'stale']

/** Returns the agent's current state in the Prometheus text format. No state is retained between scrapes. */
export function agentMetrics(agent: RunningAgent, machine: MachineInfo): Promise<string> {
  const registry = new Registry()
  const gauges = new Map<Name, Gauge>()
  const set: SetGauge = (name, labels, value) => {
    if (value === undefined) return
    const { help, labels: labelNames } = AGENT_GAUGES[name]
    const gauge = gauges.get(name) ?? new Gauge<string>({ name, help, labelNames, registers: [registry] })
    gauges.set(name, gauge)
    gauge.set(labels, Number(value))
  }
  set('konor_agent_info', { node: agent.node, version: machine.version }, 1)
  set('konor_agent_link_up', {}, agent.link === 'up')
  for (const group of agent.groups.groups()) {
    setGroup(set, agent, group, machine.wallMs)
    setPrograms(set, agent, group)
  }
  set('konor_agent_disk_free_bytes', {}, machine.disk?.freeBytes)
  set('konor_agent_disk_size_bytes', {}, machine.disk?.sizeBytes)
  set('konor_agent_resident_memory_bytes', {}, machine.residentBytes)
  set('konor_agent_start_time_seconds', {}, Math.round(machine.startedAtMs / 1_000))
  const name = 'konor_agent_log_lines_dropped_total'
  new Counter({ name, help: AGENT_COUNTERS[name].help, registers: [registry] }).inc(machine.droppedLines)
  return registry.metrics()
}

function setGroup(set: SetGauge, { groups }: RunningAgent, group: string, wallMs: number): void {
  const served = groups.state(group)
  const { progress = null, fallback = null } = groups.report(group) ?? {}
  set('konor_agent_group_served', { group }, served !== undefined)
  set('konor_agent_group_fallback', { group }, fallback !== null)
  if (progress !== null)
    set('konor_agent_group_wanted_revision', { group, phase: progress.phase }, progress.revision)
  if (served === undefined) return
  const { revision, stale, sinceMs } = served
  const staleSeconds = sinceMs === undefined ? undefined : Math.max(0, wallMs - sinceMs) / 1_000
  set('konor_agent_group_revision', { group }, revision)
  set('konor_agent_group_stale', { group }, stale)
  set('konor_agent_group_stale_seconds', { group }, stale ? staleSeconds : 0)
}

function setPrograms(set: SetGauge, { groups }: RunningAgent, group: string): void {
  const all = groups.programs(group)
  for (const program of new Set(all.map(({ process }) => process))) {
    const instances = all.filter(({ process }) => process === program)
    for (const state of PROGRAM_STATES)
      set(
        'konor_agent_programs',
        { group, program, state },
        instances.filter(one => one.state === state).length,
      )
    const revisions = instances.flatMap(({ state, revision }) =>
      state === 'gone' || revision === null ? [] : [revision],
    )
    if (revisions.length > 0) set('konor_agent_program_revision', { group, program }, Math.min(...revisions))
  }
}
