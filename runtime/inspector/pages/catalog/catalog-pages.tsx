import type { OfferView } from '../../../core/contract/deployment-views.ts'
import { useList } from '../../app/list.ts'
import { useRoute } from '../../app/route.ts'
import { useResource } from '../../data/resource.ts'
import { Heading, Loaded, Panel } from '../../parts/panel.tsx'
import { useUrlText } from '../../parts/table.tsx'
import { Time } from '../../parts/time.tsx'
import { namesText, offerHref } from '../../parts/format-text.ts'
import { OrderForm } from './order-form.tsx'
import { Quotas } from './quotas.tsx'
import { Upgrade } from './upgrade.tsx'
import { KeywordFilter } from '../../parts/inputs.tsx'

export function CatalogPage() {
  const [text, setText] = useUrlText('find', {})
  const wanted = useRoute().query.get('find') ?? ''
  const offers = useList<OfferView>(
    wanted === '' ? '/catalog' : `/catalog?search=${encodeURIComponent(wanted)}`,
  )
  const isEmpty = wanted === '' && text === '' && offers.data?.items.length === 0
  return (
    <>
      <Heading title="Catalog" />
      <p class="fields" hidden={isEmpty}>
        <KeywordFilter of="Catalog" text={text} setText={setText} />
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
                  <p class="quiet">{summarizeOffer(offer)}</p>
                </article>
              ))}
            </div>
            <p class="quiet" role="status">
              {items.length === 0 && wanted !== '' && `No offers match “${wanted}”.`}
              {next !== null && `Showing the first ${items.length} offers. Use the filter to find others.`}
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
        No offers are available to your teams. An offer is an infrastructure template, such as a Terraform
        module for a database. Ask your platform team to publish one.
      </p>
      <p>
        To publish an offer yourself, start a runner with <code>konor agent --engine terraform</code>. Then
        apply an <code>Offer</code> manifest with <code>konor apply -f FILE</code>. For an example, see{' '}
        <code>docs/guides/platform/offers.md</code>.
      </p>
    </>
  )
}

function summarizeOffer({ version, fallback, engines, owner }: OfferView): string {
  const ordered = fallback === undefined ? version : `${fallback} (version ${version} was rolled back)`
  return `Version ${ordered}. Engine: ${engines.join(' or ')}.${owner === undefined ? '' : ` Owner: ${owner}.`}`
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
              {summarizeOffer(found)} Available to: {namesText(found.for)}. Updated:{' '}
              <Time at={found.updatedAt} />.
            </p>
            <Upgrade offer={name} />
            <Panel title="New deployment">
              <OrderForm key={name} offer={found} />
            </Panel>
          </>
        )}
      </Loaded>
    </>
  )
}
