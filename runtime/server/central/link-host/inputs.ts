import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { digestOfBytes } from '../../../../actors/domain/canonical/digest.ts'
import { traceIdOf } from '../../../../actors/domain/trace-id.ts'
import type { LinkFault, LivenessState } from '../../../../actors/node/statechart.ts'
import type { Absence } from '../../../core/leader/commands/absence.ts'
import type { Input } from '../../../core/kernel/input.ts'
import type { AgentHello, Redeem, ReportMessage } from '../../../network/links/protocol.ts'

export interface LivenessChange {
  readonly node: string
  readonly to: LivenessState
  /** As in `Departure`. */
  readonly unlinkedSeq?: number
  /** As in `LivenessBody`. */
  readonly isUnseen?: true
}

export interface LinkFaultChange {
  readonly node: string
  readonly fault: LinkFault | null
}

/** Only the digest of the token's secret enters the input. */
export function redeemInput({ token, secret, name }: Redeem, key: string): Input {
  const secretDigest = digestOfBytes(Buffer.from(secret))
  return nodeInput('redeem', name, { token, secretDigest, key, name })
}

/** `node` is the node that the agent's key belongs to. */
export function helloInput(hello: AgentHello, key: string, node: string): Input {
  const { name, labels, platform, version, timeline, epoch, chosenName = node } = hello
  const refused = chosenName === node ? {} : { refusedName: chosenName }
  return nodeInput('hello', node, { key, name, labels, platform, version, timeline, epoch, ...refused })
}

export function reportInput({ seq, groups, traceparent }: ReportMessage, node: string): Input {
  const input = nodeInput('report', node, { node, seq, groups: groups as unknown as CborValue })
  const trace = traceIdOf(traceparent)
  return trace === undefined ? input : { ...input, trace }
}

export function livenessInput(changes: readonly LivenessChange[]): Input {
  const body = { changes: changes.map(change => ({ ...change })) }
  return { route: 'liveness', by: 'system', scopes: ['system'], body }
}

export function linkFaultsInput(changes: readonly LinkFaultChange[]): Input {
  const body = { changes: changes.map(({ node, fault }) => ({ node, fault })) }
  return { route: 'link-faults', by: 'system', scopes: ['system'], body }
}

export function absenceInput(absent: readonly Absence[]): Input {
  const body = { absent: absent.map(({ group, node }) => ({ group, node })) }
  return { route: 'absence', by: 'system', scopes: ['system'], body }
}

export function forgetInput(nodes: readonly string[]): Input {
  return { route: 'forget', by: 'system', scopes: ['system'], body: { nodes: [...nodes] } }
}

function nodeInput(route: string, node: string, body: CborValue): Input {
  return { route, by: `node/${node}`, scopes: ['node'], body }
}
