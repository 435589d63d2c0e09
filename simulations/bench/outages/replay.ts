import { setTimeout as pause } from 'node:timers/promises'
import { orderOf } from '../../../policies/kit/choose-nodes.ts'
import { freePort } from '../../kit/free-port.test.kit.ts'
import { pollUntil } from '../../kit/poll-until.test.kit.ts'
import type { BenchContext } from '../bench.ts'
import { applyManifests, createToken, groupManifests, untilServed } from '../programs/central.ts'
import { expectStatus, type HttpClient } from '../programs/http-client.ts'
import { Host } from './host.ts'
import type { Mechanism } from './mechanisms.ts'

export const NODES = 4
/** The README's waves and bake. The default timeout of 15 minutes would only make a replay longer. */
const OPTIONS = { waves: [1, '50%', '100%'], bake: '30s', progressTimeout: '30s' }
const REQUEST_INTERVAL_MS = 100
const BASELINE_MS = 30_000
/** How long the fleet gets to recover after the rollout has ended or paused. */
const RECOVERY_MS = 20_000
const PATIENT = { timeoutMs: 300_000, intervalMs: 1_000 }

export interface Outcome {
  /** The nodes whose process loaded the bad value. */
  readonly reached: number
  /** The rollout is paused, or a node is still down or runs the bad value. */
  readonly needsPerson: boolean
  readonly reason: string
}

interface JobStatus {
  readonly id: string
  readonly state: string
  readonly reason: string | null
}

/** Sends one bad value to a group of real agents and services under traffic. No person acts. */
export async function replay(
  context: BenchContext,
  http: HttpClient,
  uses: string,
  mechanism: Mechanism,
): Promise<Outcome> {
  const group = `${uses}-${mechanism}`
  const read = async <View>(path: string): Promise<View> =>
    expectStatus(await http.send('GET', `/api/v1/${path}`), 200) as View
  const write = async (value: string): Promise<string> =>
    (JSON.parse((await http.send('PUT', `/api/v1/config/${group}/key`, { value })).text) as JobStatus).id
  const untilStopped = (id: string): Promise<JobStatus> =>
    pollUntil(
      `the job of ${group} ends or pauses`,
      async () => {
        const job = await read<JobStatus>(`jobs/${id}`)
        const { state } = await read<{ readonly state: string }>(`groups/${group}`)
        return (hasEnded(job) || state === 'paused') && job
      },
      PATIENT,
    )
  await applyManifests(
    http,
    groupManifests(group, `/${group}`, { uses, with: { ...OPTIONS, watchRequests: uses === 'guarded' } }),
  )
  if (mechanism === 'outdated') await untilStopped(await write(mechanism))
  const reached = new Set<Host>()
  const hosts = await startHosts(context, http, group, host => host.value === mechanism && reached.add(host))
  let isOver = false
  const traffic = setInterval(() => sendRequests(hosts, mechanism, isOver), REQUEST_INTERVAL_MS)
  try {
    await untilServed(http, group, NODES, PATIENT)
    await pollUntil('every service has started', () => hosts.every(({ value }) => value !== ''), PATIENT)
    await pause(BASELINE_MS)
    if (mechanism === 'second-write') {
      await write('good')
      await pollUntil(
        'the last wave has started',
        () => hosts.every(({ value }) => value === 'good'),
        PATIENT,
      )
    }
    const job = await (mechanism === 'outdated'
      ? replaceDuringAbsence()
      : untilStopped(await write(mechanism)))
    isOver = true
    await pause(RECOVERY_MS)
    const isHealthy = hosts.every(({ value, isServing }) => isServing && value !== mechanism)
    const end = await read<JobStatus>(`jobs/${job.id}`)
    return {
      reached: reached.size,
      needsPerson: !isHealthy || !hasEnded(end),
      reason: end.reason ?? end.state,
    }
  } finally {
    clearInterval(traffic)
    for (const host of hosts) host.powerOff()
  }

  /** The old value does harm only once the fleet has left it. */
  async function replaceDuringAbsence(): Promise<JobStatus> {
    hosts.at(-1)?.powerOff('SIGTERM')
    const job = await untilStopped(await write('good'))
    reached.clear()
    hosts.at(-1)?.boot()
    return job
  }
}

function hasEnded({ state }: JobStatus): boolean {
  return state === 'succeeded' || state === 'failed'
}

/** Returns the hosts in the order in which waves select them. */
async function startHosts(
  context: BenchContext,
  http: HttpClient,
  group: string,
  onLoad: (host: Host) => void,
): Promise<readonly Host[]> {
  const token = await createToken(http, group, NODES)
  const node = { counts: true, offline: false, programs: 'running', labels: () => ({}) } as const
  const hosts: Host[] = []
  for (const { name } of orderOf(group)(
    Array.from({ length: NODES }, (_, at) => ({ ...node, name: `${group}-${at}` })),
  ))
    hosts.push(new Host(context, { name, group, token, port: await freePort(), onLoad }))
  for (const host of hosts) host.boot()
  return hosts
}

/** The idle node is the first of the waves, and the old node is the last. Both are the worst case. */
function sendRequests(hosts: readonly Host[], mechanism: Mechanism, isOver: boolean): void {
  for (const host of mechanism === 'idle-canary' && !isOver ? hosts.slice(1) : hosts) {
    const triggers: Partial<Record<Mechanism, boolean>> = {
      'old-node': host === hosts.at(-1),
      overload: hosts.every(({ value }) => value === mechanism),
      latent: isOver,
    }
    host.request(host.value === mechanism && triggers[mechanism] === true ? '/trigger' : '/')
  }
}
