import type { AlertView } from '../../../control/analytics-views.ts'
import type { GroupView, JobView, NodeView } from '../../../control/views.ts'
import { useAll, useList } from '../../app/list.ts'
import { Heading, Loaded, Panel } from '../../parts/panel.tsx'
import { Action, OnlyNow } from '../../parts/action.tsx'
import { Reason, Status } from '../../parts/status.tsx'
import { Table } from '../../parts/table.tsx'
import { Time } from '../../parts/time.tsx'
import { namesText, plural } from '../../parts/words.ts'
import { ToReview } from '../requests/requests-pages.tsx'
import { OpenDeployments } from '../deployments/deployment-status.tsx'
import { targetsOf } from '../jobs/jobs-pages.tsx'
import { Held } from '../groups/truths.tsx'
import { isOpen, isRolling } from '../groups/is-open.ts'
import { RolloutCard } from '../groups/rollout-card.tsx'
import { isOnItsWay, NodeCells } from '../nodes/node-cells.tsx'
import { send } from '../../data/api.ts'
import { useHindranceAt } from '../../data/session.ts'
import { useResource } from '../../data/resource.ts'

/** What is rolling out, what waits and why, what changed, and whether the fleet is well. */
export function OverviewPage() {
  const groups = useAll<GroupView>('/groups', {
    isMoving: ({ items }) => items.some(isRolling),
    isOpen: ({ items }) => items.some(isOpen),
  })
  return (
    <>
      <Heading
        title="Overview"
        aside={
          <OnlyNow>
            <Freeze />
          </OnlyNow>
        }
      />
      <Loaded of={groups}>{({ items, next }) => <Rollouts groups={items} isAll={next === null} />}</Loaded>
      <OpenDeployments />
      <div class="columns uneven">
        <Fleet />
        <Changes />
      </div>
      <ToReview />
      <OnlyNow>
        <Alerts />
      </OnlyNow>
    </>
  )
}

interface RolloutsProps {
  readonly groups: readonly GroupView[]
  readonly isAll: boolean
}

function Rollouts({ groups, isAll }: RolloutsProps) {
  const moving = groups.filter(({ rollout }) => rollout !== undefined)
  const troubled = groups.filter(({ state }) => state === 'degraded')
  const held = groups.filter(({ state, held: sets }) => state === 'steady' && sets.length > 0)
  const steady = groups.length - moving.length - troubled.length - held.length
  return (
    <Panel title="Rollouts">
      {groups.length === 0 && (
        <p>
          No group is declared yet: <code>konor apply -f FILE</code> declares one.
        </p>
      )}
      <div class="cards">
        {moving.map(group => (
          <RolloutCard key={group.name} group={group} isLinked />
        ))}
        {troubled.map(({ name, reason }) => (
          <article class="card" key={name}>
            <header>
              <a href={`/groups/${encodeURIComponent(name)}`}>{name}</a> <Status is="degraded" />
            </header>
            <p class="why">{reason}</p>
          </article>
        ))}
        {held.map(({ name, held: sets }) => (
          <article class="card" key={name}>
            <header>
              <a href={`/groups/${encodeURIComponent(name)}`}>{name}</a> <Status is="held" />
            </header>
            <Held held={sets} />
          </article>
        ))}
      </div>
      <FirstOnes shown={groups.length} isMore={!isAll} />
      {groups.length > 0 && isAll && (
        <p class="quiet">
          {moving.length + troubled.length === 0 ? 'Nothing is being rolled out. ' : ''}
          {steady > 0 && `${plural(steady, 'group')} ${steady === 1 ? 'is' : 'are'} steady.`}
        </p>
      )}
    </Panel>
  )
}

const AWAY_MAX = 5

