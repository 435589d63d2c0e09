import type { GroupPlan } from '../cluster/topology.ts'
import { evidenceOf, journalOf, type Output, wireOf } from './evidence.test.kit.ts'
import type { Evidence } from './evidence.ts'

/** One life of the process `app`, in seconds. It sees one revision, at its start. */
export interface Lifetime {
  readonly group: string
  readonly revision: number
  readonly hasValue: boolean
  readonly fromS: number
  readonly toS?: number
  readonly end?: 'exit' | 'crash'
}

export interface Pipeline {
  /** When prod starts to roll out the change. */
  readonly startS: number
  readonly lifetimes: readonly Lifetime[]
  readonly after?: object
  readonly untested?: readonly string[]
  readonly warnings?: readonly string[]
  /** Further journal events, by second. */
  readonly events?: Readonly<Record<number, readonly Output[]>>
}

const NODES: Readonly<Record<string, string>> = { staging: 'n1', prod: 'n2', 'prod-eu': 'n3' }

/** A life of staging's process with the change. */
export function running(fromS: number, toS?: number, end: Lifetime['end'] = 'exit'): Lifetime {
  return { group: 'staging', revision: 2, hasValue: true, fromS, ...(toS !== undefined && { toS, end }) }
}

/** Staging's process before the change. */
export const BEFORE: Lifetime = { ...running(1, 10), revision: 1, hasValue: false }

/** Builds the evidence of a write `d1` of `limit`, which commits in staging at 10 s and has a soak of 20 s. */
export function pipelineOf({ startS, lifetimes, after, untested, warnings, events }: Pipeline): Evidence {
  const about = (group: string, job = 'd1', revision = 2) => ({ group, job, revision })
  const known: Record<number, readonly Output[]> = {
    1: ['staging', 'prod'].flatMap((group): Output[] => [
      ['subscription.joined', { group, node: NODES[group] }],
      ['group.committed', about(group, 'first', 1)],
    ]),
    10: [
      ['job.accepted', { job: 'd1' }],
      ['group.committed', about('staging')],
      ['rollout.soaking', about('prod')],
    ],
    [startS]: [['rollout.started', about('prod')]],
    ...events,
  }
  const all: Lifetime[] = [...lifetimes, { group: 'prod', revision: 2, hasValue: true, fromS: startS }]
  const policy: GroupPlan['policy'] = { uses: 'eventual', with: {} }
  const order = { after: { groups: ['staging'], soak: '20s', ...after } }
  const groups = Object.keys(NODES).map((name, index) => ({
    name,
    sets: ['/web'],
    policy,
    ...(index > 0 && order),
  }))
  const operation = { id: 'd1', kind: 'set-keys', path: '/web', keys: ['limit'] }
  return evidenceOf({
    topology: { groups, nodes: [] },
    records: journalOf(...Array.from({ length: 70 }, (_, index) => [[], known[index + 1] ?? []] as const)),
    answers: [{ operation, job: 'd1', warnings }],
    jobs: [{ id: 'd1', groups: [{ group: 'prod', untested }] }],
    wire: [wireOf(0, 'got', ['central', 'n1'], { t: 'welcome' })],
    programs: [
      { name: 'n1/agent', fromMs: 0 },
      ...all.map(({ group, fromS, toS, end }) => {
        return { name: `${NODES[group]}/app`, fromMs: fromS * 1_000, toMs: toS && toS * 1_000, end }
      }),
    ],
    observations: all.map(({ group, revision, hasValue, fromS }) => {
      const snapshot = { group, revision, values: hasValue ? { limit: 'd1' } : {} }
      return { atMs: fromS * 1_000, node: NODES[group], process: 'app', snapshot }
    }),
    endMs: 70_000,
  } as never)
}
