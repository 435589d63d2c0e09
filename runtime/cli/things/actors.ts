import type { ActorAtView, ActorDetailView, ActorView, EventView } from '../../control/views.ts'
import type { Column } from '../../kinds/column.ts'
import { actorColumns } from '../output/columns.ts'
import { description, NEWEST } from './describe-view.ts'
import { type Thing, thing } from './thing.ts'

const shape = {
  singular: 'actor',
  plural: 'actors',
  columns: actorColumns,
  nameOf: (actor: ActorView | ActorDetailView) => actor.address,
}

/** What the journal made: the one kind of thing that can be asked back. */
export const actors: Thing = {
  ...thing(shape, ['get', 'describe']),
  async describe(client, address, atSeq) {
    const route = `/api/v1/actors/${encodeURIComponent(address)}`
    const names = [`actor/${address}`]
    const { renderActor } = await import('../output/render-state.ts')
    if (atSeq !== undefined) {
      const actor = await client.get<ActorAtView>(route, { at: atSeq })
      return { data: actor, names, text: () => renderActor(actor) }
    }
    const [actor, { items: events }] = await Promise.all([
      client.get<ActorAtView>(route),
      client.get<{ items: EventView[] }>(`${route}/events`, { limit: NEWEST }),
    ])
    const history = await description('', null, [
      { title: '\nHistory', content: events, columns: eventColumns },
    ])
    const text = (isWide: boolean, isCovered: boolean): string =>
      renderActor(actor) + history.text(isWide, isCovered)
    return { data: { ...actor, events }, names, text }
  },
}

const eventColumns: readonly Column<EventView>[] = [
  { title: 'ID', cell: event => event.id },
  { title: 'EVENT', cell: event => event.type },
  { title: 'DATA', cell: event => JSON.stringify(event.data) },
  { title: 'AT', cell: event => event.at },
]
