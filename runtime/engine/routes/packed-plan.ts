import { type JobPlan, WIDE_PLAN_GROUPS } from '../../../actors/job/context.ts'
import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'
import type { GroupPlan, ResolvedPolicy } from '../../../actors/vocabulary/group-plan.ts'
import type { Pin, Revision } from '../../../actors/vocabulary/revision.ts'

/** A group's plan in which its policy and its layers are places in the tables of `Packed`. */
type Row = readonly [
  group: string,
  base: Revision | null,
  digest: Digest,
  sizeBytes: number,
  policy: number,
  layers: readonly number[],
]

interface Packed {
  readonly policies: readonly ResolvedPolicy[]
  readonly layers: readonly (readonly [path: string, pin: Pin])[]
  readonly rows: readonly Row[]
}

/** A plan as a record holds it. Where it is `packed`, its `groups` are empty. */
export interface RecordedPlan extends JobPlan {
  readonly packed?: Packed
}

/**
 * A wide plan with each policy and each pinned version written once. Repeated for every group, they would fill a record
 * several times sooner. A narrow plan stays as people can read it.
 */
export function packPlan(plan: JobPlan): RecordedPlan {
  if (plan.groups.length < WIDE_PLAN_GROUPS) return plan
  const policies = new Table<ResolvedPolicy>()
  const layers = new Table<Packed['layers'][number]>()
  const rows = plan.groups.map(({ group, base, digest, sizeBytes, policy, sets, pins }): Row => {
    const places = sets.map(path => {
      const pin = found(pins[path])
      return layers.placeOf(`${pin.version} ${path}`, [path, pin])
    })
    return [group, base, digest, sizeBytes, policies.placeOf(policy.name, policy), places]
  })
  return { ...plan, groups: [], packed: { policies: policies.items, layers: layers.items, rows } }
}

/** Undoes `packPlan`. Records before fold version 7 hold no packed plan. */
export function unpackPlan({ packed, ...plan }: RecordedPlan): JobPlan {
  if (packed === undefined) return plan
  const groups = packed.rows.map(([group, base, digest, sizeBytes, policy, places]): GroupPlan => {
    const layers = places.map(place => found(packed.layers[place]))
    const [sets, pins] = [layers.map(([path]) => path), Object.fromEntries(layers)]
    return { group, base, digest, sizeBytes, sets, pins, policy: found(packed.policies[policy]) }
  })
  return { ...plan, groups }
}

/** Items in the order in which their keys were first seen. */
class Table<Item> {
  readonly items: Item[] = []
  readonly #places = new Map<string, number>()

  placeOf(key: string, item: Item): number {
    const place = this.#places.get(key) ?? this.items.push(item) - 1
    this.#places.set(key, place)
    return place
  }
}

function found<Item>(item: Item | undefined): Item {
  if (item === undefined) throw new TypeError('a plan names a pin or a policy that it does not hold')
  return item
}
