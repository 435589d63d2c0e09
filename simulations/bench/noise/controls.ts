// The harmful controls of the benchmark `noise`. A product that never pages or stops would miss them.

import { type LoadEffect, warmUpFactor } from '../../cluster/varied-traffic.ts'
import { afflict, type Symptom } from '../../company/symptoms.ts'
import { CHANGE, type Phase, type Script } from './scene.ts'

/** Harm that begins with the write must stop the change. Any other harm must page. */
export type Control = Script

function processHarm(name: string, symptom: Symptom, phases?: readonly Phase[]): Control {
  return {
    name,
    begins: 'write',
    ...(phases && { phases }),
    play: scene =>
      afflict(
        scene.stage.cluster,
        { hung: new WeakSet() },
        { symptom, groups: [scene.fleet.group], values: CHANGE, afterS: Math.round(scene.draw([2, 40])) },
      ),
  }
}

function requestHarm(name: string, effect: LoadEffect, phases?: readonly Phase[]): Control {
  return { name, begins: 'write', ...(phases && { phases }), play: scene => scene.affectUpdated(effect) }
}

/** Only bakes judge routes, durations and named work with a rollback. None of these pages. */
const BAKE: readonly Phase[] = ['bake']

export const CONTROLS: readonly Control[] = [
  requestHarm('wrong-signing-key', ({ perSecond, refusalsPerSecond }) => ({
    perSecond: 0.1 * perSecond,
    refusalsPerSecond: refusalsPerSecond + 0.9 * perSecond,
  })),
  processHarm('clean-exit', 'stopped', ['bake', 'commit']),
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
    name: 'all-hosts-lost',
    nodes: [1, 5],
    play({ fleet, nodes }) {
      for (const node of nodes) fleet.terminate(node)
    },
  },
  {
    name: 'half-of-the-hosts-lost',
    nodes: [4, 4],
    play({ fleet, nodes }) {
      for (const node of nodes.slice(0, 2)) fleet.terminate(node)
    },
  },
]
