import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import type { GossipView } from '../../../runtime/core/contract/fleet-views.ts'
import type { EventView, GroupNodeView, GroupView } from '../../../runtime/core/contract/views.ts'
import type { RehearsalReport } from '../../../runtime/core/rehearsals/rehearsal-report.ts'
import {
  isCausedByChange,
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
import type { RealOutcome } from './contains-outcome.ts'
import {
  GROUP,
  IDLE_PATH,
  MEMBERS,
  type RestartableProcess,
  PATH,
  type RealCluster,
  UPSTREAM,
} from './real-cluster.ts'
import type { Trial } from './trials.ts'

/** The first fifth of the default seeds of `konor rehearse`. Fewer runs cost less, and only narrow a prediction. */
export const SEEDS = 20
const WAIT_MS_MAX = 180_000
/** Poll central rarely, so that polling adds no significant load. */
const POLL_MS = 200
const GROUPS = [...MEMBERS.keys()]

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
  const { slowP99Ms = SLOW_P99_MS_DEFAULT, rejectPercent = 0, deadProgram, upstream } = trial
  const faultFree = { round, slowP99Ms, rejectPercent: 0 }
  await resetCluster(cluster, faultFree, upstream === undefined ? IDLE_PATH : PATH)
  await applyManifests(cluster.http, [policyOf(GROUP, trial.policy)])
  if (upstream !== undefined) {
    const after = { groups: [UPSTREAM], soak: upstream.soak }
    await applyManifests(cluster.http, [
      policyOf(UPSTREAM, upstream.policy),
      groupManifest(GROUP, PATH, after),
    ])
  }
  if (deadProgram !== undefined) {
    await cluster.programs.get(deadProgram)?.kill()
    await untilNodes(cluster, 'a program is missed', nodes => nodes.some(one => one.programs === 'missing'))
  }
  const faults = trial.strikes ?? []
  const entries = { ...faultFree, rejectPercent, fault: faults.find(isCausedByChange), isChanged: true }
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
  const outages = faults.filter(one => !isCausedByChange(one))
  // In a rehearsal, a fault at 0 s occurs before any node receives the change, so inject it before the apply.
  // Central must accept the apply first.
  for (const fault of outages)
    if (fault.atMs === 0 && fault.kind !== 'central-crash') await victimOf(cluster, fault).kill()
  const accepted = expectStatus(await cluster.http.send('POST', '/api/v1/apply', change), 202)
  const { id: job } = accepted as { readonly id: string }
  const injected = outages.map(one => inject(victimOf(cluster, one), one, over.signal))
  const loop = faults.find(isLoop)
  if (loop !== undefined)
    for (const program of cluster.programs.values()) void supervise(program, loop.forMs, over.signal)
  try {
    return await until('the rollout has ended', async () => {
      if (outcomeOf(events, job) === undefined) return undefined
      const isRolling = (await groupsOf(cluster)).some(({ state }) => state === 'rolling')
      const outcome = outcomeOf(events, job)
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
  await abortChange(cluster)
  for (const group of GROUPS.toReversed())
    if (await isLooping(cluster, group)) await cluster.http.send('POST', `/api/v1/groups/${group}/rollback`)
  // The rollback itself finishes only when the next trial restarts the processes.
  for (const group of GROUPS)
    await until('the loop is rolled back', async () => !(await isLooping(cluster, group)))
}

async function isLooping({ http }: RealCluster, group: string): Promise<boolean> {
  return JSON.stringify(
    expectStatus(await http.send('GET', `/api/v1/groups/${group}/effective`), 200),
  ).includes('-loop')
}

/** Stops a change that is paused or waits for its soak. Central refuses the abort in a group that has none. */
async function abortChange({ http }: RealCluster): Promise<void> {
  for (const group of GROUPS) await http.send('POST', `/api/v1/groups/${group}/rollout/abort`)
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
async function resetCluster(cluster: RealCluster, values: object, upstreamPath: string): Promise<void> {
  const { central, agents, programs, http } = cluster
  await Promise.all([central, ...agents.values(), ...programs.values()].map(mortal => mortal.start()))
  await abortChange(cluster)
  const isNodeReady = ({ liveness, programs: there }: GroupNodeView): boolean =>
    liveness === 'alive' && there === 'running'
  await untilNodes(cluster, 'all are back', nodes => nodes.every(isNodeReady))
  await until('the groups are at rest', async () =>
    (await groupsOf(cluster)).every(({ rollout }) => rollout === undefined),
  )
  await applyManifests(http, [
    ...GROUPS.map(group => policyOf(group, { uses: 'eventual', with: { quorum: 1 } })),
    groupManifest(GROUP, PATH),
    setOf(values),
    groupManifest(UPSTREAM, upstreamPath),
  ])
  await until('all have applied', async () =>
    (await groupsOf(cluster)).every(
      ({ name, state, counts }) => state === 'steady' && counts.applied === MEMBERS.get(name)?.length,
    ),
  )
}

function policyOf(group: string, spec: object): object {
  return { kind: 'Policy', metadata: { name: `${group}-policy` }, spec }
}

function groupManifest(name: string, path: string, after?: object): object {
  return { kind: 'Group', metadata: { name }, spec: { sets: [path], policy: `${name}-policy`, after } }
}

function setOf(entries: object): object {
  return { kind: 'ConfigSet', metadata: { path: PATH }, spec: { entries } }
}

function groupsOf({ http }: RealCluster): Promise<readonly GroupView[]> {
  return Promise.all(
    GROUPS.map(
      async group => expectStatus(await http.send('GET', `/api/v1/groups/${group}`), 200) as GroupView,
    ),
  )
}

async function untilNodes(
  { http, agents }: RealCluster,
  what: string,
  holds: (nodes: readonly GroupNodeView[]) => boolean,
): Promise<void> {
  await until(what, async () => {
    const answers = await Promise.all(GROUPS.map(group => http.send('GET', `/api/v1/groups/${group}/nodes`)))
    const nodes = answers.flatMap(
      answer => (expectStatus(answer, 200) as { readonly items: readonly GroupNodeView[] }).items,
    )
    return nodes.length === agents.size && holds(nodes)
  })
}

function until<T>(what: string, check: () => Promise<T>) {
  return pollUntil(what, () => pause(POLL_MS).then(check), { timeoutMs: WAIT_MS_MAX })
}

const RECONNECT_MS = 200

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
      await pause(RECONNECT_MS).then(() => read(open({ 'last-event-id': events.at(-1)?.id ?? '' })))
  })()
}

/**
 * Returns the job's outcome, timed by central's clock, or undefined while it runs. It shares no code with the
 * rehearsal's observer, so that a bug there shows as a mismatch.
 */
export function outcomeOf(events: readonly EventView[], job: string): RealOutcome | undefined {
  const started = events.find(({ type }) => type === 'rollout.started')
  const halted = events.find(({ type }) =>
    ['rollout.undone', 'rollout.paused', 'rollout.stalled'].includes(type),
  )
  const last = halted ?? events.find(({ type, data }) => type === 'job.ended' && data['job'] === job)
  if (started === undefined || last === undefined) return undefined
  const measured = {
    endMs: Date.parse(last.at) - Date.parse(started.at),
    rejectedShare: Math.max(
      ...[...MEMBERS].map(([group, { length }]) => rejectionsIn(events, group) / length),
    ),
  }
  if (last.data['state'] === 'succeeded') return { end: 'committed', reason: null, ...measured }
  if (last.type === 'rollout.stalled')
    return {
      end: 'paused',
      reason: `${GROUP} waits, because no upstream process runs the change`,
      ...measured,
    }
  if (halted === undefined && events.some(({ type }) => type === 'rollout.stopped'))
    return { end: 'failed', reason: `the change was stopped before ${GROUP}`, ...measured }
  const [reason = ''] = typeof last.data['reason'] === 'string' ? last.data['reason'].split(': ') : []
  if (halted === undefined) return { end: 'failed', reason, ...measured }
  return { end: halted.type === 'rollout.paused' ? 'paused' : 'rolled-back', reason, ...measured }
}

/** Counts the nodes of a group that rejected the change. */
function rejectionsIn(events: readonly EventView[], group: string): number {
  const own = events.filter(({ data }) => data['group'] === group)
  const revision = own.find(({ type }) => type === 'rollout.started')?.data['revision']
  const rejections = own.filter(
    ({ type, data }) => type === 'subscription.rejected' && data['revision'] === revision,
  )
  return new Set(rejections.map(({ data }) => data['node'])).size
}
