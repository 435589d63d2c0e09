import type { GroupEvent, Registration } from '../groups/group-service.ts'
import { encodeEvent, type ServedGeneration } from './served-states.ts'
import type { SessionContext } from './session-context.ts'
import type { StateContents } from './state-contents.ts'

/** Data shared by all connections that receive one event. */
interface Shared {
  /** Undefined if the event is not staggered. */
  readonly staggerPositions: ReadonlyMap<string, number> | undefined
  readonly generation: ServedGeneration | undefined
  readonly bodyByTurn: Map<number, Uint8Array>
}

/** A group passes the same event object to each of its processes. */
const sharedByEvent = new WeakMap<GroupEvent, Shared>()

/** Returns the encoded event for one process. Each distinct STATE is encoded once. */
export function encodePushedEvent(
  context: SessionContext,
  event: GroupEvent,
  registration: Registration | undefined,
  contents: StateContents,
): Uint8Array {
  if (!('state' in event)) return encodeEvent(event)
  const { states } = context
  let shared = sharedByEvent.get(event)
  if (shared === undefined) {
    states.remember(event.group, event.state)
    const staggerPositions = event.event === 'change' ? staggerPositionsIn(context, event.group) : undefined
    const generation = states.generation(event.group, event.state.activation)
    shared = { staggerPositions, generation, bodyByTurn: new Map() }
    sharedByEvent.set(event, shared)
  }
  const turn = (registration && shared.staggerPositions?.get(holderKey(registration))) ?? 0
  const body = shared.bodyByTurn.get(turn) ?? encodeEvent(event, turn)
  shared.bodyByTurn.set(turn, body)
  return contents.append(body, event.group, shared.generation)
}

/**
 * Returns each instance's stagger position, by holder key. Nodes are ordered first, then the instances of a process on
 * each node.
 */
function staggerPositionsIn(
  { placeOf, holders }: SessionContext,
  group: string,
): ReadonlyMap<string, number> {
  const { index, of } = placeOf?.(group) ?? { index: 0, of: 1 }
  const ofGroup = `${group}\0`
  const copiesByProgram = new Map<string, string[]>()
  for (const key of [...holders.keys()].filter(one => one.startsWith(ofGroup)).sort()) {
    const program = key.slice(0, key.lastIndexOf('\0'))
    const copies = copiesByProgram.get(program) ?? []
    copies.push(key)
    copiesByProgram.set(program, copies)
  }
  const staggerPositions = new Map<string, number>()
  for (const copies of copiesByProgram.values())
    for (const [place, key] of copies.entries())
      staggerPositions.set(key, (index + place / copies.length) / of)
  return staggerPositions
}

/**
 * Returns a key that identifies a registration across all connections. The process and instance are JSON-quoted, so
 * they contain no NUL.
 */
export function holderKey({ group, process, instance }: Registration): string {
  return `${group}\0${JSON.stringify(process)}\0${JSON.stringify(instance)}`
}
