import { readFile } from 'node:fs/promises'
import { processorMs } from '../kit/resources.test.kit.ts'
import { nowMs, type LabCluster } from './lab-cluster.ts'

/** Cumulative kernel counters for a pack. Subtract two readings to get the usage between them. */
export interface Usage {
  readonly atMs: number
  /** User and system CPU time of all its processes. */
  readonly cpuMs: number
  /** UDP datagrams sent in its network namespace. */
  readonly datagrams: number
  /** Bytes sent over the namespace's loopback, including IP, UDP and TCP headers. */
  readonly bytes: number
}

/** Reads the counters. The network counters are meaningful only if the pack has its own namespace. */
export async function readUsage(cluster: LabCluster): Promise<Usage> {
  const pids = [...cluster.pids]
  const cpuMs = await processorMs(...pids)
  if (Number.isNaN(cpuMs)) throw new Error('a member process has exited')
  const [first = 0] = pids
  return {
    atMs: nowMs(),
    cpuMs,
    datagrams: udpOut(await readFile(`/proc/${first}/net/snmp`, 'utf8')),
    bytes: loopbackOut(await readFile(`/proc/${first}/net/dev`, 'utf8')),
  }
}

/** Usage per member and second between two readings. */
export interface Rate {
  /** Fraction of one CPU. */
  readonly cpu: number
  readonly datagrams: number
  readonly bytes: number
}

export function rateBetween(before: Usage, after: Usage, members: number): Rate {
  const seconds = (after.atMs - before.atMs) / 1_000
  const each = (total: number): number => total / seconds / members
  return {
    cpu: each(after.cpuMs - before.cpuMs) / 1_000,
    datagrams: each(after.datagrams - before.datagrams),
    bytes: each(after.bytes - before.bytes),
  }
}

function udpOut(snmp: string): number {
  const [names = [], values = []] = snmp
    .split('\n')
    .filter(line => line.startsWith('Udp:'))
    .map(line => line.split(' '))
  return Number(values[names.indexOf('OutDatagrams')])
}

function loopbackOut(dev: string): number {
  const fields = /^\s*lo:\s*(.*)$/m.exec(dev)?.[1]?.split(/\s+/) ?? []
  return Number(fields[8])
}
