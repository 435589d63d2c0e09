// Which nodes of a group have some values, and the texts that the API, the CLI and the inspector share.

import type { FaultCause } from '../../../actors/domain/node-condition.ts'
import { array, boolean, type Infer, integer, narrow, object, ref, text } from '../manifest/json-schema.ts'

/** Maximum nodes that one list names. */
export const NODES_NAMED_MAX = 10

const FAULT_TEXTS: Readonly<Record<FaultCause, string>> = {
  missing: 'is missing',
  failing: 'cannot start',
  crashing: 'keeps crashing',
  hung: 'does not answer',
  unhealthy: 'is unhealthy',
  unwritable: 'cannot write to its disk',
}

const fault = object(
  { cause: narrow<FaultCause>(text(Object.keys(FAULT_TEXTS).join(', '))) },
  {
    process: text('omitted for a fault of the agent'),
    running: { ...boolean, description: 'set if a crashing process is up, but not yet for long enough' },
  },
)

export const namedNodesSchema = object({
  total: integer,
  items: {
    ...array(object({ node: text() }, { faults: array(fault) })),
    description: `the first ${NODES_NAMED_MAX} nodes`,
  },
})
export interface NamedNodes extends Infer<typeof namedNodesSchema> {}

export function namedNodes(description: string) {
  return { ...ref<NamedNodes>('NamedNodes'), description }
}

export const nodeDeliverySchema = object(
  {
    nodes: { ...integer, description: 'the sum of `withValues`, `lacking`, `awaitingStart` and `offline`' },
    withValues: { ...integer, description: 'the online nodes whose agent and processes all have the values' },
  },
  {
    lacking: namedNodes('the online nodes whose agent or a process lacks the values'),
    awaitingStart: namedNodes('the nodes with a process that gets the values at its next start'),
    offline: namedNodes('the nodes whose values are unknown'),
    broken: namedNodes('the online nodes with a fault, with or without the values'),
    drained: namedNodes('the nodes that receive no changes, with or without the values'),
  },
)
export interface NodeDelivery extends Infer<typeof nodeDeliverySchema> {}

/** Returns a text such as `8 of 9 nodes have the values; still broken: n1 (web is unhealthy); offline: n9`. */
export function nodeDeliveryText(delivery: NodeDelivery): string {
  const { nodes, withValues, lacking, awaitingStart, broken, offline, drained } = delivery
  return [
    `${withValues} of ${nodes} ${nodes === 1 ? 'node has' : 'nodes have'} the values`,
    lacking && `without the values: ${namesText(lacking)}`,
    awaitingStart && `a process gets them at its next start: ${namesText(awaitingStart)}`,
    broken && `${areRunning(broken) ? 'not yet stable' : 'still broken'}: ${namesText(broken)}`,
    offline && `offline: ${namesText(offline)}`,
    drained && `drained: ${namesText(drained)}`,
  ]
    .filter(Boolean)
    .join('; ')
}

/** Describes `GroupView.lagging`. */
export function laggingText(lagging: NamedNodes): string {
  const subject = lagging.total === 1 ? '1 online node lacks' : `${lagging.total} online nodes lack`
  return `${subject} the committed revision: ${namesText(lagging)}`
}

/** Describes `GroupView.broken`. */
export function brokenText(broken: NamedNodes): string {
  if (areRunning(broken)) return `not yet stable: ${namesText(broken)}`
  return `${broken.total === 1 ? '1 node does' : `${broken.total} nodes do`} not work: ${namesText(broken)}`
}

function areRunning({ total, items }: NamedNodes): boolean {
  return total === items.length && items.every(({ faults }) => faults?.every(({ running }) => running))
}

function namesText({ total, items }: NamedNodes): string {
  const names = items.map(({ node, faults = [] }) => {
    // A newer central can report a cause that this client does not know.
    const texts = faults.map(
      ({ process = 'its agent', cause, running }) =>
        `${process} ${running ? 'is running after repeated crashes' : (FAULT_TEXTS[cause] ?? cause)}`,
    )
    return texts.length === 0 ? node : `${node} (${texts.join(', ')})`
  })
  return `${names.join(', ')}${total > items.length ? ` and ${total - items.length} more` : ''}`
}
