import { type Address, restOf } from '../../../actors/vocabulary/address.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { digestOf } from '../../../actors/vocabulary/canonical/digest.ts'
import type { Notice } from '../../../actors/notice/statechart.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { groupPaths } from './access.ts'
import { namespacesOf } from './namespaces.ts'
import type { NotifySpec } from './vocabulary.ts'

/** A Namespace's webhook and the events that it subscribes to. */
export interface NoticeTarget extends Pick<Notice, 'namespace' | 'target'> {
  readonly events: readonly Notice['event'][]
}

const ALL: readonly Notice['event'][] = ['submitted', 'approved', 'rejected', 'published']

/** Returns an ID for a webhook, for use where its URL must not appear. */
export function notifyId({ url, as = 'json' }: NotifySpec): string {
  return digestOf([url, as]).slice(0, 16)
}

/**
 * Returns the webhooks for a change to these paths, from the nearest Namespace of each that sets `notify`. A webhook
 * that is listed more than once receives the union of its events.
 */
export function noticeTargets(view: StateView, paths: readonly string[]): readonly NoticeTarget[] {
  const targets = new Map<string, NoticeTarget>()
  for (const path of paths) {
    const nearest = namespacesOf(view, path).find(({ spec }) => spec.notify !== undefined)
    for (const notify of nearest?.spec.notify ?? []) {
      const target = notifyId(notify)
      const known = targets.get(target)
      const events = new Set([...(known?.events ?? []), ...(notify.events ?? ALL)])
      targets.set(target, { namespace: known?.namespace ?? nearest?.path ?? '', target, events: [...events] })
    }
  }
  return [...targets.values()]
}

/**
 * Filters a notification to the paths and groups of the Namespaces that name its webhook. A change request can span
 * several Namespaces, each with its own webhooks.
 */
export function visibleTo(view: StateView, notice: Notice): Notice {
  const isOwn = (change: string): boolean => {
    const paths = change.startsWith('/') ? [change] : groupPaths(view, restOf(change as Address))
    return noticeTargets(view, paths).some(({ target }) => target === notice.target) || paths.some(isBelow)
  }
  const isBelow = (path: string): boolean =>
    namespacesOf(view, path).some(one => one.path === notice.namespace)
  return { ...notice, changes: notice.changes.filter(isOwn) }
}

/**
 * Finds a webhook by ID in its Namespace's current spec, or returns undefined if it was removed. The ID derives from
 * the URL as it was stored at the time. `textsOf` returns the possible stored forms of a current URL.
 */
export function notifyNamed(
  view: StateView,
  namespace: string,
  target: string,
  textsOf: (url: string) => readonly string[],
): NotifySpec | undefined {
  const [own] = namespacesOf(view, namespace)
  if (own?.path !== namespace) return undefined
  return own.spec.notify?.find(one => textsOf(one.url).some(url => notifyId({ ...one, url }) === target))
}

/** Returns the webhooks of a document. Only a Namespace has any. */
export function notifyIn(kind: string, spec: Readonly<Record<string, CborValue>>): readonly NotifySpec[] {
  return kind === 'namespace' ? ((spec['notify'] ?? []) as unknown as readonly NotifySpec[]) : []
}
