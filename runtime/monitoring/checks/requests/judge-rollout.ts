import { jobAddress, policyRunAddress } from '../../../../actors/domain/addresses.ts'
import { durationMs, isDuration } from '../../../../actors/domain/duration.ts'
import { REQUEST_PROCESSES_MAX } from '../../../../actors/domain/request-counts.ts'
import type { Revision } from '../../../../actors/domain/revision.ts'
import { unstarted } from '../../../../actors/job/order.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import { judgeRequests, type RequestVerdict } from './judge-requests.ts'
import type { RequestPoll } from './request-poll.ts'
import { stopsChange } from './route-findings.ts'
import { type SampledNodes, sampleNodes } from './sample-nodes.ts'

type Sources = { readonly view: StateView; readonly requests: RequestPoll }
type Candidate = { readonly group: string; readonly revision: Revision }

/** Asks a rollout's nodes for their requests, and judges them with the options of its policy. */
export function judgeRollout(
  sources: Sources,
  candidate: Candidate,
  isWaiting = false,
): Promise<RequestVerdict> {
  const sample = (): SampledNodes => sampleNodes(sources.view, candidate.group, candidate.revision)
  const first = sample()
  const size = first.wave.length + first.earlier.length + first.controls.length
  return sources.requests.pacer.run(candidate.group, size, hasWaited =>
    judgeSample(sources, candidate, hasWaited ? sample() : first, isWaiting),
  )
}

async function judgeSample(
  { view, requests: poll }: Sources,
  { group, revision }: Candidate,
  nodes: SampledNodes,
  isWaiting: boolean,
): Promise<RequestVerdict> {
  const { options = {}, requests, wave: index = 1 } = contextAt(view, policyRunAddress(group, revision)) ?? {}
  const { answers, routes } = await poll.ask(
    view,
    group,
    [nodes.wave, nodes.earlier, nodes.controls],
    revision,
  )
  const [wave = [], earlier = [], controls = []] = answers
  const verdict = judgeRequests({
    wave,
    earlier,
    controls,
    routes: routes.filter(one => one.revision === revision && stopsChange(one, options)),
    isWaiting,
    bakeMs: msOf(options.bake) ?? 0,
    progressTimeoutMs: msOf(options.progressTimeout),
    onRefusals: options.onRefusals,
    awaitedGroup: isAwaited(view, group) ? group : undefined,
    onSlow: options.onSlow,
    onStoppedWork: options.onStoppedWork,
    memory: requests?.samples.at(-1)?.wave === index ? requests.memory : undefined,
  })
  const uncounted = nodes.processes
    .filter(name => !verdict.memory.wave.some(({ process }) => process === name))
    .map(process => ({ process, hasCounts: false }))
  return { ...verdict, unjudged: [...uncounted, ...(verdict.unjudged ?? [])].slice(0, REQUEST_PROCESSES_MAX) }
}

/** Whether a later group waits for a change in this group's candidate. */
function isAwaited(view: StateView, group: string): boolean {
  const { job, carries = [] } = groupNamed(view, group)?.candidate ?? {}
  return (job === undefined ? [] : [job, ...carries])
    .flatMap(id => contextAt(view, jobAddress(id)) ?? [])
    .flatMap(unstarted)
    .some(({ upstream }) => upstream.some(one => one.group === group))
}

function msOf(option: unknown): number | undefined {
  return typeof option === 'string' && isDuration(option) ? durationMs(option) : undefined
}
