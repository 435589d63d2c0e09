// The harmful controls of the benchmark `noise`. A product that never pages or stops would miss them.

import { adminCaller } from '../../cluster/simulated-central.ts'
import { type LoadEffect, warmUpFactor } from '../../cluster/varied-traffic.ts'
import { afflict, type Symptom } from '../../company/symptoms.ts'
import { affectLoad, type Range } from '../../drills/traffic-events.ts'
import { OUTAGE_CONTROLS } from './outage-controls.ts'
import { CHANGE, onPlatforms, type Phase, type Scene, type Script } from './scene.ts'

const OPERATOR = adminCaller('admin')

/** Harm that begins with the write must stop the change. Any other harm must page. */
export interface Control extends Script {
  /** The harm begins with the write, but may show only after the commit. It must then page. */
  readonly isLate?: true
  /** The remaining nodes serve every user, so the page may end after five minutes. */
  readonly hasSurvivors?: true
  /** Whether the harm has ended without a repair. */
  readonly isOver?: (scene: Scene) => boolean
  /** The kind of its first page, if any other would mislead. */
  readonly kind?: string
  /** Ends the harm after its page, and resolves when the service works again. The page must then end. */
  readonly repair?: (scene: Scene) => Promise<unknown>
}

function processHarm(name: string, symptom: Symptom, afterS: Range = [2, 40]): Control {
  return {
    name,
    begins: 'write',
    play: scene =>
      afflict(
        scene.stage.cluster,
        { hung: new WeakSet() },
        { symptom, groups: [scene.fleet.group], values: CHANGE, afterS: Math.round(scene.draw(afterS)) },
      ),
  }
}

function requestHarm(name: string, effect: LoadEffect, phases?: readonly Phase[]): Control {
  return { name, begins: 'write', ...(phases && { phases }), play: scene => scene.affectUpdated(effect) }
}

/** Only bakes judge routes, durations and named work with a rollback. None of these pages. */
const BAKE: readonly Phase[] = ['bake']

const HARMS: readonly Control[] = [
  requestHarm('wrong-signing-key', ({ perSecond, refusalsPerSecond }) => ({
    perSecond: 0.1 * perSecond,
    refusalsPerSecond: refusalsPerSecond + 0.9 * perSecond,
  })),
  // A clean exit is evidence only within ten minutes after the process loaded the change. After a third wave, most
  // nodes have had it for longer.
  { ...processHarm('clean-exit', 'stopped'), phases: ['bake', 'commit'], nodes: [3, 3] },
  { ...processHarm('late-clean-exit', 'stopped', [330, 570]), phases: BAKE, nodes: [1, 4], isLate: true },
  processHarm('crash-loop', 'crashing'),
  processHarm('hang', 'hung'),
  processHarm('failing-probe', 'unhealthy'),
  processHarm('failing-requests', 'failing-requests'),
  requestHarm('broken-route', () => ({ isRouteDown: true }), BAKE),
  requestHarm('stopped-work', () => ({ workPerSecond: 0 }), BAKE),
  requestHarm('slow-answers', ({ medianMs }) => ({ medianMs: 5 * medianMs }), BAKE),
  requestHarm(
    'slow-after-warm-up',
    ({ medianMs }, { revisionAgeS }) => ({
      medianMs: 4 * medianMs * warmUpFactor(revisionAgeS, { factor: 3, seconds: 240 }),
    }),
    BAKE,
  ),
  requestHarm('no-traffic', () => ({ perSecond: 0, refusalsPerSecond: 0, workPerSecond: 0 }), BAKE),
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
  ...OUTAGE_CONTROLS,
  {
    // A deploy stops the old pods first. The Secret of the new ones has a revoked token.
    name: 'revoked-token',
    platform: 'pods',
    nodes: [1, 4],
    async play({ stage: { cluster }, fleet, nodes }) {
      const { id, token } = await cluster.requestWithRetry(control =>
        control.createToken(fleet.group, { ephemeral: true }, OPERATOR),
      )
      await cluster.requestWithRetry(control => control.revokeToken(id, OPERATOR))
      for (const node of nodes) await fleet.evict(node)
      for (const pod of fleet.initial) cluster.addNode({ ...pod, name: `new-${pod.name}` }, [token])
    },
  },
]

export const CONTROLS: readonly Control[] = HARMS.flatMap(one =>
  onPlatforms(['hosts', 'pods', 'containers'], one),
)
