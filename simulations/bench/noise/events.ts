// The ordinary events of the benchmark `noise`. Their sizes and classes are model-labelled assumptions.

import { groupDocument } from '../../cluster/topology.ts'
import { type LoadEffect, warmUpFactor } from '../../cluster/varied-traffic.ts'
import { type OrdinaryEvent, OrdinaryEvents } from '../../drills/ordinary-events.ts'
import { type Platform, SERVICE } from '../../drills/platforms.ts'
import { affectLoad, playTrafficEvent, type Range, TRAFFIC_EVENT_NAMES } from '../../drills/traffic-events.ts'
import { Injector } from '../../faults/injector.ts'
import { onPlatforms, type Scene, type Script } from './scene.ts'

/** In these classes, a harmless change looks like a harmful one, so its result counts toward no target. */
export const SEPARATE_CLASSES = [
  'intended effects',
  'real outages',
  'a blue-green switch',
  'load on the canary alone',
] as const

export interface NoiseEvent extends Script {
  /** Set unless every user is served. `stopped` is a clean, planned stop of the whole service. */
  readonly users?: 'stopped' | 'failed'
  readonly separate?: (typeof SEPARATE_CLASSES)[number]
}

/** An hourly event then happens within the ten minutes of its script. */
const FLEET_EVENT_SPEED = 6
const NO_TRAFFIC = { perSecond: 0, refusalsPerSecond: 0, workPerSecond: 0 } as const

function fleetEvent(name: OrdinaryEvent, platform?: Platform): NoiseEvent {
  return {
    name,
    ...(platform && { platform }),
    async play(scene) {
      const events = new OrdinaryEvents(scene.fleet, new Injector(scene.stage.cluster), FLEET_EVENT_SPEED)
      events.start([name])
      await scene.waitMinutes([10, 10])
      events.isStopped = true
    },
  }
}

/** The service restarts for each change, and is then up to eight times slower. Without a change, a deploy does that. */
function warmUp(name: string, seconds: Range): NoiseEvent {
  return {
    name,
    prepare(scene) {
      const shape = { factor: scene.draw([4, 8]), seconds: scene.draw(seconds) }
      scene.affectUpdated(({ medianMs }, { revisionAgeS }) => ({
        medianMs: medianMs * warmUpFactor(revisionAgeS, shape),
      }))
    },
    play: scene => scene.phase !== 'bake' && scene.inTurn(node => scene.restart([node], [3, 8])),
  }
}

function intended(name: string, effect: LoadEffect): NoiseEvent {
  return {
    name,
    separate: 'intended effects',
    phases: ['bake'],
    begins: 'write',
    play: scene => scene.affectUpdated(effect),
  }
}

/** A client with an old password, or a scraper, sends this many requests whatever the users do. */
function addSteadyRefusals(scene: Scene): void {
  const steady = scene.draw([1, 4])
  affectLoad(scene.fleet, ({ refusalsPerSecond }) => ({ refusalsPerSecond: refusalsPerSecond + steady }))
}

const REQUEST_EVENTS: readonly NoiseEvent[] = [
  ...TRAFFIC_EVENT_NAMES.map(name => ({
    name,
    play: ({ fleet, random }: Scene) => playTrafficEvent(fleet, name, random),
  })),
  {
    name: 'users-go-home',
    prepare: addSteadyRefusals,
    play(scene) {
      const share = scene.draw([0.02, 0.1])
      return scene.affectFor([10, 20], ({ perSecond }) => ({ perSecond: share * perSecond }))
    },
  },
  {
    name: 'crawler-leaves',
    begins: 'first-wave',
    prepare(scene) {
      const size = scene.draw([10, 30])
      return affectLoad(scene.fleet, ({ perSecond }) => ({ refusalsPerSecond: size * perSecond }))
    },
    play: ({ stage }) => stage.cluster.loadEffects.clear(),
  },
  {
    name: 'negative-tests',
    prepare: ({ fleet }) => affectLoad(fleet, () => ({ ...NO_TRAFFIC, perSecond: 0.5 })),
    play: scene => scene.affectFor([2, 6], () => ({ perSecond: 1, refusalsPerSecond: 4 })),
  },
  { name: 'empty-queue', play: scene => scene.affectFor([5, 30], () => NO_TRAFFIC) },
  warmUp('short-warm-up', [60, 150]),
  warmUp('long-warm-up', [240, 360]),
]

const PROCESS_EVENTS: readonly NoiseEvent[] = [
  fleetEvent('deploy-in-place', 'hosts'),
  fleetEvent('recycling', 'hosts'),
  fleetEvent('cron-job', 'hosts'),
  { name: 'slow-rolling-restart', play: scene => scene.inTurn(node => scene.restart([node], [60, 120])) },
  { name: 'slow-full-restart', users: 'stopped', play: scene => scene.restart(scene.nodes, [70, 120]) },
  { name: 'weekend-stop', users: 'stopped', play: scene => scene.restart(scene.nodes, [600, 1_800]) },
  {
    name: 'rename',
    async play(scene) {
      const { cluster } = scene.stage
      const { groups, nodes } = cluster.topology
      await scene.inTurn(async node => {
        for (const plan of nodes.find(({ name }) => name === node)?.processes ?? [])
          if (plan.name === SERVICE) cluster.startProcess(node, { ...plan, name: 'web' })
        await cluster.processes.get(`${node}/${SERVICE}`)?.stop()
      })
      await scene.waitMinutes([0, 3])
      const text = groups.map(group => groupDocument({ ...group, processes: ['web'] })).join('')
      await scene.stage.request('the new name is listed', (control, caller) =>
        control.apply([{ file: 'groups', text }], {}, caller),
      )
    },
  },
  {
    name: 'agent-upgrade',
    play: scene =>
      scene.inTurn(async node => {
        const agent = scene.stage.cluster.agents.get(node)
        await agent?.stop()
        await scene.waitSeconds([1, 5])
        agent?.start()
      }),
  },
]

