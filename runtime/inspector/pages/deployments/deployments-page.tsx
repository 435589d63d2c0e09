import { useRef } from 'preact/hooks'
import type { DeploymentsView, DeploymentView, OfferView } from '../../../core/contract/deployment-views.ts'
import { DEPLOYMENT_STATES } from '../../../core/contract/deployment-states.ts'
import { useAll } from '../../app/list.ts'
import { navigate, useRoute, withQuery } from '../../app/route.ts'
import { useResource } from '../../data/resource.ts'
import { Heading, Loaded } from '../../parts/panel.tsx'
import { Reason } from '../../parts/status.tsx'
import { ContinueDeployment } from '../../parts/control-button.tsx'
import { type Column, Table, useUrlText } from '../../parts/table.tsx'
import { deploymentHref, namesText, offerHref } from '../../parts/format-text.ts'
import { DeploymentStatus, nextStepText, totalOf } from './deployment-status.tsx'
import { KeywordFilter, Select } from '../../parts/inputs.tsx'
import { receiversOf } from '../../../core/contract/deployment-settings.ts'

/** Maps URL parameters to API parameters. */
const FILTERS = {
  find: 'search',
  state: 'state',
  uses: 'uses',
  below: 'below',
  behind: 'behind',
  shared: 'shared',
} as const
const CHECKBOX_FILTERS = { behind: 'Outdated offer version', shared: 'Shared by other teams' } as const
const PAGE_ROWS = 50
/** Changing a filter resets the cursor. */
const RESET_CURSOR = { cursor: null } as const

export function OfferVersion({ of }: { readonly of: DeploymentView }) {
  const { uses, version, running = version, latest, behind } = of
  return (
    <span>
      <a href={offerHref(uses)}>{uses}</a> version {running}
      {running !== version && ` → ${version}`}
      {version < latest && (
        <span class="tag behind" title={behind?.reason}>
          latest: {latest}
        </span>
      )}
    </span>
  )
}

const columns: readonly Column<DeploymentView>[] = [
  { title: 'Deployment', cell: ({ path }) => <a href={deploymentHref(path)}>{path}</a> },
  { title: 'State', cell: one => <DeploymentStatus of={one} /> },
  { title: 'Offer', cell: one => <OfferVersion of={one} /> },
  { title: 'Groups', cell: one => namesText(receiversOf(one), 2) },
  {
    title: 'Reason',
    cell: one => (
      <>
        <Reason text={nextStepText(one)} />
        <ContinueDeployment of={one} />
      </>
    ),
  },
]

/** Central filters, counts and sorts, so the page holds only the displayed rows. */
export function DeploymentsPage() {
  const { query } = useRoute()
  const apiQuery = new URLSearchParams({ sort: 'trouble', limit: String(PAGE_ROWS) })
  for (const [own, name] of Object.entries({ ...FILTERS, cursor: 'cursor' })) {
    const value = query.get(own)?.trim()
    if (value) apiQuery.set(name, own === 'below' && !value.startsWith('/') ? `/${value}` : value)
  }
  const deployments = useResource<DeploymentsView>(`/deployments?${apiQuery}`)
  // Keep the previous rows until the new ones load, to avoid layout shift.
  const last = useRef(deployments)
  if (deployments.data !== undefined || deployments.problem !== undefined) last.current = deployments
  const isFiltered = Object.keys(FILTERS).some(name => query.has(name))
  const none = isFiltered ? (
    <>
      No deployments match. <a href="/deployments">Show all deployments</a>
    </>
  ) : (
    <>
      No deployments yet. Create one from the <a href="/catalog">catalog</a>, or run{' '}
      <code>konor deploy OFFER PATH</code>.
    </>
  )
  return (
    <div class="deployments">
      <Heading title="Deployments" aside={<a href="/catalog">Deploy from the catalog</a>} />
      <Filters />
      <div aria-busy={last.current !== deployments}>
        <Loaded of={last.current}>
          {found => (
            <>
              <Counts of={found} />
              <Table
                caption="Deployments, problems first"
                empty={query.has('cursor') ? 'No more deployments.' : none}
                keyOf={({ path }) => path}
                rows={found.items}
                columns={columns}
              />
              <Pagination next={found.next} />
            </>
          )}
        </Loaded>
      </div>
    </div>
  )
}

function Filters() {
  const route = useRoute()
  const [words, setWords] = useUrlText('find', RESET_CURSOR)
  const [below, setBelow] = useUrlText('below', RESET_CURSOR)
  const uses = route.query.get('uses') ?? ''
  const offers = useAll<OfferView>('/catalog').data?.items.map(({ name }) => name) ?? []
  const choose = (name: string, value: string): void =>
    navigate(withQuery(route, { ...RESET_CURSOR, [name]: value }), { replace: true })
  return (
    <p class="fields">
      <KeywordFilter of="Deployments" text={words} setText={setWords} />
      <label>
        Path prefix{' '}
        <input
          type="search"
          value={below}
          placeholder="/shop/staging"
          autocapitalize="off"
          onInput={event => setBelow(event.currentTarget.value)}
        />
      </label>
      <Select
        label="Offer"
        value={uses}
        choices={[...new Set(['', ...offers, uses])].map(name => [name, name || 'any'])}
        choose={name => choose('uses', name)}
      />
      {Object.entries(CHECKBOX_FILTERS).map(([name, title]) => (
        <label class="ticked" key={name}>
          <input
            type="checkbox"
            checked={route.query.get(name) === 'true'}
            onChange={event => choose(name, event.currentTarget.checked ? 'true' : '')}
          />
          {title}
        </label>
      ))}
    </p>
  )
}

/** Shows the count per state. Each count links to the filtered list. */
function Counts({ of }: { readonly of: DeploymentsView }) {
  const route = useRoute()
  const chosen = route.query.get('state')?.split(',') ?? []
  const states = DEPLOYMENT_STATES.filter(state => of.counts[state] > 0 || chosen.includes(state))
  const hrefOf = (state: string): string => withQuery(route, { ...RESET_CURSOR, state })
  return (
    <p class="fields counts" role="status" hidden={states.length === 0}>
      <a href={hrefOf('')} aria-current={chosen.length === 0}>
        {totalOf(of).toLocaleString()} total
      </a>
      {states.map(state => (
        <a key={state} href={hrefOf(state)} aria-current={chosen.includes(state)}>
          {of.counts[state].toLocaleString()} <DeploymentStatus of={{ state }} />
        </a>
      ))}
    </p>
  )
}

function Pagination({ next }: { readonly next: string | null }) {
  const route = useRoute()
  return (
    <p class="fields">
      {route.query.has('cursor') && <a href={withQuery(route, RESET_CURSOR)}>First page</a>}
      {next !== null && <a href={withQuery(route, { cursor: next })}>Next</a>}
    </p>
  )
}
