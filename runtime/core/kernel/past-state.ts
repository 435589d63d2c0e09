import type { Address, KindIn } from '../../../actors/domain/address.ts'
import type { ActorRecord } from './actor-record.ts'
import { Draft } from './draft.ts'
import {
  type ActorIndex,
  type Effect,
  KernelState,
  type Replaced,
  type StateView,
  type Total,
} from './kernel-state.ts'

/** Returns a view that later changes do not affect. Unlike `copy`, its cost does not grow with the number of actors. */
export function snapshotOf(view: StateView): StateView {
  if (view instanceof KernelState) return new PastState(view)
  return view instanceof Draft ? view.copy(snapshotOf) : view.copy()
}

/** An earlier state: the present one, under a draft that puts back what has since been replaced. */
class PastState implements StateView {
  readonly #present: KernelState
  readonly #replaced: Replaced
  readonly #effects: ReadonlyMap<string, Effect>
  readonly #ended: ReadonlyMap<string, readonly Address[]>
  /** A draft counts and indexes its differences from its base, so each change of the base outdates it. */
  #cached: { readonly draft: Draft; readonly changeCount: number } | undefined

  constructor(present: KernelState) {
    this.#present = present
    this.#replaced = present.recordReplaced()
    this.#effects = new Map(present.effects())
    this.#ended = new Map(Object.entries(present.allEnded()))
  }

  get #actors(): Draft {
    const { changeCount } = this.#present
    if (this.#cached?.changeCount === changeCount) return this.#cached.draft
    const parts: Replaced[] = []
    for (let part: Replaced | undefined = this.#replaced; part !== undefined; part = part.next)
      parts.push(part)
    const draft = new Draft(parts.at(-1)?.after ?? this.#present)
    for (const { actors } of parts.toReversed())
      for (const [address, record] of actors) {
        if (record === undefined) draft.delete(address)
        else draft.set(record)
      }
    this.#cached = { draft, changeCount }
    return draft
  }

  get<Kind extends string>(address: Address<Kind>): ActorRecord<Kind> | undefined {
    return this.#actors.get(address)
  }

  list<Kind extends string>(kind: Kind): readonly ActorRecord<Kind>[] {
    return this.#actors.list(kind)
  }

  listBelow<Prefix extends string>(prefix: Prefix): readonly ActorRecord<KindIn<Prefix>>[] {
    return this.#actors.listBelow(prefix)
  }

  listUnder<Kind extends string>(index: ActorIndex<Kind>, key: string): readonly ActorRecord<Kind>[] {
    return this.#actors.listUnder(index, key)
  }

  totalUnder(index: ActorIndex, key: string): Total {
    return this.#actors.totalUnder(index, key)
  }

  actorCount(): number {
    return this.#actors.actorCount()
  }

  count(kind: string): number {
    return this.#actors.count(kind)
  }

  effects(): ReadonlyMap<string, Effect> {
    return this.#effects
  }

  effect(key: string): Effect | undefined {
    return this.#effects.get(key)
  }

  effectCount(): number {
    return this.#effects.size
  }

  ended(kind: string): readonly Address[] {
    return this.#ended.get(kind) ?? []
  }

  copy(): StateView {
    return this
  }
}
