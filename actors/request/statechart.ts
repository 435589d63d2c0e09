import { type Address, addressOf } from '../domain/address.ts'
import type { Digest } from '../domain/canonical/digest.ts'
import { SINCE } from '../domain/fold-version.ts'
import { defineStatechart, type On, type Stamped } from '../domain/statechart.ts'
import { emit, type InputOf, type Instruction, spawn } from '../domain/instruction.ts'
import { storedText } from '../domain/stored-text.ts'
import type { OutputNames } from '../domain/output-type.ts'

/** Maximum number of closed change requests that stay readable. Older ones remain only in the journal. */
const REQUESTS_KEPT_MAX = 2_000

/** A request keeps its newest decisions. The audit log has all of them. */
const DECISIONS_MAX = 20

export interface Decision {
  readonly outcome: 'approved' | 'rejected' | 'withdrawn' | 'published'
  readonly by: string
  readonly reason: string | null
  readonly atMs: number
}

export interface Approval {
  readonly by: string
  /** Digest of the approved plan. */
  readonly digest: Digest
  readonly atMs: number
}

/** A problem with a draft, as an apply would report it. */
export interface DraftProblem {
  readonly message: string
  readonly pointer?: string
}

/** The latest content of a change request. */
export interface RequestDraft {
  /** The blob that stores the changes. */
  readonly content: Digest
  /** The base version of every resource that the request changes. */
  readonly base: Readonly<Record<Address, number>>
  /** Digest of the compiled plan, or null if it does not compile. */
  readonly plan: Digest | null
  /** The blob that describes what reviewers see. Omitted without a plan, and before fold version 29. */
  readonly review?: Digest | undefined
  /** Namespaces that must approve because the request changes their resources or their groups' configuration. */
  readonly affects?: readonly string[] | undefined
  /** Minimum number of approvals. */
  readonly needed: number
  readonly problems: readonly DraftProblem[]
}

export interface RequestContext extends RequestDraft {
  readonly id: string
  readonly title: string
  /** All authors, in order of first contribution. */
  readonly authors: readonly string[]
  readonly approvals: readonly Approval[]
  /** Oldest first. They outlast edits. Since fold version 36. */
  readonly decisions?: readonly Decision[]
  readonly reason: string | null
  /** Its content was edited after a submission, so a reviewer may have read another one. */
  readonly isEditedLate?: true
  /** The job that published the request. */
  readonly job: string | null
  /** The `request/ID` or `job/ID` that withdrew the request. */
  readonly successor?: string
  readonly createdAtMs: number
  readonly changedAtMs: number
}

interface Attributed {
  readonly by: string
  readonly reason?: string | null
}

/** `instead` lists the same user's earlier principals, whose approvals this one replaces. */
type Approved = Pick<Approval, 'digest'> & { readonly instead: readonly string[]; readonly isEnough: boolean }
/**
 * `isAsWritten` means that the sender submits without editing. The content may still differ, because central seals
 * values with the newest key.
 */
type Edited = RequestDraft & { readonly title?: string; readonly isAsWritten?: true; readonly isLate?: true }

const announce = (as: OutputNames['request']) => ({ type: 'announce', params: { as } }) as const
const SUBMIT = { target: 'pending-review', actions: ['replaceContent', 'replyToCaller'] } as const
const REJECT = { target: 'rejected', actions: ['dropApprovals', 'setReason', 'replyToCaller'] } as const
const MOVED = { target: 'stale', actions: ['dropApprovals', 'setReason'] } as const
/** Transitions shared by all non-final states. */
const OPEN = {
  EDIT: { target: 'draft', actions: ['replaceContent', 'replyToCaller'] },
  WITHDRAW: { target: 'withdrawn', actions: ['setReason', 'replyToCaller'] },
  FORCE: { target: 'published', actions: 'setPublishingJob' },
} as const

/** An event that can notify webhooks. Each webhook lists the events that it subscribes to. */
interface NotifyingEvent extends Attributed {
  readonly notify?: readonly {
    readonly namespace: string
    readonly target: string
    readonly events: readonly string[]
  }[]
  /** The `notice` queue is full, so the notification is dropped and reported as undelivered. */
  readonly isCrowded?: boolean
  readonly isBreakGlass?: boolean
}

function spawnNotifications(
  context: RequestContext,
  { notify = [], isCrowded = false, isBreakGlass, by = '', at }: Partial<NotifyingEvent> & Stamped,
  as: OutputNames['request'],
): Instruction[] {
  const { id, title, authors, reason, base, approvals, needed } = context
  const payload = {
    event: as as InputOf<'notice'>['event'],
    request: id,
    title,
    author: authors[0] ?? '',
    by,
    reason,
    needed,
    atMs: at.wallMs,
    ...(isBreakGlass && { isBreakGlass }),
  }
  const changes = Object.keys(base).map(address => address.replace(/^configset/, ''))
  return notify
    .filter(({ events }) => events.includes(as))
    .map(({ namespace, target }) => {
      if (isCrowded)
        return emit('request.undelivered', {
          request: id,
          of: addressOf('proposal', id),
          event: as,
          target,
          reason: storedText(at).noticeQueueFull,
        })
      return spawn(addressOf('notice', id, at.seq, as, target), {
        ...payload,
        namespace,
        target,
        changes,
        approvals: approvals.length,
      })
    })
}

function decisionsField(
  { decisions = [] }: RequestContext,
  outcome: Decision['outcome'],
  { by, reason = null, at }: Attributed & Stamped,
): Pick<RequestContext, 'decisions'> {
  if (at.fold < SINCE.decisionsAreRecorded) return {}
  return { decisions: [...decisions, { outcome, by, reason, atMs: at.wallMs }].slice(-DECISIONS_MAX) }
}

