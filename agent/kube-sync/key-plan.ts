// Decides which keys of the originals pass through, and what a revision does to the keys of each container.

import { digestOf } from '../../actors/domain/canonical/digest.ts'
import { type KubeObject, listText } from '../engines/kubernetes/objects.ts'
import type { Binding, Source, SourceKind } from './copies.ts'
import type { KnownKey } from './key-history.ts'
import { type Keys, keyUses, lossesBetween } from './key-use.ts'
import type { FormerKey } from '../../runtime/network/links/former-keys.ts'
import { variableName } from '../../runtime/lib/text/variable-name.ts'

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
  readonly #revision: number
  readonly #formerKeys: readonly FormerKey[]

  constructor(
    binding: Binding,
    { plain, sealed }: Record<'plain' | 'sealed', Readonly<Record<string, string>>>,
    configMap: Pick<Source, 'data' | 'binaryData'>,
    secret: Source | undefined,
    { revision, formerKeys }: { readonly revision: number; readonly formerKeys: readonly FormerKey[] },
  ) {
    this.#revision = revision
    this.#formerKeys = formerKeys.flatMap(one =>
      binding.env === true ? [one, { ...one, key: variableName(one.key) }] : one,
    )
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
    const removed = [...this.#original.ConfigMap.keys()].filter(key => !this.#group.ConfigMap.has(key))
    return this.after(new Map(removed.map(key => [key, { home: 'ConfigMap', removedAt: 0 }])))
  }

  /** Returns the history with this revision. */
  after(known: Known): Known {
    const next = new Map<string, KnownKey>()
    for (const [key, { replaced: _, ...earlier }] of known)
      next.set(key, { removedAt: this.#revision, ...earlier, isRemoved: true })
    for (const { key, undoneTo = Infinity } of this.#formerKeys)
      if (undoneTo < (next.get(key)?.removedAt ?? 0)) next.delete(key)
    for (const { key, wasSealed, revision, undoneTo } of this.#formerKeys)
      if (undoneTo === undefined)
        next.set(key, {
          home: wasSealed ? 'Secret' : 'ConfigMap',
          removedAt: revision,
          ...next.get(key),
          ...(wasSealed && { wasSealed }),
          isRemoved: true,
        })
    for (const home of KINDS)
      for (const [key, text] of this.#group[home]) {
        const earlier = known.get(key)
        const isKept = earlier?.home === home && text !== this.#original[home].get(key)
        const { isRemoved: _, ...kept } = earlier ?? { home }
        next.set(key, {
          ...kept,
          ...(home === 'Secret' && { wasSealed: true }),
          home,
          replaced: (isKept ? earlier.replaced : undefined) ?? this.#hashOf(home, key),
        })
      }
    const gone = [...next].filter(
      ([key, { isRemoved }]) => isRemoved && !KINDS.some(kind => this.#original[kind].has(key)),
    )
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
    for (const key of before.keys()) if (!after.has(key)) changed.add(key)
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
      const isFollowed = kind === 'ConfigMap' && this.#binding.follow !== undefined
      const removed = this.withheld(kind, after).filter(
        key => !isFollowed && original.has(key) && after.get(key)?.isRemoved,
      )
      return [
        unused.length > 0 && `no pod receives ${listText(unused)} from ${source}`,
        overridden.length > 0 && `the group overrides the new value of ${listText(overridden)} in ${source}`,
        removed.length > 0 &&
          `the group no longer has ${listText(removed)}, so pods do not get the value in ${source}`,
      ]
    })
    // A workload that was deployed later may expect the keys of the original.
    return [...warnings.filter(one => one !== false), ...this.losses(new Map(), after, workloads).slice(0, 1)]
  }

  /** Returns the keys that pods must not read from an original, even if a chart adds them later. */
  withheld(kind: SourceKind, known: Known): readonly string[] {
    return [...known]
      .filter(
        ([, { home, isRemoved, wasSealed }]) =>
          (isRemoved ?? home !== kind) && (kind === 'ConfigMap' || wasSealed),
      )
      .map(([key]) => key)
  }

  #keysUnder(known: Known): Keys {
    const own = (kind: SourceKind): string[] =>
      [...known].filter(([, { home, isRemoved }]) => home === kind && !isRemoved).map(([key]) => key)
    const passed = [...this.#original.ConfigMap.keys()].filter(key => !known.has(key))
    const secrets = [...this.#original.Secret.keys()].filter(key => !known.get(key)?.wasSealed)
    return {
      ConfigMap: new Set([...passed, ...own('ConfigMap')]),
      Secret: new Set([...secrets, ...own('Secret')]),
    }
  }

  #hashOf(kind: SourceKind, key: string): string {
    const text = this.#original[kind].get(key)
    return text === undefined ? '' : digestOf([kind === 'Secret' ? this.#salt : '', text]).slice(0, 10)
  }
}
