import { pageOfSubject } from '../../../core/contract/inspector-sections.ts'
import type { CaseView } from '../../../core/contract/overview-views.ts'
import type { NeedKind } from '../../../core/contract/need-kinds.ts'
import { deploymentHref, offerHref, groupHref } from '../../parts/format-text.ts'

/** The overview's texts and link for one kind of item. */
interface NeedTexts {
  /** The text after one item's name, and after the count of several. */
  readonly one: string
  readonly many: string
  /** Link to the list of all such items. */
  readonly list?: string
}

const WAITS = encodeURIComponent('waits for a person')

export const NEED_TEXTS: Readonly<Record<NeedKind, NeedTexts>> = {
  'critical-alert': { one: 'has a critical alert', many: 'critical alerts are active' },
  'group-degraded': { one: 'is degraded', many: 'groups are degraded', list: '/groups?state=degraded' },
  'rollout-refused': {
    one: 'has nodes that rejected a change',
    many: 'groups have nodes that rejected a change',
    list: '/groups?state=rolling',
  },
  'deployment-unknown': {
    one: 'is in an unknown state',
    many: 'deployments are in an unknown state',
    list: '/deployments?state=unknown',
  },
  'deployment-failed': { one: 'failed', many: 'deployments failed', list: '/deployments?state=failed' },
  'deployment-conflict': {
    one: 'has a conflict',
    many: 'deployments have a conflict',
    list: '/deployments?state=conflict',
  },
  frozen: { one: 'is frozen', many: '' },
  'rollout-waits': {
    one: 'is waiting to be promoted or resumed',
    many: 'rollouts are waiting to be promoted or resumed',
    list: `/groups?state=${WAITS}`,
  },
  'deployment-waits': {
    one: 'is paused',
    many: 'deployments are paused',
    list: '/deployments?state=paused',
  },
  'upgrade-waits': {
    one: 'is waiting for the offer’s owner',
    many: 'offer upgrades are waiting for their owners',
    list: '/catalog',
  },
  'request-to-review': {
    one: 'needs your review',
    many: 'requests need your review',
    list: '/requests',
  },
  'request-to-publish': {
    one: 'is approved and ready to publish',
    many: 'requests are approved and ready to publish',
    list: '/requests?state=approved',
  },
  'went-back': {
    one: 'rolled back a change',
    many: 'groups rolled back a change',
    list: '/groups?state=held',
  },
  'group-drifted': {
    one: 'has diverged nodes',
    many: 'groups have diverged nodes',
    list: '/nodes?state=stale',
  },
  'deployment-drifted': {
    one: 'has drifted',
    many: 'deployments have drifted',
    list: '/deployments?state=drifted',
  },
  'source-behind': { one: 'is out of sync', many: 'sources are out of sync', list: '/sources' },
  alert: { one: 'has an alert', many: 'alerts are active' },
  'group-held': {
    one: 'does not run its latest configuration',
    many: 'groups do not run their latest configuration',
    list: '/groups?state=held',
  },
  'deployment-held': {
    one: 'does not match its manifest',
    many: 'deployments do not match their manifests',
    list: '/deployments?find=held',
  },
}

/** Returns a case's name, and its page if it has one. */
export function subjectOf(kind: NeedKind, { name, reason }: CaseView): { text: string; href?: string } {
  if (kind.startsWith('request-')) return { text: `“${reason}”`, href: `/requests/${name}` }
  if (kind.startsWith('deployment-')) return { text: name, href: deploymentHref(name) }
  if (kind === 'upgrade-waits') return { text: `The upgrade of ${name}`, href: offerHref(name) }
  if (kind === 'source-behind')
    return { text: `Source ${name}`, href: `/sources/${encodeURIComponent(name)}` }
  if (kind === 'frozen') return { text: 'The cluster' }
  if (!kind.endsWith('alert')) return { text: name, href: groupHref(name) }
  const page = pageOfSubject(name)
  if (page === undefined) return { text: name.startsWith('cluster/') ? 'The cluster' : name }
  return { text: page.name ?? 'The fleet', href: page.path }
}
