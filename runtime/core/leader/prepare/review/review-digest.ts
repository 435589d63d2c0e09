import { type Digest, digestOf } from '../../../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import type { RequestContext } from '../../../../../actors/request/statechart.ts'

/** Identifies what a reader of a request sees. The plan's digest alone omits Policies and the specs of groups. */
export function reviewDigest({ title, content, review, plan }: RequestContext): Digest {
  return digestOf([title, content, review ?? plan])
}

/** Throws `KONOR_ENGINE_PLAN_MOVED` if the caller saw another version of the request. */
export function refuseChangedReview(request: RequestContext, expected: Digest | undefined): void {
  if (expected === undefined || expected === reviewDigest(request)) return
  throw new KonorError('KONOR_ENGINE_PLAN_MOVED', `request ${request.id} has changed since you reviewed it`, {
    details: { expected },
    help: `Review it again with \`konor request show ${request.id}\`.`,
  })
}

/** Throws `KONOR_ENGINE_PLAN_MOVED` if an approval without a digest could cover an edit that its reviewer never saw. */
export function refuseUnseenEdit({ id, isEditedLate }: RequestContext): void {
  if (isEditedLate === undefined) return
  throw new KonorError('KONOR_ENGINE_PLAN_MOVED', `request ${id} was edited after its submission`, {
    help: `Review it with \`konor request show ${id}\`, which prints the command with --review.`,
  })
}
