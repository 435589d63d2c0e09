import { postJson } from '../../../../lib/webhook/delivery.ts'
import { chatBody } from '../../chat-body.ts'
import { LINK_TITLE } from '../notification-text.ts'
import type { ReceiverAdapter } from '../receiver-adapter.ts'
import { urlField } from '../receiver-fields.ts'

/** Posts to an incoming webhook of Slack or Teams. The two differ only in the message format. */
export function chatAdapter(form: 'slack' | 'teams'): ReceiverAdapter {
  return {
    fields: ['url'],
    parse(fields) {
      const url = urlField(fields)
      return {
        send({ text: { title, lines, link }, post, signal, clock }) {
          const chatLink = link === undefined ? undefined : { title: LINK_TITLE, url: link }
          const body = chatBody([title, ...lines], form, chatLink)
          return postJson(post, { url, headers: {}, body, signal }, clock)
        },
      }
    },
  }
}
