import type { CaseView, NeedsView, NeedView } from '../../../core/contract/overview-views.ts'
import { NEED_TONES, type NeedKind } from '../../../core/contract/need-kinds.ts'
import { isUnreachable } from '../../data/live.ts'
import { useStore } from '../../data/store.ts'
import { Reason, Shape } from '../../parts/status.tsx'
import { Changed, ControlButton } from '../../parts/control-button.tsx'
import { Time } from '../../parts/time.tsx'
import { Thaw } from './freeze.tsx'
import { HeldPaths } from '../groups/config-status.tsx'
import { GroupLink, NodeLink } from '../../parts/links.tsx'
import { Authors, RequestLink } from '../jobs/authors.tsx'
import { pageOfSubject } from '../../../core/contract/inspector-sections.ts'
import { deploymentHref, offerHref, groupHref } from '../../parts/format-text.ts'
import type { JobView } from '../../../core/contract/views.ts'
import { useResource } from '../../data/resource.ts'
import { canRetry, RetryJob } from '../jobs/retry-job.tsx'
import { GroupActions } from '../groups/group-actions.tsx'

/** Number of changed keys that an item shows. Its confirmation dialog shows more. */
const KEYS_MAX = 3

/** The overview's texts and link for one kind of item. */
interface NeedTexts {
  /** The text after one item's name, and after the count of several. */
  readonly one: string
  readonly many: string
  /** Link to the list of all such items. */
  readonly list?: string
}

const WAITS = encodeURIComponent('waits for a person')

const NEED_TEXTS: Readonly<Record<NeedKind, NeedTexts>> = {
  'critical-alert': { one: 'has a critical alert', many: 'critical alerts are active' },
  'group-failing': { one: 'is failing', many: 'groups are failing' },
  'group-degraded': { one: 'is degraded', many: 'groups are degraded', list: '/groups?state=degraded' },
  'rollout-refused': {
    one: 'has nodes that rejected a change',
    many: 'groups have nodes that rejected a change',
    list: '/groups?state=in+progress,waits+for+a+person',
  },
  'rollout-harmed': {
    one: 'has worse requests with a change',
    many: 'groups have worse requests with a change',
    list: '/groups?state=in+progress',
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
    one: 'is waiting for a decision',
    many: 'rollouts are waiting for a decision',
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
    one: 'is not fully in effect',
    many: 'deployments are not fully in effect',
    list: '/deployments?find=held',
  },
}

interface NeedListProps {
  readonly needs: NeedsView
  /** Whether it is known that no group has a `fail`. Only then does an empty list get a green mark. */
  readonly isSafe: boolean
}

/** Lists the items that need attention, each with its reason, link and button. */
export function NeedList({ needs: { items, unseen }, isSafe }: NeedListProps) {
  const title = items.length === 1 ? '1 item needs attention' : `${items.length} items need attention`
  const isOld = useStore(isUnreachable)
  const emptyTitle = isOld ? 'The current state is unknown' : 'Nothing needs attention'
  return (
    <section class="needs" aria-label="Needs attention">
      <h2 aria-live="polite">
        {items.length === 0 && <Shape tone={isSafe && !isOld ? 'good' : 'quiet'} />}
        {items.length === 0 ? emptyTitle : title}
      </h2>
      {items.length > 0 && (
        <ul>
          {items.map(need => (
            <li key={`${need.kind} ${need.cases[0]?.name}`} class="need" data-tone={NEED_TONES[need.kind]}>
              <Shape tone={NEED_TONES[need.kind]} />
              {need.count === 1 && need.cases[0] ? (
                <SingleNeed kind={need.kind} of={need.cases[0]} />
              ) : (
                <GroupedNeeds need={need} />
              )}
            </li>
          ))}
        </ul>
      )}
      {unseen.length > 0 && <p class="quiet">{unseen.join(' ')}</p>}
    </section>
  )
}

interface NeedProps {
  readonly kind: NeedKind
  readonly of: CaseView
}

function SingleNeed({ kind, of }: NeedProps) {
  return (
    <div class="case">
      <div>
        <h3>
          <Subject {...{ kind, of }} /> {NEED_TEXTS[kind].one}
        </h3>
        <NeedReason {...{ kind, of }} />
        <AlsoHeld of={of} />
        <Change of={of} />
        <Origin of={of} />
      </div>
      <Buttons {...{ kind, of }} />
    </div>
  )
}

