import type { StackContext } from '../../../../actors/stack/context.ts'
import { isOnlyCommitted } from '../../../../actors/vocabulary/delivery.ts'
import type { DeploymentView } from '../../../core/contract/deployment-views.ts'
import { isoTime } from '../../../lib/ports/iso-time.ts'

const UNWATCHED = 'Central cannot see whether the commit was applied to a cluster.'

export function deliveryField({
  delivery,
  touched,
  declared,
}: StackContext): Pick<DeploymentView, 'delivery'> {
  const { deliver } = (touched ?? declared).options ?? {}
  if (delivery === undefined || deliver === undefined) return {}
  const { argocd, ...place } = delivery
  if (argocd === undefined) {
    const isUnwatched = isOnlyCommitted(deliver) && place.commit !== undefined
    return { delivery: { ...place, ...(isUnwatched && { unwatched: UNWATCHED }) } }
  }
  const { seenAtMs, ...status } = argocd
  return { delivery: { ...place, argocd: { ...status, seenAt: isoTime(seenAtMs) } } }
}

/** Returns the last Argo CD status, as a suffix for the message of a running apply. */
export function argoWaitText({ delivery, task }: StackContext): string {
  const message = task?.do === 'apply' && task.isAssigned ? delivery?.argocd?.message : undefined
  return message === undefined ? '' : `. Last Argo CD status: ${message}`
}
