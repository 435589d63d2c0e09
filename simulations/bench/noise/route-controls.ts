// The harmful controls of the benchmark `noise` that only a comparison with other nodes can explain.

import { affectLoad } from '../../drills/traffic-events.ts'
import type { Control } from './controls.ts'
import { CHANGE } from './scene.ts'

export const ROUTE_CONTROLS: readonly Control[] = [
  {
    name: 'refused-route',
    begins: 'write',
    phases: ['bake'],
    play: scene => scene.affectUpdated(() => ({ isRouteRefused: true })),
  },
  {
    // The change has the new password, and the old one stops working during its first bake.
    name: 'rotated-password',
    kind: 'pending-fix',
    isOver: ({ updated, nodes }) => updated.length >= nodes.length,
    begins: 'first-wave',
    phases: ['bake'],
    play: ({ fleet }) =>
      affectLoad(fleet, (_, { snapshot }) =>
        snapshot.values['release'] === CHANGE.release ? undefined : { failureRate: 1 },
      ),
  },
]