/** The first case represents all cases with the same cause. Each has its own buttons when expanded. */
function GroupedNeeds({ need: { kind, count, cases, isRemainder } }: { readonly need: NeedView }) {
  const { many, list } = NEED_TEXTS[kind]
  const [first] = cases
  const title = `${count.toLocaleString()} ${many}`
  const others = count - cases.length
  return (
    <div>
      <h3>{list === undefined ? title : <a href={list}>{title}</a>}</h3>
      {first !== undefined && !isRemainder && (
        <>
          <NeedReason kind={kind} of={first} />
          <AlsoHeld of={first} />
          <Origin of={first} />
        </>
      )}
      <details>
        <summary>
          {cases.map(one => subjectOf(kind, one).text).join(', ')}
          {others > 0 && ` and ${others.toLocaleString()} more`}
        </summary>
        {cases.map(one => (
          <div key={one.name + (one.job ?? one.reason)} class="case">
            <div>
              <strong>
                <Subject kind={kind} of={one} />
              </strong>
              <NeedReason kind={kind} of={one} />
            </div>
            <Buttons kind={kind} of={one} />
          </div>
        ))}
        {others > 0 && (
          <p>
            {list === undefined ? (
              <>
                To list all of them, run <code>konor get alerts</code>.
              </>
            ) : (
              <a href={list}>View all</a>
            )}
          </p>
        )}
      </details>
    </div>
  )
}

function Subject({ kind, of }: NeedProps) {
  const { text, href } = subjectOf(kind, of)
  return href === undefined ? <>{text}</> : <a href={href}>{text}</a>
}

function NeedReason({ kind, of: { reason, waits, nodes = [], held = [] } }: NeedProps) {
  if (kind.startsWith('request-')) return null
  // Link each node that appears as `NODE: REASON`.
  const parts = reason.split(/([^\s:;]+)(?=: )/)
  const linked = parts.map((part, at) =>
    at % 2 === 1 && nodes.includes(part) ? <NodeLink key={at} name={part} /> : part,
  )
  return (
    <>
      {reason !== '' && <p class="why">{nodes.length > 0 ? linked : <Reason text={reason} />}</p>}
      {waits !== undefined && (
        <p>
          <Reason text={waits} />
        </p>
      )}
      <HeldPaths held={held.slice(0, KEYS_MAX)} />
      {held.length > KEYS_MAX && <p class="quiet">and {held.length - KEYS_MAX} more</p>}
    </>
  )
}

function AlsoHeld({ of: { alsoHeld } }: { readonly of: CaseView }) {
  if (alsoHeld === undefined) return null
  const { count, groups } = alsoHeld
  return (
    <p>
      The change is also stopped for{' '}
      {groups.map((name, at) => [at > 0 && ', ', <GroupLink key={name} name={name} />])}
      {count > groups.length && ` and ${(count - groups.length).toLocaleString()} more`}.
    </p>
  )
}

function Change({ of: { name, revision, committed } }: { readonly of: CaseView }) {
  if (revision === undefined || committed === undefined) return null
  return <Changed group={name} from={committed} to={revision} keysMax={KEYS_MAX} />
}

function Origin({ of: { revision, by, message, request, job, at } }: { readonly of: CaseView }) {
  const parts = [
    revision !== undefined && `revision ${revision}`,
    by !== undefined && (
      <>
        by <Authors by={by} request={request} />
      </>
    ),
    request !== undefined && <RequestLink of={request} />,
    message !== undefined && `“${message}”`,
    at !== undefined && <Time at={at} />,
    job !== undefined && <a href={`/jobs/${job}`}>View job</a>,
  ].filter(Boolean)
  return parts.length === 0 ? null : <p class="origin">{parts.map((part, at) => [at > 0 && ' · ', part])}</p>
}

function Buttons({ kind, of }: NeedProps) {
  const { name, verbs = [], actions } = of
  const { href } = subjectOf(kind, of)
  return (
    <div class="buttons">
      {kind === 'frozen' && <Thaw />}
      {actions === undefined ? (
        verbs.map(verb => <ControlButton key={verb} verb={verb} of={name} />)
      ) : (
        <GroupButtons of={of} />
      )}
      {verbs.length === 0 && href !== undefined && (
        <a class="button" href={href}>
          {kind === 'request-to-review' ? 'Review' : 'Open'}
        </a>
      )}
    </div>
  )
}

/** An item that covers several groups retries the job, because a group's retry would leave the others behind. */
function GroupButtons({ of }: { readonly of: CaseView }) {
  const { name, job: id, alsoHeld, actions = [] } = of
  const path = alsoHeld && id && actions.includes('retry') ? `/jobs/${id}` : undefined
  const { data: job, problem } = useResource<JobView>(path)
  const isOfJob = path !== undefined && (job === undefined ? problem === undefined : canRetry(job))
  return (
    <>
      {isOfJob && job && <RetryJob job={job} />}
      <GroupActions
        group={name}
        of={{ ...of, actions: actions.filter(one => !isOfJob || one !== 'retry') }}
      />
    </>
  )
}

/** Returns a case's name, and its page if it has one. */
function subjectOf(kind: NeedKind, { name, reason }: CaseView): { text: string; href?: string } {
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
