import type { OverviewView } from '../../../core/contract/overview-views.ts'
import type { JobView } from '../../../core/contract/views.ts'
import { displayName } from '../../../core/contract/display-name.ts'
import { NODE_ROLLOUT_STATUSES } from '../../../core/contract/node-status.ts'
import type { NodeMapView } from '../../../core/contract/timeline-views.ts'
import { useList } from '../../app/list.ts'
import { useNeeds } from '../../data/needs.ts'
import { useResource } from '../../data/resource.ts'
import { LiveOnly } from '../../parts/action.tsx'
import { Heading, Loaded, Panel } from '../../parts/panel.tsx'
import { Reason, Status, toneOf } from '../../parts/status.tsx'
import { Age } from '../../parts/time.tsx'
import { deploymentHref, plural } from '../../parts/format-text.ts'
import { DeploymentStatus, nextStepText } from '../deployments/deployment-status.tsx'
import { JobChange } from '../jobs/job-change.tsx'
import { Freeze } from './freeze.tsx'
import { NeedList } from './needs.tsx'
import { NodeLink } from '../../parts/links.tsx'
import { Authors } from '../jobs/authors.tsx'
import { JobCard } from './job-card.tsx'
import { AtRiskLine } from '../groups/groups-at-risk.tsx'
import { isRolling } from '../groups/is-rolling.ts'

/** Shows items that need attention, then work in progress, then healthy resources. */
export function OverviewPage() {
  const needs = useNeeds()
  const overview = useResource<OverviewView>('/overview', {
    changesContinuously: ({ jobs }) => jobs?.items.some(({ group }) => isRolling(group)) === true,
  })
  const mayFreeze = needs.data?.items.every(({ kind }) => kind !== 'frozen') === true
  const isEmpty = overview.data !== undefined && isClusterEmpty(overview.data)
  const isSafe = overview.data?.groups.atRisk?.count === 0
  return (
    <>
      <Heading title="Overview" aside={<LiveOnly>{mayFreeze && <Freeze />}</LiveOnly>} />
      <Loaded of={needs}>
        {found => (!isEmpty || found.items.length > 0) && <NeedList needs={found} isSafe={isSafe} />}
      </Loaded>
      <Loaded of={overview}>
        {found => (
          <>
            <AtRiskLine {...found} />
            {isEmpty ? <GetStarted /> : <InProgress {...found} />}
            <HealthySummary {...found} />
            <div class="columns below">
              {!isEmpty && <Fleet {...found.nodes} />}
              <LatestJobs />
            </div>
          </>
        )}
      </Loaded>
    </>
  )
}

function sum(counts: Readonly<Record<string, number>>): number {
  return Object.values(counts).reduce((all, count) => all + count, 0)
}

function isClusterEmpty({ groups, nodes, deployments }: OverviewView): boolean {
  return groups.all + sum(nodes.counts) + sum(deployments.counts) === 0
}

function GetStarted() {
  return (
    <Panel title="No groups or nodes yet" weight="main">
      <p>To run your first rollout, create a ConfigSet, create a group that uses it, and add a node.</p>
      <p>
        <a class="button main" href="/begin">
          Get started
        </a>
      </p>
    </Panel>
  )
}

function InProgress({ jobs = { moving: 0, items: [] }, deployments }: OverviewView) {
  const moreJobs = jobs.moving - jobs.items.length
  const moreDeployments = deployments.counts.changing + deployments.counts.deleting - deployments.items.length
  if (jobs.moving + deployments.items.length === 0) return null
  return (
    <Panel title="In progress">
      {jobs.items.map(job => (
        <JobCard key={job.id} of={job} />
      ))}
      <div class="cards">
        {deployments.items.map(one => (
          <article class="card" key={one.path}>
            <header>
              <a class="reason" href={deploymentHref(one.path)}>
                {one.path}
              </a>{' '}
              <DeploymentStatus of={one} />
            </header>
            <p class="why">
              <Reason text={nextStepText(one)} />
            </p>
          </article>
        ))}
      </div>
      {moreJobs > 0 && (
        <p>
          <a href="/jobs?state=in+progress">and {plural(moreJobs, 'more job')}</a>
        </p>
      )}
      {moreDeployments > 0 && (
        <p>
          <a href="/deployments?state=changing,deleting">and {plural(moreDeployments, 'more deployment')}</a>
        </p>
      )}
    </Panel>
  )
}

/** Reports only what was counted, and never claims that everything else is healthy. */
function HealthySummary({ groups, nodes, deployments }: OverviewView) {
  const { committed } = deployments.counts
  const ready = deployments.counts.ready + committed - deployments.held
  const sentences = (
    [
      [groups.steady, groups.all, 'group', 'steady'],
      [nodes.counts.alive, sum(nodes.counts), 'node', 'alive'],
      [ready, sum(deployments.counts), 'deployment', committed > 0 ? 'ready or committed' : 'ready'],
    ] as const
  ).flatMap(([count, all, what, word]) => {
    const which = count === all ? plural(all, what) : `${count.toLocaleString()} of ${plural(all, what)}`
    return count === 0 ? [] : [`${which} ${count === 1 ? 'is' : 'are'} ${word}.`]
  })
  return sentences.length === 0 ? null : <p class="well">{sentences.join(' ')}</p>
}

function Fleet({ counts, away: unreachable }: OverviewView['nodes']) {
  const statuses = useResource<NodeMapView>('/node-map?by=nothing').data?.counts ?? {}
  const nonZero = NODE_ROLLOUT_STATUSES.flatMap(is =>
    statuses[is] === undefined ? [] : [[is, statuses[is]] as const],
  )
  const more = counts.offline + counts.suspect - unreachable.length
  return (
    <Panel title="Fleet" weight="minor" aside={<a href="/nodes">All nodes</a>}>
      {sum(counts) === 0 ? (
        <p>
          No nodes have joined yet. <a href="/begin/machine">Add a node</a>
        </p>
      ) : (
        <>
          <div class="shares" aria-hidden="true">
            {nonZero.map(([is, count]) => (
              <span key={is} class={toneOf(is)} style={{ flexGrow: count }} />
            ))}
          </div>
          <p class="fields">
            {nonZero.map(([is, count]) => (
              <a key={is} href={`/nodes?state=${encodeURIComponent(is)}`}>
                {count.toLocaleString()} {displayName(is)}
              </a>
            ))}
          </p>
        </>
      )}
      <ul class="lines">
        {unreachable.map(({ name, liveness, since }) => (
          <li key={name}>
            <NodeLink name={name} /> <Status is={liveness} /> <Age at={since} />
          </li>
        ))}
        {more > 0 && <li class="quiet">and {more.toLocaleString()} more</li>}
      </ul>
    </Panel>
  )
}

const JOBS_MAX = 6

function LatestJobs() {
  const jobs = useList<JobView>('/jobs', {}, JOBS_MAX)
  if (jobs.data?.items.length === 0) return null
  return (
    <Panel
      title="Recent jobs"
      weight="minor"
      aside={
        <span>
          <a href="/jobs?since=1h">Last hour</a> · <a href="/jobs">All jobs</a>
        </span>
      }
    >
      <Loaded of={jobs}>
        {({ items }) => (
          <ul class="lines">
            {items.map(job => (
              <li key={job.id}>
                <span>
                  <JobChange job={job} />{' '}
                  <span class="quiet">
                    by <Authors {...job} />
                  </span>
                </span>
                <Status is={job.needsPerson ? 'waits for a person' : job.state} detail={job.reason} />
                <Age at={job.createdAt} />
              </li>
            ))}
          </ul>
        )}
      </Loaded>
    </Panel>
  )
}
