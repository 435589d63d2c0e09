import { type Address, addressOf } from '../vocabulary/address.ts'
import type { Digest } from '../vocabulary/canonical/digest.ts'
import { defineChart } from '../vocabulary/chart.ts'
import { emit, type Instruction, spawn, type Stamp } from '../vocabulary/instruction.ts'
import { storedText } from '../vocabulary/stored-text.ts'

/** Ended requests that stay readable; older ones are in the journal. */
export const REQUESTS_KEPT_MAX = 2_000

export interface Approval {
  readonly by: string
  /** Of the plan that was approved. */
  readonly digest: Digest
  readonly atMs: number
}

/** What is wrong with a draft, as the refusal of an apply would have said it. */
export interface DraftProblem {
  readonly message: string
  readonly pointer?: string
}

/** What a request asks for, as it was last written. */
export interface Wording {
  /** Names the blob that holds its changes. */
  readonly content: Digest
  /** Everything that it changes, with the version that it was made from. */
  readonly base: Readonly<Record<Address, number>>
  /** The digest of its compiled plan; null where that cannot be compiled. */
  readonly plan: Digest | null
  /** Namespaces that have to approve it because it changes what they own, or what their groups run. */
  readonly affects?: readonly string[] | undefined
  /** Approvals that it needs at least. */
  readonly needed: number
  readonly problems: readonly DraftProblem[]
}

export interface RequestContext extends Wording {
  readonly id: string
  readonly title: string
  /** Everybody who wrote a part of it, the first one first. */
  readonly authors: readonly string[]
  readonly approvals: readonly Approval[]
  readonly reason: string | null
  /** The job that published it. */
  readonly job: string | null
  readonly createdAtMs: number
  readonly changedAtMs: number
}

interface Stamped {
  readonly by: string
  readonly reason?: string | null
  readonly at: { readonly wallMs: number }
}

/** `instead`: what the same person came with before, and approved it, too. */
type Approved = Pick<Approval, 'digest'> & { readonly instead: readonly string[] }
/** `isAsWritten`: the sender only submits. Even so the content may differ: central seals values with the newest key. */
type Written = Stamped & Wording & { readonly title?: string; readonly isAsWritten?: true }

const announce = (as: string) => ({ type: 'announce', params: { as } })
const SUBMIT = { target: 'pending-review', actions: ['rewrite', 'answer'] }
const REJECT = { target: 'rejected', actions: ['dropApprovals', 'note', 'answer'] }
const MOVED = { target: 'stale', actions: ['dropApprovals', 'note'] }
/** What every state takes that is no end. */
const OPEN = {
  EDIT: { target: 'draft', actions: ['rewrite', 'answer'] },
  WITHDRAW: { target: 'withdrawn', actions: ['note', 'answer'] },
  FORCE: { target: 'published', actions: 'noteJob' },
}

/** A step that webhooks hear of: each names what it wants to hear. */
interface Told extends Omit<Stamped, 'at'> {
  readonly at: Stamp
  readonly notify?: readonly {
    readonly namespace: string
    readonly target: string
    readonly events: readonly string[]
  }[]
  /** So many notices wait that this one is not made, and that is said. */
  readonly isCrowded?: boolean
}

function noticesOf(
  context: RequestContext,
  { notify = [], isCrowded = false, by, at }: Told,
  as: string,
): Instruction[] {
  const { id, title, authors, reason, base, approvals, needed } = context
  const said = {
    event: as,
    request: id,
    title,
    author: authors[0] ?? '',
    by,
    reason,
    needed,
    atMs: at.wallMs,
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
        ...said,
        namespace,
        target,
        changes,
        approvals: approvals.length,
      })
    })
}

/**
 * A change that others have to agree to before it is published. Every approval is of one plan: what changes the plan
 * takes them all back.
 */
export const requestChart = defineChart<RequestContext>({
  kind: 'proposal',
  name: 'proposal@1',
  retain: REQUESTS_KEPT_MAX,
  initialContext(input, at) {
    const { by, ...born } = input as unknown as Omit<Written, 'at'> & Pick<RequestContext, 'id' | 'title'>
    const { wallMs } = at
    const empty = { approvals: [], reason: null, job: null, createdAtMs: wallMs, changedAtMs: wallMs }
    return { ...born, authors: [by], ...empty }
  },
  config: {
    initial: 'draft',
    entry: 'answer',
    states: {
      draft: { on: { ...OPEN, SUBMIT, MOVED } },
      'pending-review': {
        entry: announce('submitted'),
        always: { guard: 'needsNobody', target: 'approved' },
        on: {
          ...OPEN,
          EDIT: [
            { guard: 'isFlawed', target: 'draft', actions: ['rewrite', 'answer'] },
            { actions: ['rewrite', 'answer'] },
          ],
          APPROVE: [
            { guard: 'isEnough', target: 'approved', actions: ['approve', 'answer'] },
            { actions: ['approve', 'answer'] },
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
            { guard: 'isFlawed', target: 'draft', actions: ['rewrite', 'answer'] },
            { target: 'pending-review', actions: ['rewrite', 'answer'] },
          ],
          REJECT,
          MOVED,
          ADD_APPROVAL: { actions: ['approve', 'answer'] },
          PUBLISH: { target: 'published', actions: 'noteJob' },
        },
      },
      rejected: { entry: announce('rejected'), on: { ...OPEN, SUBMIT } },
      stale: { entry: announce('stale'), on: { ...OPEN, SUBMIT } },
      published: { type: 'final', entry: announce('published') },
      withdrawn: { type: 'final', entry: announce('withdrawn') },
    },
  },
  guards: {
    needsNobody: ({ needed }) => needed === 0,
    isFlawed: (_, { plan }: Written) => plan === null,
    isEnough: (_, { isEnough }: { readonly isEnough: boolean }) => isEnough,
  },
  updates: {
    rewrite(
      { authors, ...before },
      { content, base, affects, plan, needed, problems, title, by, at, ...how }: Written,
    ) {
      const isAsWritten = how.isAsWritten === true || content === before.content
      return {
        content,
        base,
        affects,
        plan,
        needed,
        problems,
        title: title ?? before.title,
        authors: authors.includes(by) || isAsWritten ? authors : [...authors, by],
        approvals: [],
        reason: null,
        changedAtMs: at.wallMs,
      }
    },
    approve({ approvals }, { by, digest, at, instead }: Stamped & Approved) {
      const others = approvals.filter(one => !instead.includes(one.by))
      return { approvals: [...others, { by, digest, atMs: at.wallMs }], changedAtMs: at.wallMs }
    },
    dropApprovals: () => ({ approvals: [] }),
    note: (_, { reason, at }: Stamped) => ({ reason: reason ?? null, changedAtMs: at.wallMs }),
    noteJob: (_, { job, reason, at }: Stamped & { readonly job: string }) => ({
      job,
      reason: reason ?? null,
      changedAtMs: at.wallMs,
    }),
  },
  instructions: {
    answer: ({ id }) => ({ do: 'reply', body: { request: id } }),
    announce: (context, event: Told, { as }: { readonly as: string }) => {
      const { id, title, authors, job } = context
      const announced = emit(`request.${as}`, { request: id, title, author: authors[0] ?? '', job })
      return [announced, ...noticesOf(context, event, as)]
    },
  },
})
