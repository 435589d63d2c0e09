import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { decodeCbor } from '../../actors/domain/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import type { Link, LinkTransport } from '../../runtime/network/links/link.ts'
import { messageKind } from '../world/simulated-link.ts'

type Fields = Readonly<Record<string, CborValue>>

/** The fields of `hello` that announce later capabilities. */
const NEWER_IN_HELLO = ['variants', 'regroups', 'deltas', 'run']

/**
 * Makes the current agent look like an older one to central. Its `hello` announces fewer capabilities, and its reports
 * count processes without naming them.
 */
export function olderTransport(transport: LinkTransport): LinkTransport {
  return {
    listen: options => transport.listen(options),
    dial: options => transport.dial({ ...options, handler: link => options.handler(downgrade(link)) }),
  }
}

function downgrade(link: Link): Link {
  const send = link.send.bind(link)
  return Object.assign(link, { send: (message: Uint8Array) => send(olderMessage(message)) })
}

function olderMessage(bytes: Uint8Array): Uint8Array {
  const kind = messageKind(bytes)
  if (kind !== 'hello' && kind !== 'report') return bytes
  const message = decodeCbor(bytes) as Fields
  if (kind === 'hello') return encodeCanonical(without(message, NEWER_IN_HELLO))
  const groups = (message['groups'] as readonly Fields[]).map(group => without(group, ['programs']))
  return encodeCanonical({ ...message, groups })
}

function without(fields: Fields, names: readonly string[]): Fields {
  return Object.fromEntries(Object.entries(fields).filter(([name]) => !names.includes(name)))
}
