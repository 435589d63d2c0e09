import type { RequestNotification } from '../../../actors/request-notification/statechart.ts'
import { chatBody } from './chat-body.ts'

/** The payload format of change request notifications. */
export type RequestNotificationFormat = 'json' | 'slack' | 'teams'

export interface RequestNotificationBodyOptions {
  readonly deliveryId: string
  readonly cluster: string
  /** The inspector's public URL. Without it, the message shows a CLI command instead of a link. */
  readonly publicUrl?: string
}

/** Builds a notification body in the receiver's format. User input is never interpreted as markup. */
export function requestNotificationBody(
  notice: RequestNotification,
  form: RequestNotificationFormat,
  options: RequestNotificationBodyOptions,
): string {
  const link = options.publicUrl && `${options.publicUrl}/requests/${encodeURIComponent(notice.request)}`
  if (form === 'json') return JSON.stringify(nativeBody(notice, options, link))
  return chatBody(
    linesOf(notice, link),
    form,
    link === undefined ? undefined : { title: 'Open the change request', url: link },
  )
}

function nativeBody(
  notice: RequestNotification,
  { deliveryId, cluster }: RequestNotificationBodyOptions,
  link: string | undefined,
) {
  const { event, request, title, author, by, reason, changes, approvals, needed, atMs, namespace } = notice
  return {
    delivery: deliveryId,
    event: `request.${event}`,
    at: new Date(atMs).toISOString(),
    cluster,
    request: {
      id: request,
      title,
      author,
      by,
      namespace,
      changes,
      approvals,
      needed,
      ...(notice.isBreakGlass && { breakGlass: true }),
      ...(reason === null ? {} : { reason }),
      ...(link === undefined ? {} : { url: link }),
    },
  }
}

const DONE: Readonly<
  Record<RequestNotification['event'], (by: string, notice: RequestNotification) => string>
> = {
  submitted: (by, { needed }) => `${by} requested ${needed === 1 ? 'an approval' : `${needed} approvals`}`,
  approved: by => `${by} approved it. It is ready to publish`,
  rejected: by => `${by} rejected it`,
  published: (by, { isBreakGlass }) =>
    isBreakGlass ? `${by} skipped the approvals and published it (break-glass)` : `${by} published it`,
  stale: () => 'It is stale, and must be submitted again',
}

function linesOf(notice: RequestNotification, link: string | undefined): readonly string[] {
  const { event, request, title, by, reason, changes } = notice
  return [
    title === '' ? `Change request for ${changes.join(', ')}` : `${title} (${changes.join(', ')})`,
    `${DONE[event](by, notice)}${reason === null ? '' : `: ${reason}`}`,
    ...(link === undefined ? [`konor request show ${request}`] : []),
  ]
}
