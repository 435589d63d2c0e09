import type { OfferView } from '../../../control/deployment-views.ts'
import { useList } from '../../app/list.ts'
import { useRoute } from '../../app/route.ts'
import { useResource } from '../../data/resource.ts'
import { Heading, Loaded, Panel } from '../../parts/panel.tsx'
import { useAddressText } from '../../parts/table.tsx'
import { Time } from '../../parts/time.tsx'
import { namesText, offerHref } from '../../parts/words.ts'
import { OrderForm } from './order-form.tsx'
import { Quotas } from './quotas.tsx'
import { Upgrade } from './upgrade.tsx'

export function CatalogPage() {
  const [text, setText] = useAddressText('find', {})
  const wanted = useRoute().query.get('find') ?? ''
  const offers = useList<OfferView>(
    wanted === '' ? '/catalog' : `/catalog?search=${encodeURIComponent(wanted)}`,
  )
  const isEmpty = wanted === '' && text === '' && offers.data?.items.length === 0
  return (
    <>
      <Heading title="Catalog" />
      <p class="fields" hidden={isEmpty}>
        <label>
          Find{' '}
          <input
            type="search"
            aria-label="Find in: Catalog"
            value={text}
            placeholder="parts of words"
            onInput={event => setText(event.currentTarget.value)}
          />
        </label>
      </p>
      <Loaded of={offers}>
        {({ items, next }) => (
          <>
            <div class="cards">
              {items.map(offer => (
                <article class="card" key={offer.name}>
                  <header>
                    <a href={offerHref(offer.name)}>{offer.name}</a>
                  </header>
                  <p class="reason">{offer.about}</p>
                  <p class="quiet">{factsOf(offer)}</p>
                </article>
              ))}
            </div>
            <p class="quiet" role="status">
              {items.length === 0 && wanted !== '' && `No offer has “${wanted}” in it.`}
              {next !== null && `These are the first ${items.length}: the others are found by their words.`}
            </p>
            {items.length === 0 && wanted === '' && <NoOffers />}
          </>
        )}
      </Loaded>
      <Quotas />
    </>
  )
}

function NoOffers() {
  return (
    <>
      <p>
        Nothing is on offer to your teams. An offer is a form and a module, such as a database by Terraform:
        ask your platform team for one.
      </p>
      <p>
        If you are that team: <code>konor agent --engine terraform</code> starts an agent that runs modules,
        and <code>konor apply -f FILE</code> declares a document of the kind <code>Offer</code>. The guide{' '}
        <code>docs/guides/platform/offers.md</code> has one to begin with.
      </p>
    </>
  )
}

function factsOf({ version, fallback, engines, owner }: OfferView): string {
  const ordered = fallback === undefined ? version : `${fallback} (${version} went back)`
  return `Version ${ordered}, made with ${engines.join(' or ')}${owner === undefined ? '' : `, offered by ${owner}`}`
}

export function OfferPage({ name }: { readonly name: string }) {
  const offer = useResource<OfferView>(offerHref(name))
  return (
    <>
      <Heading title={name} kind="offer" />
      <Loaded of={offer}>
        {found => (
          <>
            <p class="reason">{found.about}</p>
            <p class="quiet">
              {factsOf(found)}, for {namesText(found.for)}; changed <Time at={found.updatedAt} />.
            </p>
            <Upgrade offer={name} />
            <Panel title="Order">
              <OrderForm key={name} offer={found} />
            </Panel>
          </>
        )}
      </Loaded>
    </>
  )
}
