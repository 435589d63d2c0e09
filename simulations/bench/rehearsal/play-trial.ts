import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import type { GossipView } from '../../../runtime/core/contract/fleet-views.ts'
import type { EventView, GroupNodeView, GroupView } from '../../../runtime/core/contract/views.ts'
import type { RehearsalReport } from '../../../runtime/core/rehearsals/rehearsal-report.ts'
import {
  isLoop,
  SLOW_P99_MS_DEFAULT,
  type InjectedFault,
} from '../../../runtime/core/rehearsals/rehearsal-spec.ts'
import { injectedFaultText } from '../../../runtime/core/rehearsals/injected-faults.ts'
import { pollUntil } from '../../kit/poll-until.test.kit.ts'
import { spawnKonor } from '../../kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import type { BenchContext } from '../bench.ts'
import { applyManifests } from '../programs/central.ts'
import { expectStatus } from '../programs/http-client.ts'
import { readEventStream } from '../../../runtime/client/event-stream.ts'
import type { RealOutcome } from './contains.ts'
import { GROUP, type RestartableProcess, PATH, type RealCluster } from './real-cluster.ts'
import { NODES, type Trial } from './trials.ts'

/** The default of `konor rehearse`. One more run falls outside their range 2% of the time. */
export const SEEDS = 100
const WAIT_MS_MAX = 180_000
/** Poll central rarely, so that polling adds no significant load. */
const POLL_MS = 200

export interface TrialResult {
  readonly trial: Trial
  readonly report: RehearsalReport
  readonly outcome: RealOutcome
}

/** Resets the cluster to a steady state, rehearses the change, and then applies it once. */
export async function runTrial(
  context: BenchContext,
  cluster: RealCluster,
  trial: Trial,
  round: number,
): Promise<TrialResult> {
  const { slowP99Ms = SLOW_P99_MS_DEFAULT, rejectPercent = 0, deadProgram } = trial
  const calm = { round, slowP99Ms, rejectPercent: 0 }
  await resetCluster(cluster, calm)
  await applyManifests(cluster.http, [policyOf(trial.policy)])
  if (deadProgram !== undefined) {
    await cluster.programs.get(deadProgram)?.kill()
    await untilNodes(cluster, 'a program is missed', nodes => nodes.some(one => one.programs === 'missing'))
  }
  const faults = trial.strikes ?? []
  const entries = { ...calm, rejectPercent, loop: faults.find(isLoop), isChanged: true }
  const change = { apiVersion: 'konorkestra/v1', ...setOf(entries) }
  const flags = ['--slow', `p99=${slowP99Ms}ms`, '--reject', `${rejectPercent}%`, '--faults', 'none']
  const injectFlags = faults.flatMap(fault => ['--inject', injectedFaultText(fault)])
  const report = await rehearse(context, cluster, change, [...flags, ...injectFlags])
  // A rehearsal assumes a long-running leader. A central that has just started lets no deadline expire.
  const gossip = expectStatus(await cluster.http.send('GET', '/api/v1/gossip'), 200) as GossipView
  await pause(Math.max(0, gossip.detectionBoundMs - cluster.central.upMs))
  return { trial, report, outcome: await rollOut(cluster, change, faults) }
}

async function rehearse(
  context: BenchContext,
  { url, apiKey }: RealCluster,
  change: object,
  flags: readonly string[],
): Promise<RehearsalReport> {
  const file = join(tempDir(context), 'change.json')
  await writeFile(file, JSON.stringify(change))
  const args = ['rehearse', '-f', file, '--seeds', String(SEEDS), '-o', 'json', ...flags]
  const program = spawnKonor(context, args, { env: { KONOR_URL: url, KONOR_API_KEY: apiKey } })
  if ((await program.exited).code !== 0) throw new Error(program.describe())
  return JSON.parse(program.stdout) as RehearsalReport
}

