import type { CborValue } from '../vocabulary/canonical/cbor-value.ts'
import { restOf } from '../vocabulary/address.ts'
import { defineChart } from '../vocabulary/chart.ts'
import { SINCE } from '../vocabulary/fold-version.ts'
import { emit } from '../vocabulary/instruction.ts'

/** Word of a request for one webhook of a Namespace, as it waits in the outbox: the same at each attempt. */
export interface Notice {
  /** The path of the Namespace that names the webhook. */
  readonly namespace: string
  /** The webhook, by an opaque id: its address may hold a secret, and stays where it was declared. */
  readonly target: string
  readonly event: 'submitted' | 'approved' | 'rejected' | 'published'
  readonly request: string
  readonly title: string
  readonly author: string
  /** Who did it. */
  readonly by: string
  readonly reason: string | null
  /** What it changes, as its base names it. */
  readonly changes: readonly string[]
  readonly approvals: number
  readonly needed: number
  readonly atMs: number
}

export type NoticeEvent =
  | { readonly type: 'DELIVERED' }
  | { readonly type: 'UNDELIVERED'; readonly reason: string }

/** Something that a webhook is owed, until it was delivered or given up. */
export const noticeChart = defineChart<Notice & { readonly id: string }>({
  kind: 'notice',
  name: 'notice@1',
  sinceFold: SINCE.notices,
  initialContext: (input, _, self) => ({ ...(input as unknown as Notice), id: restOf(self) }),
  config: {
    initial: 'owed',
    states: {
      owed: {
        entry: 'owe',
        on: { DELIVERED: 'delivered', UNDELIVERED: { target: 'undelivered', actions: 'announce' } },
      },
      delivered: { type: 'final' },
      undelivered: { type: 'final' },
    },
  },
  guards: {},
  updates: {},
  instructions: {
    owe: ({ id, ...notice }) => ({
      do: 'effect',
      key: `notice/${id}`,
      kind: 'notice',
      data: notice as unknown as CborValue,
    }),
    announce: ({ request, target, event }, { reason }: Extract<NoticeEvent, { type: 'UNDELIVERED' }>) =>
      emit('request.undelivered', { request, of: `proposal/${request}`, event, target, reason }),
  },
})
