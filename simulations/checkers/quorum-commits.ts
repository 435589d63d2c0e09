import { policyChain } from '../cluster/topology.ts'
import { immediateJobs } from './declared-jobs.ts'
import { type Evidence, type ReadRecord, type Violation, asViolations } from './evidence.ts'
import { reportedGroups } from './wire-history.ts'

/**
 * Checks guarantee 3 against the nodes' reports. `strong` commits only after every node has staged the revision,
 * `eventual` after at least a third have applied it, and other policies after at least one has. `deterministic-fold.ts`
 * checks the full quorum, which depends on absent nodes, in each state. Also checks that a revision reported as staged
 * survives a power loss. An urgent change needs no node that is unreachable or silent, or was already broken.
 */
export function quorumCommits({ topology, records, wire }: Evidence): Violation[] {
  /** `GROUP REVISION` of the rollouts that ran under `eventual` instead of the group's policy. */
  const plain = new Set<string>()
  const members = new Members()
  /** Maps `GROUP REVISION PHASE` to the nodes that reported it. */
  const reporters = new Map<string, Set<string>>()
  /** For each `GROUP NODE`, whether its last report listed no process. */
  const isUnread = new Map<string, boolean>()
  const isUnwritable = new Map<string, boolean>()
  /** The nodes that each `GROUP REVISION` has skipped as silent. */
  const silent = new Map<string, readonly string[]>()
  const immediate = immediateJobs(records)
  const premature = records.flatMap(read => {
    for (const { route, body } of read.inputs)
      for (const { group, progress, programs, processes, unwritable } of route === 'report'
        ? reportedGroups(body)
        : []) {
        const node = String(body['node'])
        isUnwritable.set(`${group} ${node}`, unwritable === true)
        isUnread.set(`${group} ${node}`, (programs?.length ?? processes) === 0)
        const key = `${group} ${progress?.revision} ${progress?.excused ? 'excused' : progress?.phase}`
        reporters.set(key, (reporters.get(key) ?? new Set()).add(node))
      }
    for (const { type, data } of read.outputs)
      if (type === 'rollout.started' && data['policy'] === 'eventual')
        plain.add(`${String(data['group'])} ${String(data['revision'])}`)
    for (const { data } of read.outputs.filter(({ type }) => type === 'rollout.silent')) {
      const key = `${String(data['group'])} ${String(data['revision'])}`
      silent.set(key, [...(silent.get(key) ?? []), ...(data['nodes'] as readonly string[])])
    }
    const before = members.copy()
    members.apply(read)
    return commitsIn(read).flatMap(({ group, revision, job }) => {
      const { policy } = topology.groups.find(({ name }) => name === group) ?? {}
      const uses = plain.has(`${group} ${revision}`) ? 'eventual' : policy && policyChain(policy).at(-1)?.uses
      const isExcused = (node: string) =>
        immediate.has(job) &&
        (members.offline.has(node) ||
          members.unlinked.has(node) ||
          (silent.get(`${group} ${revision}`)?.includes(node) === true &&
            !['applied', 'rejected'].some(phase =>
              reporters.get(`${group} ${revision} ${phase}`)?.has(node),
            )) ||
          isUnwritable.get(`${group} ${node}`) === true ||
          reporters.get(`${group} ${revision} excused`)?.has(node))
      const required = [...(before.get(group) ?? [])].filter(
        node => members.of(group).has(node) && !isExcused(node),
      )
      const phases = uses === 'strong' ? ['staged', 'activated', 'applied'] : ['applied']
      const ready = required.filter(node =>
        phases.some(phase => reporters.get(`${group} ${revision} ${phase}`)?.has(node)),
      )
      // If any node has a process that reads the group, only such nodes decide.
      const readers = required.filter(node => isUnread.get(`${group} ${node}`) !== true)
      const deciding = readers.length || required.length
      const isOneEnough = policy !== undefined && policyChain(policy).at(-1)?.with.quorum === 1
      const least =
        uses === 'eventual' && !isOneEnough ? Math.ceil(deciding / 3) : Math.min(1, required.length)
      const needed = uses === 'strong' ? required.length : least
      if (ready.length >= needed) return []
      return [
        `${group} committed revision ${revision} in record ${read.record.seq} with only ${ready.length} of ${required.length} nodes`,
      ]
    })
  })
  const notDurable = wire.flatMap(one =>
    (one.notDurable ?? []).map(
      what => `${one.from} reported ${what} as staged at ${one.atMs} ms, but it is not durable`,
    ),
  )
  return asViolations(3, [...premature, ...notDurable])
}

/** Returns a record's commits, except those that restore content, which need no acknowledgements. */
function commitsIn({ outputs }: ReadRecord): Record<'group' | 'revision' | 'job', string>[] {
  return outputs
    .filter(({ type, data }) => type === 'group.committed' && !RESTORING.has(String(data['kind'])))
    .map(({ data }) => ({
      group: String(data['group']),
      revision: String(data['revision']),
      job: String(data['job']),
    }))
}

const RESTORING: ReadonlySet<string> = new Set(['rollback', 'restore', 'adopted'])

/** Tracks group membership from the journal. */
class Members {
  readonly unlinked = new Set<string>()
  readonly offline = new Set<string>()
  readonly #groups = new Map<string, Set<string>>()

  of(group: string): Set<string> {
    const nodes = this.#groups.get(group) ?? new Set()
    this.#groups.set(group, nodes)
    return nodes
  }

  copy(): ReadonlyMap<string, ReadonlySet<string>> {
    return new Map([...this.#groups].map(([group, nodes]) => [group, new Set(nodes)]))
  }

  apply({ outputs }: ReadRecord): void {
    for (const { type, data } of outputs) {
      const [group, node] = [String(data['group']), String(data['node'])]
      if (type === 'subscription.joined' || type === 'subscription.returned') this.of(group).add(node)
      if (type === 'subscription.left' || type === 'subscription.absent') this.of(group).delete(node)
      if (type === 'node.liveness')
        this.offline[['offline', 'left'].includes(String(data['liveness'])) ? 'add' : 'delete'](node)
      if (type === 'node.link') this.unlinked[data['fault'] === null ? 'delete' : 'add'](node)
      if (type === 'group.deleted') this.of(group).clear()
      if (type === 'node.draining' || type === 'node.removed')
        for (const nodes of this.#groups.values()) nodes.delete(node)
    }
  }
}
