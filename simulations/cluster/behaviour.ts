import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import type { Snapshot } from '../../agent/sdk/snapshot.ts'
import type { Behaviour } from './simulated-process.ts'

/**
 * A released value is `ID`, followed by `!BEHAVIOUR@NODE+NODE` if it harms the processes of those nodes. A name that
 * ends in `*` is a prefix.
 */
const HARMFUL = /!([a-z-]+)@(.*)$/

export function harmfulValue(id: string, behaviour: Behaviour, nodes: readonly string[]): string {
  return `${id}!${behaviour}@${nodes.join('+')}`
}

/** Returns the texts in a value, including those in its maps. */
export function textsIn(value: CborValue | undefined): string[] {
  if (typeof value === 'string') return [value]
  return typeof value === 'object' && value !== null
    ? (Object.values(value) as CborValue[]).flatMap(textsIn)
    : []
}

/**
 * Returns how a process reacts to its values. A harmful value decides. Otherwise the key `behave` does, for all
 * processes (`reject`) or for those with one name (`reject:NAME`).
 */
export function behaviourOf(values: Snapshot['values'], node: string, process: string): Behaviour {
  for (const text of Object.keys(values).flatMap(key => (key === 'filler' ? [] : textsIn(values[key])))) {
    const [, harm, nodes = ''] = HARMFUL.exec(text) ?? []
    if (nodes.split('+').some(one => (one.endsWith('*') ? node.startsWith(one.slice(0, -1)) : one === node)))
      return harm as Behaviour
  }
  const { behave } = values
  const [behaviour = 'accept', only = process] = typeof behave === 'string' ? behave.split(':') : []
  return only === process ? (behaviour as Behaviour) : 'accept'
}
