// The wait of `konor run --join` between the start of its agent and the start of its command.
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { RunningAgent } from '../../../agent/agent.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import type { LastJoin } from './node-directory.ts'

/** How long a node without stored values waits for central, unless `--timeout` is set. */
const FIRST_JOIN_MS = 60_000
/** How long a node with stored values waits for a silent central. Any other node then prints why it waits. */
const GRACE_MS = 2_000
/** How long a new node waits for the committed revision. The wrapper then waits, and prints why. */
const FIRST_REVISION_MS = 10_000
const POLL_MS = 10

export interface GroupWait {
  readonly agent: RunningAgent
  /** Undefined if the node's only group is meant. */
  readonly group: string | undefined
  readonly last: LastJoin | undefined
  readonly timeoutMs: number | undefined
  readonly stop: AbortSignal
  readonly clock: Clock
  readonly print: (line: string) => void
}

/**
 * Resolves when central has described the group. With stored values, it also resolves if central is unreachable or
 * silent, or rejects the token. Resolves with undefined if it is stopped first.
 * Throws `KONOR_AGENT_BAD_TOKEN`, `KONOR_RUN_NOT_JOINED` and `KONOR_RUN_USAGE`.
 */
export async function awaitGroup(wait: GroupWait): Promise<LastJoin | undefined> {
  const { agent, last, timeoutMs = FIRST_JOIN_MS, stop, clock, print } = wait
  const beganMs = clock.monotonicMs()
  let rejection: Error | undefined
  void agent.ended.then(error => (rejection = error))
  for (let hasPrinted = false; !stop.aborted;) {
    const group = groupOf(wait)
    const processes = agent.groups.listedProcesses(group)
    if (processes !== undefined) {
      await awaitFirstRevision(wait, group)
      return stop.aborted ? undefined : { node: agent.node, group, processes }
    }
    const waitedMs = clock.monotonicMs() - beganMs
    const cause = whyWaitEnds(agent, rejection, waitedMs >= Math.min(GRACE_MS, timeoutMs))
    if (cause !== undefined && agent.groups.state(group) !== undefined) {
      print(`${cause}: starting with the stored values`)
      return { node: agent.node, group, processes: last?.group === group ? last.processes : [] }
    }
    if (rejection !== undefined) throw rejection
    const why = (): string => agent.whyUnserved(group) ?? 'central has not responded'
    if (waitedMs >= timeoutMs)
      throw new KonorError(
        'KONOR_RUN_NOT_JOINED',
        `gave up after ${timeoutMs / 1_000} s without stored values: ${why().replace('. The agent is retrying', '')}`,
      )
    if (waitedMs >= GRACE_MS && !hasPrinted) {
      hasPrinted = true
      print(`no stored values, so waiting up to ${timeoutMs / 1_000} s for central: ${why()}`)
    }
    await new Promise<void>(next => clock.startTimer(POLL_MS, next))
  }
  return undefined
}

function whyWaitEnds(agent: RunningAgent, rejection: Error | undefined, isLate: boolean): string | undefined {
  if (rejection !== undefined) return 'central rejected the token'
  if (agent.isCentralUnreachable) return 'central is unreachable'
  return isLate ? 'central has not responded' : undefined
}

/** A wrapper that connects earlier receives that revision as a change, so a failed start would reject it. */
async function awaitFirstRevision({ agent, stop, clock }: GroupWait, group: string): Promise<void> {
  const endMs = clock.monotonicMs() + FIRST_REVISION_MS
  while (agent.groups.lacksFirstRevision(group) && !stop.aborted && clock.monotonicMs() < endMs)
    await new Promise<void>(next => clock.startTimer(POLL_MS, next))
}

/** Returns an empty name while only central knows the group, as for a token that has only labels. */
function groupOf({ agent, group, last }: GroupWait): string {
  const groups = agent.groups.groups()
  const only = groups.length === 1 ? groups[0] : groups.find(one => one === last?.group)
  const chosen = group ?? only ?? ''
  if (agent.link !== 'up' || groups.includes(chosen)) return chosen
  const actual = groups.length === 0 ? 'in no group' : `in ${groups.join(', ')}`
  const why = agent.whyUnserved(chosen)
  throw new KonorError(
    'KONOR_RUN_USAGE',
    `node ${agent.node} is ${actual}${group === undefined ? '' : `, but not in ${group}`}${why ? `: ${why}` : ''}`,
    { help: 'Pass a valid token of the group. If the node has several groups, select one with --group.' },
  )
}
