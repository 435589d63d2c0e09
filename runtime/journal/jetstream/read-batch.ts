import type { NatsConnection } from '@nats-io/transport-node'
import type { LogMessage } from '../stream/log-service.ts'
import { unreachable } from '../stream/service-error.ts'

const READ_TIMEOUT_MS = 5_000
/** What a server sends at once: well below what makes it take a client for too slow. */
const READ_BYTES_MAX = 8 * 1024 * 1024
const NOT_FOUND = 404

export interface StoredMessage extends LogMessage {
  readonly subject: string
}

/** Messages from `fromSeq` on, of whichever replica answers. Those that were removed are passed over. */
export async function readBatch(
  connection: NatsConnection,
  stream: string,
  fromSeq: number,
  most: number,
): Promise<readonly StoredMessage[]> {
  const request = JSON.stringify({ seq: fromSeq, next_by_subj: '>', batch: most, max_bytes: READ_BYTES_MAX })
  const messages: StoredMessage[] = []
  try {
    const answers = await connection.requestMany(`$JS.API.DIRECT.GET.${stream}`, request, {
      strategy: 'sentinel',
      maxWait: READ_TIMEOUT_MS,
    })
    for await (const { data, headers } of answers) {
      // The end of the batch, and every refusal, has no content; a message of ours has.
      if (data.length === 0) {
        if (headers?.code === NOT_FOUND || messages.length > 0) return messages
        throw new Error(`${headers?.code} ${headers?.description}`)
      }
      messages.push({
        seq: Number(headers?.get('Nats-Sequence')),
        messageId: headers?.get('Nats-Msg-Id') ?? '',
        subject: headers?.get('Nats-Subject') ?? '',
        bytes: data,
      })
    }
  } catch (cause) {
    throw unreachable(`no replica of the log service answers with message ${fromSeq}`, cause)
  }
  if (messages.length > 0) return messages
  throw unreachable(`no replica of the log service answers with message ${fromSeq} in time`)
}
