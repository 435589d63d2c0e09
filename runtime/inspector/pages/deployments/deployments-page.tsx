import type { DeploymentView } from '../../../control/deployment-views.ts'
import { useAll } from '../../app/list.ts'
import { Heading, Loaded, Panel } from '../../parts/panel.tsx'
import { Reason, Status, toneOf } from '../../parts/status.tsx'
import { type Column, LongTable } from '../../parts/table.tsx'
import { deploymentHref, namesText, offerHref } from '../../parts/words.ts'

/** A runner takes work and loses its link without an event about the deployment. */
export function isUnderWay({ state }: DeploymentView): boolean {
  return toneOf(state) === 'busy'
}

export function DeploymentStatus({ of: { state, held } }: { readonly of: DeploymentView }) {
  return (
    <span>
      <Status is={state} tone={state === 'unknown' ? 'bad' : undefined} />{' '}
      {held !== undefined && <Status is="held" />}
    </span>
  )
}

export function OfferVersion({ of: { uses, version, latest } }: { readonly of: DeploymentView }) {
  return (
    <span>
      <a href={offerHref(uses)}>{uses}</a> version {version}
      {version < latest && <span class="tag behind">behind {latest}</span>}
    </span>
  )
}

/** Central's sentence on what has to happen next; empty where nothing has to. */
export function sentenceOf({ waitsFor, held = '' }: DeploymentView): string {
  return waitsFor === undefined ? held.slice(0, 1).toUpperCase() + held.slice(1) : `Waits for ${waitsFor}`
}

/** What stands still comes first, then what is under way, then what is ready. */
function useDeployments() {
  const deployments = useAll<DeploymentView>('/deployments', {
    isOpen: ({ items }) => items.some(isUnderWay),
  })
  const rankOf = (one: DeploymentView): number => (sentenceOf(one) === '' ? 2 : Number(isUnderWay(one)))
  return { deployments, sorted: deployments.data?.items.toSorted((a, b) => rankOf(a) - rankOf(b)) ?? [] }
}

const columns: readonly Column<DeploymentView>[] = [
  { title: 'Deployment', cell: ({ path }) => <a href={deploymentHref(path)}>{path}</a> },
  { title: 'Is', cell: one => <DeploymentStatus of={one} /> },
  { title: 'Offer', cell: one => <OfferVersion of={one} /> },
  { title: 'Groups', cell: one => namesText(one.for, 2) },
  { title: 'Why', cell: one => <Reason text={sentenceOf(one)} /> },
]

export function DeploymentsPage() {
  const { deployments, sorted } = useDeployments()
  return (
    <div class="deployments">
      <Heading title="Deployments" aside={<a href="/catalog">order from the catalog</a>} />
      <Loaded of={deployments}>
        {({ next }) => (
          <LongTable
            caption="Deployments, those in trouble first"
            empty={
              <>
                None yet: order one from the <a href="/catalog">catalog</a>, or with{' '}
                <code>konor deploy OFFER PATH</code>.
              </>
            }
            keyOf={({ path }) => path}
            wordsOf={wordsOf}
            isAll={next === null}
            rows={sorted}
            columns={columns}
          />
        )}
      </Loaded>
    </div>
  )
}

function wordsOf(one: DeploymentView): string {
  const marks = [one.version < one.latest ? 'behind' : '', one.held === undefined ? '' : 'held']
  return [one.path, one.state, one.uses, ...one.for, ...marks, sentenceOf(one)].join(' ')
}

const CARDS_MAX = 6

/** For the overview: the deployments that wait for something. */
export function OpenDeployments() {
  const open = useDeployments().sorted.filter(one => sentenceOf(one) !== '')
  if (open.length === 0) return null
  return (
    <Panel title="Deployments" aside={<a href="/deployments">all deployments</a>}>
      <div class="cards">
        {open.slice(0, CARDS_MAX).map(one => (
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
      {open.length > CARDS_MAX && <p class="quiet">{open.length - CARDS_MAX} more wait for something.</p>}
    </Panel>
  )
}
