import { openPage } from '../../app/route.ts'
import { Problem, send } from '../../data/api.ts'

/** An existing change request, as the user saw it. */
export interface EditedRequest {
  readonly id: string
  readonly review: string | undefined
}

interface Sending {
  /** The query, with its `?`. */
  readonly search: string
  readonly body: object
  /** Stays the same for every attempt to send one edit. */
  readonly idempotencyKey: string | undefined
  readonly replaces?: EditedRequest | undefined
  readonly done: () => void
}

/** `crypto.randomUUID` is unavailable over plain HTTP from another machine. */
export function newIdempotencyKey(): string {
  return crypto.getRandomValues(new Uint32Array(4)).join('-')
}

/** Submits a change request for review, and opens its page. */
export async function sendRequest({ search, body, idempotencyKey, replaces, done }: Sending): Promise<void> {
  const path = replaces ? `/requests/${encodeURIComponent(replaces.id)}` : '/requests'
  try {
    const { id } = await send<{ readonly id: string }>(replaces ? 'PUT' : 'POST', `${path}${search}`, {
      body: { ...body, review: replaces?.review, submit: true },
      idempotencyKey,
    })
    done()
    openPage(`/requests/${id}`)
  } catch (thrown) {
    if (!(thrown instanceof Problem) || thrown.code !== 'KONOR_ENGINE_IDEMPOTENCY_REUSED') throw thrown
    throw new Problem(thrown.status, {
      detail: 'central received an earlier attempt: discard these changes, and find yours under Requests',
    })
  }
}