/** These run on pods with a sidecar, and on containers of `konor run --join`. */
const EPHEMERAL_EVENTS: readonly NoiseEvent[] = [
  fleetEvent('pod-deploy'),
  fleetEvent('autoscaling'),
  fleetEvent('spot-loss'),
  {
    name: 'scale-to-zero',
    users: 'stopped',
    async play(scene) {
      const { fleet, nodes } = scene
      await Promise.all(nodes.map(node => fleet.evict(node)))
      await scene.waitMinutes([10, 30])
      for (const like of nodes) await fleet.add({ like })
    },
  },
  {
    name: 'lost-pod-of-two',
    nodes: [2, 2],
    async play(scene) {
      const like = scene.random.pick(scene.nodes)
      scene.fleet.terminate(like)
      await scene.waitMinutes([3, 9])
      await scene.fleet.add({ like })
    },
  },
  {
    name: 'deploys-that-kill',
    async play(scene) {
      for (let deploy = 0; deploy < 2; deploy++) {
        const { fleet, nodes } = scene
        for (const like of nodes) await fleet.add({ like })
        await scene.waitSeconds([20, 60])
        for (const node of nodes) fleet.terminate(node)
        await scene.waitMinutes([4, 10])
      }
    },
    phases: ['rest', 'commit'],
  },
  {
    name: 'scale-down-with-one-kill',
    async play(scene) {
      const [, killed = '', ...stopped] = scene.nodes
      await Promise.all(stopped.map(node => scene.fleet.evict(node)))
      await scene.waitSeconds([0, 30])
      scene.fleet.terminate(killed)
    },
    phases: ['rest', 'commit'],
  },
]

const NODE_EVENTS: readonly NoiseEvent[] = [
  fleetEvent('patch-reboot', 'hosts'),
  fleetEvent('failover', 'hosts'),
  {
    name: 'deploy-with-migration',
    platform: 'pods',
    play: scene =>
      scene.inTurn(async node => {
        const pod = await scene.addStartingPod(node)
        await scene.waitSeconds([50, 150])
        for (const service of scene.fleet.servicesOn(pod)) service.start()
        await scene.waitSeconds([5, 10])
        await scene.fleet.evict(node)
      }),
  },
  {
    name: 'image-pull-failure',
    platform: 'pods',
    nodes: [1, 3],
    async play(scene) {
      const pod = await scene.addStartingPod(scene.random.pick(scene.nodes))
      await scene.waitMinutes([5, 25])
      await scene.fleet.evict(pod)
    },
  },
  {
    name: 'hosts-off-at-night',
    users: 'stopped',
    async play(scene) {
      const { fleet, nodes } = scene
      await Promise.all(nodes.map(node => fleet.shutDown(node)))
      await scene.waitMinutes([10, 30])
      for (const node of nodes) fleet.boot(node)
    },
  },
  { name: 'decommissioned-host', play: ({ fleet, random, nodes }) => fleet.evict(random.pick(nodes)) },
  {
    name: 'lost-host-of-two',
    nodes: [2, 2],
    async play(scene) {
      const node = scene.random.pick(scene.nodes)
      scene.stage.cluster.losePower(node)
      await scene.waitMinutes([3, 12])
      scene.fleet.boot(node)
    },
  },
  {
    name: 'hosts-replaced-abruptly',
    play: scene =>
      scene.inTurn(async like => {
        await scene.fleet.add({ like })
        await scene.waitSeconds([30, 90])
        scene.fleet.terminate(like)
      }),
  },
]

const SEPARATE_EVENTS: readonly NoiseEvent[] = [
  {
    name: 'noisy-neighbor',
    separate: 'load on the canary alone',
    begins: 'first-wave',
    play(scene) {
      const [canary, factor] = [scene.updated[0]?.machine.name, scene.draw([3, 6])]
      return scene.affectFor([2, 8], ({ medianMs }, { node }) =>
        node === canary ? { medianMs: factor * medianMs } : undefined,
      )
    },
  },
  {
    name: 'blue-green-switch',
    separate: 'a blue-green switch',
    async play(scene) {
      const blue = scene.nodes
      for (const like of blue) await scene.fleet.add({ like })
      affectLoad(scene.fleet, (_, { node }) => (blue.includes(node) ? NO_TRAFFIC : undefined))
      await scene.waitMinutes([10, 20])
    },
  },
  {
    name: 'database-failover',
    separate: 'real outages',
    users: 'failed',
    play: scene => scene.affectFor([0.5, 2], () => ({ failureRate: 0.9 })),
  },
  {
    name: 'database-maintenance',
    separate: 'real outages',
    users: 'failed',
    play: scene => scene.affectFor([10, 25], () => ({ failureRate: 0.9 })),
  },
  { ...intended('disabled-route', () => ({ isRouteDown: true })), users: 'failed' },
  intended('disabled-worker', () => ({ workPerSecond: 0 })),
  intended('limited-scraper', ({ perSecond }) => ({
    perSecond: 0.3 * perSecond,
    refusalsPerSecond: 0.7 * perSecond,
  })),
]

export const NOISE_EVENTS: readonly NoiseEvent[] = [
  ...REQUEST_EVENTS,
  ...PROCESS_EVENTS,
  ...EPHEMERAL_EVENTS.flatMap(one => onPlatforms(['pods', 'containers'], one)),
  ...NODE_EVENTS,
  ...SEPARATE_EVENTS,
]
