import { type Address, restOf } from '../../../actors/vocabulary/address.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { digestOf } from '../../../actors/vocabulary/canonical/digest.ts'
import type { Notice } from '../../../actors/notice/chart.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { groupPaths } from './access.ts'
import { namespacesOf } from './namespaces.ts'
import type { NotifySpec } from './vocabulary.ts'

/** A receiver of notices: a webhook of a Namespace, and what it wants to hear of. */
export interface NoticeTarget extends Pick<Notice, 'namespace' | 'target'> {
  readonly events: readonly Notice['event'][]
}

const ALL: readonly Notice['event'][] = ['submitted', 'approved', 'rejected', 'published']

/** What a webhook is called where its address must not stand. */
export function notifyId({ url, as = 'json' }: NotifySpec): string {
  return digestOf([url, as]).slice(0, 16)
}

/**
 * The webhooks for a change of these paths: as the nearest namespace of each says that says anything. A webhook that is
 * named more than once hears each event that any of them names.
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
 * A notice as its webhook may receive it: with only the paths and groups of the Namespaces that name the webhook.
 * A request can span several Namespaces, and each has its own webhooks.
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
 * A webhook by its id, as its Namespace has it now; undefined when it was taken out. The id is of the address as it was
 * written down then: `textsOf` an address of now says what that may have been.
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

/** The webhooks that a document names; only a Namespace names any. */
export function notifyIn(kind: string, spec: Readonly<Record<string, CborValue>>): readonly NotifySpec[] {
  return kind === 'namespace' ? ((spec['notify'] ?? []) as unknown as readonly NotifySpec[]) : []
}
