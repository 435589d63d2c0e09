import type { CborValue } from '../domain/canonical/cbor-value.ts'
import { pathAfterKind } from '../domain/address.ts'
import { defineStatechart } from '../domain/statechart.ts'
import { emit } from '../domain/instruction.ts'

/**
 * A change request notification in the outbox, for one webhook of a Namespace. Every attempt sends the same content.
 */
export interface RequestNotification {
  /** The path of the Namespace that declares the webhook. */
  readonly namespace: string
  /** Opaque ID of the webhook. Its URL may contain a secret, so it is not copied here. */
  readonly target: string
  readonly event: 'submitted' | 'approved' | 'rejected' | 'published' | 'stale'
  readonly request: string
  readonly title: string
  readonly author: string
  /** The caller that caused the event. */
  readonly by: string
  readonly reason: string | null
  /** The changed resources, as listed in the request's base. */
  readonly changes: readonly string[]
  readonly approvals: number
  readonly needed: number
  readonly atMs: number
  /** An admin published the request regardless of its approvals. */
  readonly isBreakGlass?: boolean
}

type RequestNotificationEvent =
  | { readonly type: 'DELIVERED' }
  | { readonly type: 'UNDELIVERED'; readonly reason: string }

declare module '../domain/instruction.ts' {
  interface Events {
    readonly notice: RequestNotificationEvent
  }
  interface Inputs {
    readonly notice: RequestNotification
  }
}

/** Tracks one webhook notification until it is delivered or abandoned. */
export const requestNotificationStatechart = defineStatechart<
  RequestNotification & { readonly id: string }
>()({
  kind: 'notice',
  name: 'notice@1',
  initialContext: (input, _, self) => ({ ...input, id: pathAfterKind(self) }),
  config: {
    initial: 'owed',
    states: {
      owed: {
        entry: 'queueNotification',
        on: {
          DELIVERED: 'delivered',
          UNDELIVERED: { target: 'undelivered', actions: 'announceUndelivered' },
        },
      },
      delivered: { type: 'final' },
      undelivered: { type: 'final' },
    },
  },
  guards: {},
  updates: {},
  instructions: {
    queueNotification: ({ id, ...notice }) => ({
      do: 'effect',
      key: `notice/${id}`,
      kind: 'notice',
      data: notice as unknown as CborValue,
    }),
    announceUndelivered: (
      { request, target, event },
      { reason }: Extract<RequestNotificationEvent, { type: 'UNDELIVERED' }>,
    ) => emit('request.undelivered', { request, of: `proposal/${request}`, event, target, reason }),
  },
})
