import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { clipReason } from './clip-text.ts'
import { decodeMessage } from './decode-message.ts'
import { type AgentMessage, agentMessageShape, type CentralMessage, centralMessageShape } from './protocol.ts'
import { packRequestsAnswer } from './request-messages.ts'

/** Encodes an agent's message, and truncates human-readable reasons to their limit. */
export function encodeAgentMessage(message: AgentMessage): Uint8Array {
  if (message.t === 'requests') return encode(packRequestsAnswer(message))
  if (message.t !== 'report') return encode(message)
  const groups = message.groups.map(group => ({
    ...group,
    progress:
      group.progress?.reason === undefined
        ? group.progress
        : { ...group.progress, reason: clipReason(group.progress.reason) },
    fallback: group.fallback && { ...group.fallback, reason: clipReason(group.fallback.reason) },
  }))
  return encode({ ...message, groups })
}

export function encodeCentralMessage(message: CentralMessage): Uint8Array {
  return encode(message.t === 'refused' ? { ...message, message: clipReason(message.message) } : message)
}

/**
 * Decodes an agent's message. Returns undefined for a type that this version does not know, which callers ignore.
 * Throws `KONOR_LINK_MALFORMED` for an invalid message.
 */
export function decodeAgentMessage(bytes: Uint8Array): AgentMessage | undefined {
  return decodeMessage(bytes, agentMessageShape)
}

/** Like `decodeAgentMessage`, for a message from central. */
export function decodeCentralMessage(bytes: Uint8Array): CentralMessage | undefined {
  return decodeMessage(bytes, centralMessageShape)
}

function encode(message: object): Uint8Array {
  return encodeCanonical(message as CborValue)
}
