// Decides which keys of the originals pass through, and what a revision does to the keys of each container.

import { digestOf } from '../../actors/domain/canonical/digest.ts'
import { type KubeObject, listText } from '../engines/kubernetes/objects.ts'
import type { Binding, Source, SourceKind } from './copies.ts'
import type { KnownKey } from './key-history.ts'
import { type Keys, keyUses, lossesBetween } from './key-use.ts'

/** Counts only removed keys that no original has. */
const REMOVED_KEYS_MAX = 10_000
const KINDS = ['ConfigMap', 'Secret'] as const

type Known = ReadonlyMap<string, KnownKey>
type Texts = Readonly<Record<SourceKind, ReadonlyMap<string, string>>>

/** Compares the keys of one revision with those of the originals. */
export class KeyPlan {
  readonly #binding: Binding
  readonly #group: Texts
  readonly #original: Texts
  readonly #salt: string

  constructor(
    binding: Binding,
    { plain, sealed }: Record<'plain' | 'sealed', Readonly<Record<string, string>>>,
    configMap: Pick<Source, 'data' | 'binaryData'>,
    secret: Source | undefined,
  ) {
    this.#binding = binding
    this.#group = {
      ConfigMap: new Map(Object.entries(plain)),
      Secret: new Map(
        Object.entries(sealed).map(([key, text]) => [key, Buffer.from(text).toString('base64')]),
      ),
    }
    this.#original = {
      ConfigMap: new Map(Object.entries({ ...configMap.data, ...configMap.binaryData })),
      Secret: new Map(Object.entries(secret?.data ?? {})),
    }
    // Only readers of the Secret know its UID.
    this.#salt = secret?.metadata.uid ?? ''
  }

  /** Version 0.4.0 kept no history. Its copies had only the group's keys, so all others count as removed. */
  assumedHistory(): Known {
    return this.after(new Map([...this.#original.ConfigMap.keys()].map(key => [key, { home: 'ConfigMap' }])))
  }

  /** Returns the history with this revision. */
  after(known: Known): Known {
    const next = new Map<string, KnownKey>()
    for (const [key, { home }] of known) next.set(key, { home, isRemoved: true })
    for (const home of KINDS)
      for (const [key, text] of this.#group[home]) {
        const earlier = known.get(key)
        const isKept = earlier?.home === home && text !== this.#original[home].get(key)
        next.set(key, { home, replaced: (isKept ? earlier.replaced : undefined) ?? this.#hashOf(home, key) })
      }
    const gone = [...next].filter(([key, { isRemoved }]) => isRemoved && !this.#original.ConfigMap.has(key))
    for (const [key] of gone.slice(0, -REMOVED_KEYS_MAX)) next.delete(key)
    return next
  }

  /** Describes what containers lose between two histories. */
  losses(before: Known, after: Known, workloads: readonly KubeObject[]): readonly string[] {
    const usesUnder = (known: Known) => keyUses(this.#binding, workloads, this.#keysUnder(known))
    const [from, to] = [this.#keysUnder(before), this.#keysUnder(after)]
    const isMoved = (key: string, home: SourceKind): boolean =>
      before.has(key) ? before.get(key)?.home !== home : from.ConfigMap.has(key) && !to.ConfigMap.has(key)
    const changed = new Set(
      [...after].filter(([key, { home, isRemoved }]) => isRemoved ?? isMoved(key, home)).map(([key]) => key),
    )
    if (changed.size === 0) return []
    return lossesBetween(
      new Map([...usesUnder(before)].filter(([, { key }]) => changed.has(key))),
      usesUnder(after),
      key => KINDS.find(kind => this.#group[kind].has(key)),
    )
  }

  /** Names the values that reach no pod. Keys that differ from `previous` come first. */
  warnings(after: Known, workloads: readonly KubeObject[], previous: KeyPlan = this): readonly string[] {
    const { namespace, configMap, secret, env } = this.#binding
    const uses = [...keyUses(this.#binding, workloads, this.#keysUnder(after)).values()]
    // With `env`, one key has two spellings.
    const spelling = (key: string): string => (env === true ? key.toUpperCase() : key)
    const warnings = KINDS.flatMap(kind => {
      const source = `the ${kind} ${namespace}/${kind === 'Secret' ? secret : configMap}`
      const [group, original] = [this.#group[kind], this.#original[kind]]
      const received = new Set(uses.filter(one => one.kind === kind).map(({ key }) => spelling(key)))
      const age = (key: string): number => Number(group.get(key) === previous.#group[kind].get(key))
      const changed = [...group.keys()]
        .filter(key => group.get(key) !== (original.get(key) ?? original.get(spelling(key))))
        .sort((a, b) => age(a) - age(b))
      const unused = changed.filter(key => !received.has(spelling(key)))
      const overridden = changed.filter(
        key => original.has(key) && after.get(key)?.replaced !== this.#hashOf(kind, key),
      )
      const removed = [...original.keys()].filter(key => after.get(key)?.isRemoved)
      const effect = kind === 'Secret' ? 'get the value' : 'do not get the value'
      return [
        unused.length > 0 && `no pod receives ${listText(unused)} from ${source}`,
        overridden.length > 0 && `the group overrides the new value of ${listText(overridden)} in ${source}`,
        removed.length > 0 && `the group no longer has ${listText(removed)}, so pods ${effect} in ${source}`,
      ]
    })
    // A workload that was deployed later may expect the keys of the original.
    return [...warnings.filter(one => one !== false), ...this.losses(new Map(), after, workloads).slice(0, 1)]
  }

  /** A Secret keeps all keys of its original, so the undo of a first rotation restores the earlier password. */
  #keysUnder(known: Known): Keys {
    const own = (kind: SourceKind): string[] =>
      [...known].filter(([, { home, isRemoved }]) => home === kind && !isRemoved).map(([key]) => key)
    const passed = [...this.#original.ConfigMap.keys()].filter(key => !known.has(key))
    return {
      ConfigMap: new Set([...passed, ...own('ConfigMap')]),
      Secret: new Set([...this.#original.Secret.keys(), ...own('Secret')]),
    }
  }

  #hashOf(kind: SourceKind, key: string): string {
    const text = this.#original[kind].get(key)
    return text === undefined ? '' : digestOf([kind === 'Secret' ? this.#salt : '', text]).slice(0, 10)
  }
}