async function rollOut(
  cluster: RealCluster,
  change: object,
  faults: readonly InjectedFault[],
): Promise<RealOutcome> {
  const over = new AbortController()
  const events: EventView[] = []
  await followJournal(cluster, events, over.signal)
  // In a rehearsal, a fault at 0 s occurs before any node receives the change, so inject it before the apply.
  for (const fault of faults) if (fault.atMs === 0) await victimOf(cluster, fault).kill()
  const accepted = expectStatus(await cluster.http.send('POST', '/api/v1/apply', change), 202)
  const injected = faults
    .filter(one => !isLoop(one))
    .map(one => inject(victimOf(cluster, one), one, over.signal))
  const loop = faults.find(isLoop)
  if (loop !== undefined)
    for (const program of cluster.programs.values()) void supervise(program, loop.forMs, over.signal)
  try {
    return await until('the rollout has ended', async () => {
      const isRolling = (await groupOf(cluster)).state === 'rolling'
      const outcome = outcomeOf(events, (accepted as { readonly id: string }).id)
      // A commit can still be rolled back while the group is rolling out.
      return outcome?.end === 'committed' && isRolling ? undefined : outcome
    })
  } finally {
    over.abort()
    await Promise.all(injected)
    // A looping process may be down or about to exit. The next trial must not inherit that.
    if (loop !== undefined) await endLoop(cluster)
  }
}

/** A fault specifies when its victim serves again, so the replacement starts early by the expected startup time. */
async function inject(
  victim: RestartableProcess,
  { atMs, forMs }: InjectedFault,
  over: AbortSignal,
): Promise<void> {
  const waited = (ms: number): Promise<boolean> =>
    pause(Math.max(0, ms), true, { signal: over }).catch(() => false)
  const isBack = waited(atMs + forMs - victim.startMs)
  if (await waited(atMs)) await victim.kill()
  if (await isBack) await victim.start()
}

/** Restarts a process `forMs` after each exit. */
async function supervise(program: RestartableProcess, forMs: number, over: AbortSignal): Promise<void> {
  while (!over.aborted) {
    await program.exited()
    if (await pause(forMs, true, { signal: over }).catch(() => false)) await program.start()
  }
}

async function endLoop(cluster: RealCluster): Promise<void> {
  await Promise.all([...cluster.programs.values()].map(program => program.kill()))
  const { state, candidate } = await groupOf(cluster)
  if (candidate !== undefined) await cluster.http.send('POST', `/api/v1/groups/${GROUP}/rollout/abort`)
  else if (state !== 'rolling' && (await isLooping(cluster)))
    await cluster.http.send('POST', `/api/v1/groups/${GROUP}/rollback`)
  await until('the loop is rolled back', async () => (await groupOf(cluster)).rollout === undefined)
}

async function isLooping({ http }: RealCluster): Promise<boolean> {
  return JSON.stringify(
    expectStatus(await http.send('GET', `/api/v1/groups/${GROUP}/effective`), 200),
  ).includes('-loop')
}

function victimOf({ central, agents, programs }: RealCluster, fault: InjectedFault): RestartableProcess {
  const { kind, node = '' } = fault
  const victims: Partial<Record<InjectedFault['kind'], RestartableProcess | undefined>> = {
    'central-crash': central,
    'agent-restart': agents.get(node),
    'process-crash': programs.get(node),
  }
  const victim = victims[kind]
  if (victim === undefined)
    throw new Error(`cannot inject ${injectedFaultText(fault)} into processes on one machine`)
  return victim
}