function Fleet() {
  const nodes = useAll<NodeView>('/nodes', { isOpen: ({ items }) => items.some(isOnItsWay) })
  return (
    <Panel title="Fleet" aside={<a href="/nodes">all nodes</a>}>
      <Loaded of={nodes}>
        {({ items, next }) =>
          items.length === 0 ? (
            <p>
              No node has joined: <code>konor token create GROUP</code> makes a token for the first.
            </p>
          ) : (
            <>
              <NodeCells nodes={items.map(({ name, liveness }) => ({ name, is: liveness }))} />
              <Away
                nodes={items.filter(({ liveness }) => liveness === 'offline' || liveness === 'suspect')}
              />
              <FirstOnes shown={items.length} isMore={next !== null} />
            </>
          )
        }
      </Loaded>
    </Panel>
  )
}

/** By name, since a map tells none without a mouse; the nodes that went last come first, not those replaced long ago. */
function Away({ nodes }: { readonly nodes: readonly NodeView[] }) {
  const newest = nodes.toSorted((a, b) => Date.parse(b.since) - Date.parse(a.since))
  return (
    <ul class="plain">
      {newest.slice(0, AWAY_MAX).map(({ name, liveness, since }) => (
        <li key={name}>
          <a href={`/nodes/${encodeURIComponent(name)}`}>{name}</a> <Status is={liveness} />{' '}
          <Time at={since} />
        </li>
      ))}
      {nodes.length > AWAY_MAX && (
        <li>
          <a href="/nodes">and {nodes.length - AWAY_MAX} more</a>
        </li>
      )}
    </ul>
  )
}

function Changes() {
  const jobs = useList<JobView>('/jobs', {}, 8)
  return (
    <Panel title="Latest jobs" aside={<a href="/jobs">all jobs</a>}>
      <Loaded of={jobs}>
        {({ items }) => (
          <Table
            caption="Latest jobs"
            empty="None yet."
            keyOf={({ id }) => id}
            rows={items}
            columns={[
              { title: 'Job', cell: ({ id, kind }) => <a href={`/jobs/${id}`}>{kind}</a> },
              { title: 'For', cell: job => namesText(targetsOf(job), 2) },
              {
                title: 'Is',
                cell: ({ state, reason }) => (
                  <span>
                    <Status is={state} /> {state !== 'succeeded' && <Reason text={reason} />}
                  </span>
                ),
              },
              { title: 'By', cell: ({ by }) => by },
              { title: 'When', cell: ({ createdAt }) => <Time at={createdAt} /> },
            ]}
          />
        )}
      </Loaded>
    </Panel>
  )
}

function Alerts() {
  const alerts = useList<AlertView>('/alerts?state=raised')
  const items = alerts.data?.items ?? []
  if (items.length === 0) return null
  return (
    <Panel title="Alerts">
      <ul class="plain">
        {items.map(({ id, severity, summary, raisedAt }) => (
          <li key={id}>
            <Status is={severity} /> {summary} <Time at={raisedAt} />
          </li>
        ))}
      </ul>
    </Panel>
  )
}

/** Stops every rollout where it is, while nobody knows yet which change it was. */
export function Freeze() {
  const { data } = useResource<{ readonly frozen: boolean }>('/freeze')
  const unless = useHindranceAt('cluster/main')
  if (data === undefined) return null
  const object = 'the cluster'
  if (!data.frozen)
    return (
      <Action
        {...{ object, unless }}
        verb="freeze"
        isGrave
        command="konor freeze"
        effect="No rollout reaches a further node until somebody thaws it. Going back stays possible."
        act={() => send('POST', '/freeze')}
      />
    )
  return (
    <>
      <strong class="warn">Frozen: no rollout reaches a further node.</strong>{' '}
      <Action
        {...{ object, unless }}
        verb="thaw"
        command="konor thaw"
        effect="Rollouts go on, and those that wait begin."
        act={() => send('POST', '/thaw')}
      />
    </>
  )
}

interface FirstOnesProps {
  readonly shown: number
  readonly isMore: boolean
}

/** Under a list that goes on: nobody should take its beginning for all there is. */
function FirstOnes({ shown, isMore }: FirstOnesProps) {
  return isMore ? <p class="quiet">These are the first {shown.toLocaleString()}.</p> : null
}
