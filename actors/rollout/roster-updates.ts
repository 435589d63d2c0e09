// The statechart's actions on the roster. They do nothing in a rollout that has none.

import type { On, Stamped } from '../domain/statechart.ts'
import type { RolloutContext, RolloutEvent } from './context.ts'
import { withLosses } from './judge-losses.ts'
import {
  isTracked,
  withNodeChange,
  withoutNamesake,
  withPlacesReleased,
  withWavePassed,
} from './track-places.ts'

type Fields = Partial<RolloutContext>

export const rosterUpdates = {
  forgetRemovedNamesake: (context: RolloutContext, event: On<RolloutEvent, 'SUB_CHANGED'>): Fields =>
    isTracked(context) ? withoutNamesake(context, event) : {},
  updatePlaceOfNode: (context: RolloutContext, event: On<RolloutEvent, 'SUB_CHANGED'>): Fields =>
    isTracked(context) ? withLosses(withNodeChange(context, event)) : {},
  markWavePassed(context: RolloutContext, { at }: Stamped): Fields {
    const roster = isTracked(context) ? withWavePassed(context) : context.roster
    return roster === undefined ? {} : { roster: { ...roster, waveSeq: at.seq } }
  },
  setPlaces(
    context: RolloutContext,
    { places: changed = [], awaited, awaitsAffected, isDepleted, followsLoss }: On<RolloutEvent, 'CHOSEN'>,
  ): Fields {
    if (!isTracked(context)) return {}
    const { roster, cohort } = context
    const names = new Set(changed.map(({ node }) => node))
    const places = [...roster.places.filter(({ node }) => !names.has(node)), ...changed]
    const withheld = cohort.withheld?.filter(node => !names.has(node))
    return withLosses({
      ...context,
      cohort: { ...cohort, withheld },
      roster: {
        ...roster,
        places,
        awaited,
        awaitsAffected,
        isDepleted,
        ...(followsLoss === true && { followsLoss }),
      },
    })
  },
  releaseOpenPlaces(context: RolloutContext, { at }: Stamped): Fields {
    if (!isTracked(context)) return {}
    const { cohort } = context
    return { roster: withPlacesReleased(context), cohort: { ...cohort, askedSeq: cohort.askedSeq ?? at.seq } }
  },
  dropRoster: ({ roster }: RolloutContext): Fields => (roster === undefined ? {} : { roster: undefined }),
}
