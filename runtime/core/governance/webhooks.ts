import { type Address, pathAfterKind } from '../../../actors/domain/address.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import type { RequestNotification } from '../../../actors/request-notification/statechart.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { groupPaths } from './access.ts'
import { namespacesOf } from './namespaces.ts'
import type { NotifySpec } from './vocabulary.ts'

/** A Namespace's webhook and the events that it subscribes to. */
export interface WebhookTarget extends Pick<RequestNotification, 'namespace' | 'target'> {
  readonly events: readonly RequestNotification['event'][]
}

const DEFAULT_EVENTS: readonly RequestNotification['event'][] = [
  'submitted',
  'approved',
  'rejected',
  'published',
]

/** Returns an ID for a webhook, for use where its URL must not appear. */
export function webhookId({ url, as = 'json' }: NotifySpec): string {
  return digestOf([url, as]).slice(0, 16)
}

/**
 * Returns the webhooks for a change to these paths, from the nearest Namespace of each that sets `notify`. A webhook
 * that is listed more than once receives the union of its events.
 */
export function requestWebhookTargets(view: StateView, paths: readonly string[]): readonly WebhookTarget[] {
  const targets = new Map<string, WebhookTarget>()
  for (const path of paths) {
    const nearest = namespacesOf(view, path).find(({ spec }) => spec.notify !== undefined)
    for (const notify of nearest?.spec.notify ?? []) {
      const target = webhookId(notify)
      const known = targets.get(target)
      const events = new Set([...(known?.events ?? []), ...(notify.events ?? DEFAULT_EVENTS)])
      targets.set(target, { namespace: known?.namespace ?? nearest?.path ?? '', target, events: [...events] })
    }
  }
  return [...targets.values()]
}

/**
 * Filters a notification to the paths and groups of the Namespaces that name its webhook. A change request can span
 * several Namespaces, each with its own webhooks.
 */
export function visibleTo(view: StateView, notice: RequestNotification): RequestNotification {
  const isOwn = (change: string): boolean => {
    const paths = change.startsWith('/') ? [change] : groupPaths(view, pathAfterKind(change as Address))
    return (
      requestWebhookTargets(view, paths).some(({ target }) => target === notice.target) || paths.some(isBelow)
    )
  }
  const isBelow = (path: string): boolean =>
    namespacesOf(view, path).some(one => one.path === notice.namespace)
  return { ...notice, changes: notice.changes.filter(isOwn) }
}

/**
 * Finds a webhook by ID in its Namespace's current spec, or returns undefined if it was removed. The ID derives from
 * the URL as it was stored at the time. `textsOf` returns the possible stored forms of a current URL.
 */
export function findWebhook(
  view: StateView,
  namespace: string,
  target: string,
  textsOf: (url: string) => readonly string[],
): NotifySpec | undefined {
  const [own] = namespacesOf(view, namespace)
  if (own?.path !== namespace) return undefined
  return own.spec.notify?.find(one => textsOf(one.url).some(url => webhookId({ ...one, url }) === target))
}

/** Returns the webhooks of a document. Only a Namespace has any. */
export function webhooksOf(kind: string, spec: Readonly<Record<string, CborValue>>): readonly NotifySpec[] {
  return kind === 'namespace' ? ((spec['notify'] ?? []) as unknown as readonly NotifySpec[]) : []
}
