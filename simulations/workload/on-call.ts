import { hasLostNodes } from '../../runtime/core/contract/cause.ts'
import type { GroupView, JobView } from '../../runtime/core/contract/views.ts'
import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { OperationDetail, OperationOf } from './admin-operation.ts'
import type { Admins } from './admins.ts'

/** The groups and the recent jobs, as the API showed them after one record. */
export interface ViewSample {
  readonly atMs: number
  readonly seq: number
  readonly groups: readonly GroupView[]
  readonly jobs: readonly JobView[]
}

const POLL_MS = 2_000
/** The engineer acts after this many polls, so that a rollout which wrongly waits misses its deadline. */
const POLLS_BEFORE_ACTION = 3
const INTERFERES_ONE_IN = 8
/** Repeated entries have more weight. */
const UNPROMPTED_ACTIONS = ['pause', 'pause', 'promote', 'abort'] as const
const PAUSED_ACTIONS = ['resume', 'resume', 'resume', 'abort'] as const
const WAITING_ACTIONS = [
  'promote',
  'promote',
  'promote',
  'promote',
  'promote',
  'promote',
  'pause',
  'abort',
] as const
const PAGE = { limit: 100 }

/** An engineer who polls the API, and acts on each rollout or wait that needs a person. */
export class OnCall {
  readonly samples: ViewSample[] = []
  /** The engineer also controls rollouts that need no person, so that controls meet every state of a policy. */
  interferes = false
  readonly #cluster: Cluster
  readonly #admins: Admins
  /** For each group, the number of consecutive polls in which it needed a person. */
  readonly #polls = new Map<string, number>()
  #actions = 0

  constructor(cluster: Cluster, admins: Admins) {
    this.#cluster = cluster
    this.#admins = admins
  }

  watch(): void {
    const { world } = this.#cluster
    world.after(POLL_MS, () => {
      for (const group of this.#sample()?.groups ?? []) this.#handleGroup(group)
      this.watch()
    })
  }

  #sample(): ViewSample | undefined {
    const { world, central } = this.#cluster
    const { control } = central
    if (control === undefined) return undefined
    const seq = Number(control.index().split('-')[1])
    if (this.samples.at(-1)?.seq !== seq)
      this.samples.push({
        atMs: world.nowMs,
        seq,
        groups: control.groups(PAGE).items,
        jobs: control.jobs({ limit: 8 }).items,
      })
    return this.samples.at(-1)
  }

  #handleGroup(view: GroupView): void {
    const needsPerson =
      view.frozen === undefined && (view.rollout?.needsPerson ?? view.waiting?.needsPerson) === true
    const polls = needsPerson ? (this.#polls.get(view.name) ?? 0) + 1 : 0
    this.#polls.set(view.name, polls % POLLS_BEFORE_ACTION)
    const random = this.#cluster.world.random(`on call ${view.name} ${this.#cluster.world.nowMs}`)
    const interferes = this.interferes && view.state === 'rolling' && random.integer(INTERFERES_ONE_IN) === 0
    if (polls < POLLS_BEFORE_ACTION && !interferes) return
    const action = interferes ? control(view, random.pick(UNPROMPTED_ACTIONS)) : actionFor(view, random)
    void this.#admins.run({ id: `o${++this.#actions}`, atMs: 0, retryMode: 'retries', ...action })
  }
}

/** Mostly lets the change continue. The occasional abort ends a rollout that would pause forever. */
function actionFor(view: GroupView, random: SeededRandom): OperationDetail {
  if (view.rollout?.needsPerson !== true) return { kind: 'skip-wait', group: view.name }
  const isStopped = view.state === 'paused' || hasLostNodes(view.rollout.waitCause)
  return control(view, random.pick(isStopped ? PAUSED_ACTIONS : WAITING_ACTIONS))
}

function control({ name: group }: GroupView, action: OperationOf<'control'>['action']): OperationDetail {
  return { kind: 'control', group, action }
}
