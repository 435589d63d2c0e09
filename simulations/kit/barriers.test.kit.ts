// Waits for states that only central can confirm. A program's output or an agent's socket is ready before those.

import type { GroupNodeView, JobView } from '../../runtime/core/contract/views.ts'
import { pollUntil, type PollOptions } from './poll-until.test.kit.ts'

export interface Barriers {
  /**
   * Resolves when central knows a running process with a revision on `nodes`, which are names or a count. Waves and
   * quorums consider only those nodes.
   */
  untilProcesses(group: string, nodes: number | readonly string[], options?: PollOptions): Promise<void>
  /** Resolves when every job has ended or is paused. */
  untilNoJobRuns(options?: PollOptions): Promise<void>
}

const ACTIVE: ReadonlySet<JobView['state']> = new Set(['accepted', 'queued', 'running'])

/** `get` returns the body for a path below `/api/v1/`, with a key that may read everything. */
export function barriersOf(get: (path: string) => Promise<unknown>): Barriers {
  const until = async <Item>(
    description: string,
    list: string,
    holds: (items: readonly Item[]) => boolean,
    options?: PollOptions,
  ): Promise<void> => {
    let body: unknown
    const check = async (): Promise<boolean> => {
      body = await get(`${list}?limit=1000`)
      return holds((body as { readonly items: readonly Item[] }).items)
    }
    await pollUntil(description, check, { intervalMs: 50, onTimeout: () => JSON.stringify(body), ...options })
  }
  return {
    untilProcesses: (group, nodes, options) =>
      until<GroupNodeView>(
        `central knows the processes of ${group}`,
        `groups/${group}/nodes`,
        items => {
          const known = items
            .filter(({ processes }) => processes.some(one => one.state === 'running' && one.revision))
            .map(({ node }) => node)
          return typeof nodes === 'number' ? known.length >= nodes : nodes.every(one => known.includes(one))
        },
        options,
      ),
    untilNoJobRuns: options =>
      until<JobView>('no job runs', 'jobs', items => !items.some(({ state }) => ACTIVE.has(state)), options),
  }
}
