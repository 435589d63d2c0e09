// Draws set-ups. Each part is usually sound, so that many set-ups have no fault or a single one.

import type { PolicyOptions } from '../../actors/domain/policy-options.ts'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { PolicyPlan } from '../cluster/topology.ts'
import { type Counting, type NodeSetup, nodesLike, SERVING, type Setup, type UpstreamSetup } from './setup.ts'

const [CANARIES, ZONE, NOWHERE] = [{ role: 'canary' }, { zone: 'a' }, { zone: 'nowhere' }]
const COHORTS = [
  1,
  2,
  8,
  '5%',
  '50%',
  '100%',
  { where: CANARIES },
  { where: NOWHERE },
  { perLabel: 'zone', count: 1 },
] as const
const WAVES = [
  ['100%'],
  [8],
  [1],
  [2],
  ['50%'],
  [1, '50%'],
  [1, '100%'],
  [1, 2, '100%'],
  [{ step: 3 }],
  [{ where: CANARIES }],
  [{ where: CANARIES }, '100%'],
  [{ where: ZONE, count: 1 }, { where: ZONE }],
  [{ each: 'zone' }],
  [{ perLabel: 'zone', count: 1 }, '100%'],
  [{ where: ZONE, step: 2 }],
  [{ where: NOWHERE }],
  [{ where: NOWHERE }, '100%'],
  [1, { where: NOWHERE }, '100%'],
  [{ each: 'rack' }],
  [{ perLabel: 'rack', count: 1 }, '50%'],
] as const

export function drawSetup(seed: number): Setup {
  const random = new SeededRandom(`doctor ${seed}`)
  const upstream = sometimes(random.fork('upstream'), 0.25, drawUpstream)
  return {
    policy: drawPolicy(random.fork('policy')),
    ...drawFleet(random.fork('fleet')),
    ...(upstream && { upstream }),
  }
}

function drawPolicy(random: SeededRandom): Setup['policy'] {
  if (random.fraction() >= 0.1) return drawChain(random, 2)
  const guarded = random.fraction() < 0.5
  return random.pick(
    guarded ? ['guarded', 'guarded-strict'] : ['strong', 'eventual', 'gradual', 'canary', 'constrained'],
  )
}

function drawChain(random: SeededRandom, linksLeft: number): PolicyPlan {
  const share = random.fraction()
  const then = (): unknown =>
    random.fraction() < 0.15 ? random.pick(['guarded', 'guarded-strict']) : drawChain(random, linksLeft - 1)
  if (linksLeft > 0 && share < 0.22)
    return plan('canary', { cohort: random.pick(COHORTS), ...drawBake(random), then: then() })
  if (linksLeft > 0 && share < 0.32)
    return plan('constrained', { maxNodes: random.pick([2, 4, 6, 8, 20]), then: then() })
  if (random.fraction() < 0.04) return plan(random.pick(['strong', 'eventual']), {})
  const uses = random.pick(['guarded', 'guarded', 'guarded-strict', 'gradual'] as const)
  const isUnwatched = random.fraction() < (uses === 'gradual' ? 0.2 : 0.03)
  return plan(uses, {
    waves: sometimes(random, 0.75, () => random.pick(WAVES)),
    ...drawBake(random),
    watchRequests: isUnwatched ? false : undefined,
    skipEmptyWaves: sometimes(random, 0.3, () => random.pick([true, false])),
  })
}

function drawBake(random: SeededRandom): object {
  return {
    bake: sometimes(random, 0.95, () =>
      random.pick(['0s', '200ms', '1s', '3s', '10s', '10s', '10s', '30s', '30s', '30s', '1m', '90s']),
    ),
    failureBudget: sometimes(random, 0.5, () => random.pick([0, 1, 3, 100, '25%', '60%', '99%', '100%'])),
    maxRestarts: sometimes(random, 0.3, () => random.pick([0, 5, 1_000])),
  }
}

function drawFleet(random: SeededRandom): Pick<Setup, 'nodes' | 'listed'> {
  const length = random.pick([0, 1, 1, 2, 2, 2, 3, 3, 3, 3, 4, 4, 4, 5, 5, 6, 6, 7, 8])
  const names = random.fraction() < 0.3 ? ['web', 'mailer'] : ['web']
  const hasTraffic = random.fraction() >= 0.04
  const services = names.map(name => ({ name, counting: drawService(random, hasTraffic) }))
  const labelled = random.pick([0, 0.6, 1, 1])
  const nodes = Array.from({ length }, (_, index): NodeSetup => {
    const labels = { zone: random.pick(['a', 'b']), ...(index === 0 && CANARIES) }
    const running = services.flatMap(({ name, counting }) => {
      const one = counting()
      return one === undefined ? [] : [[name, one] as const]
    })
    return { ...(random.fraction() < labelled && { labels }), services: Object.fromEntries(running) }
  })
  if (random.fraction() < 0.4) return { nodes }
  return { nodes, listed: random.fraction() < 0.1 ? ['wbe'] : random.pick([names, names, ['web']]) }
}

/** Returns a function that draws the service for one node. Undefined means that the node lacks it. */
function drawService(random: SeededRandom, hasTraffic: boolean): () => Counting | undefined {
  const presence = sometimes(random, 0.2, () => random.pick([0, 0.4, 0.7, 0.7, 0.7])) ?? 1
  const coverage = sometimes(random, 0.35, () => random.pick([0, 0.3, 0.5, 0.7, 0.7])) ?? 1
  const otherwise = random.pick(['silent', 'unable'] as const)
  return () => {
    if (random.fraction() >= presence) return undefined
    if (random.fraction() >= coverage) return otherwise
    return hasTraffic ? 'counts' : 'silent'
  }
}

function drawUpstream(random: SeededRandom): UpstreamSetup {
  const [two, empty] = [nodesLike(2), { services: {} }]
  return {
    policy: random.pick<UpstreamSetup['policy']>([
      plan('guarded', { bake: '10s' }),
      plan('gradual', { bake: '10s' }),
      'eventual',
      'strong',
    ]),
    ...(random.fraction() < 0.2 && { soak: '0s' }),
    ...(random.fraction() < 0.5 && { listed: ['web'] }),
    ...random.pick<Omit<UpstreamSetup, 'policy'>>([
      ...Array.from({ length: 5 }, () => ({ nodes: two })),
      { nodes: [] },
      { nodes: nodesLike(2, empty) },
      { nodes: [...two, empty] },
      { nodes: [...two, empty, empty] },
      { nodes: two, listed: ['wbe'] },
      { nodes: two, event: 'power-cut' },
      { nodes: two, event: 'lost-node' },
      { nodes: two, event: 'shutdown' },
      { nodes: nodesLike(2, { ...SERVING, isEphemeral: true }), event: 'shutdown' },
      { nodes: two, event: 'stopped-services' },
    ]),
  }
}

function sometimes<T>(random: SeededRandom, share: number, draw: (random: SeededRandom) => T): T | undefined {
  return random.fraction() < share ? draw(random) : undefined
}

/** A manifest omits the undefined options. */
function plan(uses: PolicyPlan['uses'], options: object): PolicyPlan {
  return { uses, with: options as PolicyOptions }
}
