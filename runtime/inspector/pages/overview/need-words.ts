import { pageOfSubject } from '../../../control/inspector-sections.ts'
import type { CaseView, NeedKind } from '../../../control/overview-views.ts'
import { deploymentHref, offerHref } from '../../parts/words.ts'

/** How the overview speaks of a kind of need, and where it leads. */
interface NeedWords {
  /** Behind the name of one, and behind the number of several. */
  readonly one: string
  readonly many: string
  /** The list that has all of them. */
  readonly list?: string
}

const WAITS = encodeURIComponent('waits for a person')

export const NEED_WORDS: Readonly<Record<NeedKind, NeedWords>> = {
  'critical-alert': { one: 'has a critical alert', many: 'critical alerts are raised' },
  'group-degraded': { one: 'is degraded', many: 'groups are degraded', list: '/groups?state=degraded' },
  'rollout-refused': {
    one: 'has nodes that refuse a change',
    many: 'groups have nodes that refuse a change',
    list: '/groups?state=rolling',
  },
  'deployment-unknown': {
    one: 'may be half made',
    many: 'deployments may be half made',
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
    one: 'waits for a person',
    many: 'rollouts wait for a person',
    list: `/groups?state=${WAITS}`,
  },
  'deployment-waits': {
    one: 'waits for a person',
    many: 'deployments wait for a person',
    list: '/deployments?state=paused',
  },
  'upgrade-waits': { one: 'waits for its owner', many: 'upgrades wait for their owner', list: '/catalog' },
  'request-to-review': {
    one: 'waits for your review',
    many: 'requests wait for your review',
    list: '/requests',
  },
  'request-to-publish': {
    one: 'is approved, and you may publish it',
    many: 'requests are approved, and you may publish them',
    list: '/requests?state=approved',
  },
  'went-back': {
    one: 'did not take a change',
    many: 'groups did not take a change',
    list: '/groups?state=held',
  },
  'group-drifted': {
    one: 'has nodes on another revision',
    many: 'groups have nodes on another revision',
    list: '/nodes?state=stale',
  },
  'deployment-drifted': {
    one: 'has drifted',
    many: 'deployments have drifted',
    list: '/deployments?state=drifted',
  },
  'source-behind': { one: 'is behind', many: 'sources are behind', list: '/sources' },
  alert: { one: 'has an alert', many: 'alerts are raised' },
  'group-held': {
    one: 'does not run what is declared',
    many: 'groups do not run what is declared',
    list: '/groups?state=held',
  },
  'deployment-held': {
    one: 'does not run what is declared',
    many: 'deployments do not run what is declared',
    list: '/deployments?find=held',
  },
}

/** What a case is called, and its page where it has one. */
export function subjectOf(kind: NeedKind, { name, reason }: CaseView): { text: string; href?: string } {
  if (kind.startsWith('request-')) return { text: `“${reason}”`, href: `/requests/${name}` }
  if (kind.startsWith('deployment-')) return { text: name, href: deploymentHref(name) }
  if (kind === 'upgrade-waits') return { text: `The upgrade of ${name}`, href: offerHref(name) }
  if (kind === 'source-behind')
    return { text: `Source ${name}`, href: `/sources/${encodeURIComponent(name)}` }
  if (kind === 'frozen') return { text: 'The cluster' }
  if (!kind.endsWith('alert')) return { text: name, href: `/groups/${encodeURIComponent(name)}` }
  const page = pageOfSubject(name)
  if (page === undefined) return { text: name.startsWith('cluster/') ? 'The cluster' : name }
  return { text: page.name ?? 'The fleet', href: page.path }
}