type RequestEvent = NotifyingEvent &
  (
    | ({ readonly type: 'EDIT' | 'SUBMIT' } & Edited)
    | ({ readonly type: 'APPROVE' | 'ADD_APPROVAL' } & Approved)
    | { readonly type: 'PUBLISH' | 'FORCE'; readonly job: string }
    // `successor` is null if the replacement lacks some of the request's changed documents.
    | { readonly type: 'REJECT' | 'WITHDRAW' | 'MOVED'; readonly successor?: string | null }
  )

declare module '../domain/instruction.ts' {
  interface Events {
    readonly proposal: RequestEvent
  }
  interface Inputs {
    readonly proposal: RequestDraft & Pick<RequestContext, 'id' | 'title'> & Pick<Attributed, 'by'>
  }
}

/**
 * A change request, which needs approvals before it is published. An approval covers what its reviewer saw, and any
 * change to that revokes all approvals.
 */
export const requestStatechart = defineStatechart<RequestContext>()({
  kind: 'proposal',
  name: 'proposal@1',
  retain: REQUESTS_KEPT_MAX,
  initialContext(input, at) {
    const { by, ...initial } = input
    const { wallMs } = at
    const empty = { approvals: [], reason: null, job: null, createdAtMs: wallMs, changedAtMs: wallMs }
    return { ...initial, authors: [by], ...empty }
  },
  config: {
    initial: 'draft',
    entry: 'replyToCaller',
    states: {
      draft: { on: { ...OPEN, SUBMIT, MOVED } },
      'pending-review': {
        entry: announce('submitted'),
        always: { guard: 'needsNoApproval', target: 'approved' },
        on: {
          ...OPEN,
          EDIT: [
            { guard: 'hasNoPlan', target: 'draft', actions: ['replaceContent', 'replyToCaller'] },
            { actions: ['replaceContent', 'replyToCaller'] },
          ],
          APPROVE: [
            { guard: 'hasEnoughApprovals', target: 'approved', actions: ['addApproval', 'replyToCaller'] },
            { actions: ['addApproval', 'replyToCaller'] },
          ],
          REJECT,
          MOVED,
        },
      },
      approved: {
        entry: announce('approved'),
        on: {
          ...OPEN,
          EDIT: [
            { guard: 'hasNoPlan', target: 'draft', actions: ['replaceContent', 'replyToCaller'] },
            { target: 'pending-review', actions: ['replaceContent', 'replyToCaller'] },
          ],
          REJECT,
          MOVED,
          ADD_APPROVAL: { actions: ['addApproval', 'replyToCaller'] },
          PUBLISH: { target: 'published', actions: 'setPublishingJob' },
        },
      },
      rejected: { entry: announce('rejected'), on: { ...OPEN, SUBMIT } },
      stale: { entry: announce('stale'), on: { ...OPEN, SUBMIT } },
      published: { type: 'final', entry: announce('published') },
      withdrawn: { type: 'final', entry: announce('withdrawn') },
    },
  },
  guards: {
    needsNoApproval: ({ needed }) => needed === 0,
    hasNoPlan: (_, { plan }: On<RequestEvent, 'EDIT' | 'SUBMIT'>) => plan === null,
    hasEnoughApprovals: (_, { isEnough }: Approved) => isEnough,
  },
  updates: {
    replaceContent(
      { authors, ...before },
      {
        content,
        base,
        affects,
        plan,
        review,
        needed,
        problems,
        title,
        by,
        at,
        ...how
      }: On<RequestEvent, 'EDIT' | 'SUBMIT'>,
    ) {
      const isAsWritten = how.isAsWritten === true || content === before.content
      return {
        content,
        base,
        affects,
        plan,
        review,
        needed,
        problems,
        title: title ?? before.title,
        authors: authors.includes(by) || isAsWritten ? authors : [...authors, by],
        ...(how.isLate && { isEditedLate: how.isLate }),
        approvals: [],
        reason: null,
        changedAtMs: at.wallMs,
      }
    },
    addApproval(context, event: On<RequestEvent, 'APPROVE' | 'ADD_APPROVAL'>) {
      const { by, digest, at, instead } = event
      const others = context.approvals.filter(one => !instead.includes(one.by))
      return {
        approvals: [...others, { by, digest, atMs: at.wallMs }],
        ...decisionsField(context, 'approved', event),
        changedAtMs: at.wallMs,
      }
    },
    dropApprovals: () => ({ approvals: [] }),
    setReason(context, event: On<RequestEvent, 'REJECT' | 'WITHDRAW' | 'MOVED'>) {
      const { type, reason, successor, at } = event
      return {
        ...(typeof successor === 'string' && { successor }),
        ...(type !== 'MOVED' && decisionsField(context, type === 'REJECT' ? 'rejected' : 'withdrawn', event)),
        reason: reason ?? null,
        changedAtMs: at.wallMs,
      }
    },
    setPublishingJob: (context, event: On<RequestEvent, 'PUBLISH' | 'FORCE'>) => ({
      job: event.job,
      ...decisionsField(context, 'published', event),
      reason: event.reason ?? null,
      changedAtMs: event.at.wallMs,
    }),
  },
  instructions: {
    // The caller of a successor gets the reply of that successor.
    replyToCaller: ({ id }, event: Stamped) =>
      'successor' in event ? [] : { do: 'reply', body: { request: id } },
    announce: (
      context,
      event: Partial<NotifyingEvent> & Stamped,
      { as }: { readonly as: OutputNames['request'] },
    ) => {
      const { id, title, authors, job } = context
      const announced = emit(`request.${as}`, { request: id, title, author: authors[0] ?? '', job })
      return [announced, ...spawnNotifications(context, event, as)]
    },
  },
})
