import {
  DEPLOYMENT_TONES,
  type DeploymentsView,
  type DeploymentView,
} from '../../../control/deployment-views.ts'
import { useResource } from '../../data/resource.ts'
import { Panel } from '../../parts/panel.tsx'
import { Reason, Status } from '../../parts/status.tsx'
import { deploymentHref } from '../../parts/words.ts'

type State = Pick<DeploymentView, 'state' | 'held'>

/** A runner takes work and loses its link without an event about the deployment. */
export function isUnderWay({ state }: State): boolean {
  return DEPLOYMENT_TONES[state] === 'busy'
}

export function isAnyUnderWay({ counts }: DeploymentsView): boolean {
  return counts.changing + counts.deleting > 0
}

export function totalOf({ counts }: DeploymentsView): number {
  return Object.values(counts).reduce((sum, count) => sum + count, 0)
}

export function DeploymentStatus({ of: { state, held } }: { readonly of: State }) {
  return (
    <span>
      <Status is={state} tone={DEPLOYMENT_TONES[state]} /> {held !== undefined && <Status is="held" />}
    </span>
  )
}

/** Central's sentence on what has to happen next; empty where nothing has to. */
export function sentenceOf({ waitsFor, held = '' }: DeploymentView): string {
  return waitsFor === undefined ? held.slice(0, 1).toUpperCase() + held.slice(1) : `Waits for ${waitsFor}`
}

const CARDS_MAX = 6

/** For the overview: the deployments that wait for something. */
export function OpenDeployments() {
  const { data } = useResource<DeploymentsView>(`/deployments?sort=trouble&limit=${CARDS_MAX}`, {
    isOpen: isAnyUnderWay,
  })
  const open = data?.items.filter(one => sentenceOf(one) !== '') ?? []
  if (data === undefined || open.length === 0) return null
  const more = totalOf(data) - data.counts.ready + data.held - open.length
  return (
    <Panel title="Deployments" aside={<a href="/deployments">all deployments</a>}>
      <div class="cards">
        {open.map(one => (
          <article class="card" key={one.path}>
            <header>
              <a class="reason" href={deploymentHref(one.path)}>
                {one.path}
              </a>{' '}
              <DeploymentStatus of={one} />
            </header>
            <p class="why">
              <Reason text={sentenceOf(one)} />
            </p>
          </article>
        ))}
      </div>
      {more > 0 && <p class="quiet">{more.toLocaleString()} more wait for something.</p>}
    </Panel>
  )
}
