import type { Evidence, ReadRecord, Violation } from './evidence.ts'

interface Report {
  readonly group: string
  readonly progress: { readonly revision: number; readonly phase: string } | null
}

/**
 * Promise 3, by what nodes had said: `strong` commits only what each of them has staged, `eventual` what at least a
 * third of them has applied, every other policy what somebody has. Its whole quorum, which depends on absences, is
 * asked of each state (`same-fold.ts`). And what a node calls staged outlives a loss of power.
 */
export function lawfulCommits({ topology, records, wire }: Evidence): Violation[] {
  const using = (policy: string) =>
    new Set(topology.groups.filter(one => one.policy.uses === policy).map(({ name }) => name))
  const [strong, quorate] = [using('strong'), using('eventual')]
  const members = new Members()
  /** `GROUP REVISION PHASE` → nodes that said so. */
  const said = new Map<string, Set<string>>()
  const hasty = records.flatMap(read => {
    for (const { route, body } of read.inputs)
      if (route === 'report')
        for (const { group, progress } of body['groups'] as unknown as readonly Report[])
          if (progress !== null) {
            const key = `${group} ${progress.revision} ${progress.phase}`
            said.set(key, (said.get(key) ?? new Set()).add(String(body['node'])))
          }
    const before = members.copy()
    members.take(read)
    return commitsIn(read).flatMap(({ group, revision }) => {
      const asked = [...(before.get(group) ?? [])].filter(node => members.of(group).has(node))
      const phases = strong.has(group) ? ['staged', 'activated', 'applied'] : ['applied']
      const ready = asked.filter(node =>
        phases.some(phase => said.get(`${group} ${revision} ${phase}`)?.has(node)),
      )
      const least = quorate.has(group) ? Math.ceil(asked.length / 3) : Math.min(1, asked.length)
      const needed = strong.has(group) ? asked.length : least
      if (ready.length >= needed) return []
      return [
        `${group} committed revision ${revision} in record ${read.record.seq} with only ${ready.length} of ${asked.length} nodes`,
      ]
    })
  })
  const unkept = wire.flatMap(one =>
    (one.unkept ?? []).map(
      what => `${one.from} reported ${what} as staged at ${one.atMs} ms, but it is not durable`,
    ),
  )
  return [...hasty, ...unkept].map(what => ({ promise: 3, what }))
}

/** Restored content is committed without asking anybody. */
function commitsIn({ outputs }: ReadRecord): { readonly group: string; readonly revision: string }[] {
  return outputs
    .filter(({ type, data }) => type === 'group.committed' && !RESTORING.has(String(data['kind'])))
    .map(({ data }) => ({ group: String(data['group']), revision: String(data['revision']) }))
}

const RESTORING: ReadonlySet<string> = new Set(['rollback', 'restore', 'adopted'])

/** The nodes of a group, according to the journal. */
class Members {
  readonly #groups = new Map<string, Set<string>>()

  of(group: string): Set<string> {
    const nodes = this.#groups.get(group) ?? new Set()
    this.#groups.set(group, nodes)
    return nodes
  }

  copy(): ReadonlyMap<string, ReadonlySet<string>> {
    return new Map([...this.#groups].map(([group, nodes]) => [group, new Set(nodes)]))
  }

  take({ outputs }: ReadRecord): void {
    for (const { type, data } of outputs) {
      const [group, node] = [String(data['group']), String(data['node'])]
      if (type === 'subscription.joined' || type === 'subscription.returned') this.of(group).add(node)
      if (type === 'subscription.left' || type === 'subscription.absent') this.of(group).delete(node)
      if (type === 'group.deleted') this.of(group).clear()
      if (type === 'node.draining' || type === 'node.removed')
        for (const nodes of this.#groups.values()) nodes.delete(node)
    }
  }
}