/** Restarts everything, ends any rollout, and waits until every process has applied values that it accepts. */
async function resetCluster(cluster: RealCluster, values: object): Promise<void> {
  const { central, agents, programs, http } = cluster
  await Promise.all([central, ...agents.values(), ...programs.values()].map(mortal => mortal.start()))
  if ((await groupOf(cluster)).state === 'paused')
    await http.send('POST', `/api/v1/groups/${GROUP}/rollout/abort`)
  const isThere = ({ liveness, programs: there }: GroupNodeView): boolean =>
    liveness === 'alive' && there === 'running'
  await untilNodes(cluster, 'all are back', nodes => nodes.every(isThere))
  await until('the group is at rest', async () => (await groupOf(cluster)).rollout === undefined)
  await applyManifests(http, [policyOf({ uses: 'eventual', with: { quorum: 1 } }), setOf(values)])
  await until('all have applied', async () => {
    const { state, counts } = await groupOf(cluster)
    return state === 'steady' && counts.applied === NODES.length
  })
}

function policyOf(spec: object): object {
  return { kind: 'Policy', metadata: { name: `${GROUP}-policy` }, spec }
}

function setOf(entries: object): object {
  return { kind: 'ConfigSet', metadata: { path: PATH }, spec: { entries } }
}

async function groupOf({ http }: RealCluster): Promise<GroupView> {
  return expectStatus(await http.send('GET', `/api/v1/groups/${GROUP}`), 200) as GroupView
}

async function untilNodes(
  { http }: RealCluster,
  what: string,
  holds: (nodes: readonly GroupNodeView[]) => boolean,
): Promise<void> {
  await until(what, async () => {
    const answer = await http.send('GET', `/api/v1/groups/${GROUP}/nodes`)
    const { items } = expectStatus(answer, 200) as { readonly items: readonly GroupNodeView[] }
    return items.length === NODES.length && holds(items)
  })
}

function until<T>(what: string, check: () => Promise<T>) {
  return pollUntil(what, () => pause(POLL_MS).then(check), { timeoutMs: WAIT_MS_MAX })
}

const AGAIN_MS = 200

/** Appends central's events to `events` from now on, without gaps even if central is killed. */
async function followJournal(
  { url, apiKey }: RealCluster,
  events: EventView[],
  signal: AbortSignal,
): Promise<void> {
  const open = (more: Record<string, string>): Promise<Response> => {
    const headers = { 'x-api-key': apiKey, accept: 'text/event-stream', ...more }
    return fetch(`${url}/api/v1/events`, { headers, signal })
  }
  const read = async (opening: Promise<Response>): Promise<void> => {
    try {
      const { body, ok } = await opening
      if (!ok || body === null) return
      for await (const { data } of readEventStream(body, () => {})) events.push(JSON.parse(data) as EventView)
    } catch {
      // Central was killed. The next attempt resumes after the last event.
    }
  }
  const first = open({})
  await first
  void (async () => {
    await read(first)
    while (!signal.aborted)
      await pause(AGAIN_MS).then(() => read(open({ 'last-event-id': events.at(-1)?.id ?? '' })))
  })()
}

/**
 * Returns the job's outcome, timed by central's clock, or undefined while it runs. It shares no code with the
 * rehearsal's observer, so that a bug there shows as a mismatch.
 */
export function outcomeOf(events: readonly EventView[], job: string): RealOutcome | undefined {
  const started = events.find(({ type }) => type === 'rollout.started')
  const halted = events.find(({ type }) => type === 'rollout.undone' || type === 'rollout.paused')
  const last = halted ?? events.find(({ type, data }) => type === 'job.ended' && data['job'] === job)
  if (started === undefined || last === undefined) return undefined
  const rejecting = events
    .filter(
      ({ type, data }) => type === 'subscription.rejected' && data['revision'] === started.data['revision'],
    )
    .map(({ data }) => data['node'])
  const measured = {
    endMs: Date.parse(last.at) - Date.parse(started.at),
    rejectedShare: new Set(rejecting).size / NODES.length,
  }
  if (last.data['state'] === 'succeeded') return { end: 'committed', reason: null, ...measured }
  const [reason = ''] = typeof last.data['reason'] === 'string' ? last.data['reason'].split(': ') : []
  if (halted === undefined) return { end: 'failed', reason, ...measured }
  return { end: halted.type === 'rollout.paused' ? 'paused' : 'rolled-back', reason, ...measured }
}
