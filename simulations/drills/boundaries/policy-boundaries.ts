// The limits that a policy's options set, and the forms of its waves.

import type { PolicyOptions } from '../../../actors/domain/policy-options.ts'
import { CONSTANT_CHECK, ERROR_METRIC } from '../../cluster/topology.ts'
import { type Boundary, expect, onFirst } from './boundary.ts'

/** Returns a drill with as many rejections as the options tolerate, and a drill with one more. */
function rejections(options: PolicyOptions, nodes: number, tolerated: number): Boundary[] {
  return [tolerated, tolerated + 1].map(count => ({
    title: `${count} of ${nodes} nodes reject under ${JSON.stringify(options)}`,
    uses: options.quorum === undefined ? ['gradual', 'guarded', 'canary'] : ['eventual'],
    options: options.quorum === undefined ? { ...options, bake: '3s' } : options,
    nodes,
    harm: ['reject', count],
    ...(count > tolerated ? expect('rolls back', 0, 1) : expect('commits', 0, 10)),
  }))
}

function waves(list: NonNullable<PolicyOptions['waves']>, batches: number[], bakes: number): Boundary {
  return {
    title: `the waves are ${JSON.stringify(list)}`,
    options: { waves: list, bake: '3s', watchRequests: false },
    nodes: 6,
    ...expect('commits', 3 * bakes, 3 * bakes + 2, batches),
  }
}

const where = { role: 'replica' }
const WAVES: readonly Boundary[] = [
  waves([{ each: 'zone' }], [3, 1, 2], 3),
  waves([{ step: 2 }], [2, 2, 2], 3),
  waves([{ where, step: '40%' }], [2, 2, 1, 1], 3),
  waves([{ where, step: '41%' }, '100%'], [3, 2, 1], 3),
  waves([{ where, count: 1 }, { where, count: '41%' }, { where }], [1, 2, 2, 1], 3),
  waves([{ perLabel: 'zone', count: 1 }, { perLabel: 'zone', count: '34%' }, '100%'], [3, 1, 2], 3),
  waves(['50%', '51%'], [3, 1, 2], 2),
  { ...waves([1, '10%', '100%'], [1, 5], 3), title: 'gradual has an empty wave', uses: ['gradual'] },
  { ...waves([1, '10%', '100%'], [1, 5], 2), title: 'guarded has an empty wave', uses: ['guarded'] },
  ...(
    [
      [
        { where, count: '41%' },
        { where, count: 1 },
      ],
      [
        { perLabel: 'zone', count: 1 },
        { where, count: '20%' },
      ],
    ] as const
  ).map(([cohort, control]): Boundary => ({
    title: `the cohort is ${JSON.stringify(cohort)}`,
    uses: ['canary'],
    options: { cohort, control, bake: '3s' },
    nodes: 6,
    ...expect('commits', 3, 5, [3, 3]),
  })),
  {
    title: 'a repetition lacks its promotion',
    options: { waves: [{ step: 1 }], bake: '2s', promote: 'manual' },
    ...expect('waits', 0, 12, [1]),
  },
]

/** Each source measures 1. */
const SOURCES = [
  { metric: ERROR_METRIC },
  { url: CONSTANT_CHECK },
  { program: CONSTANT_CHECK },
  { prometheus: CONSTANT_CHECK },
]
const CHECKED = { uses: ['gradual', 'guarded', 'canary'], nodes: 1, harm: ['errors', 1] } as const
const CHECKS: readonly Boundary[] = [
  {
    ...CHECKED,
    title: 'every check is at its limits',
    options: {
      bake: '25s',
      checks: [
        ...SOURCES.map(source => ({ ...source, min: 1, max: 1 })),

        CONSTANT_CHECK,
      ],
    },
    ...expect('commits', 25, 45),
  },
  ...SOURCES.map((source, index) => ({
    ...CHECKED,
    title: `the check ${JSON.stringify(source)} is beyond its limit`,
    options: { bake: '25s', checks: [{ ...source, ...(index % 2 === 0 ? { max: 0.99 } : { min: 1.01 }) }] },
    ...expect('rolls back', 0, 45),
  })),
  ...(['pause', 'rollback'] as const).map((onInconclusive): Boundary => ({
    title: `a check has no data under onInconclusive: ${onInconclusive}`,
    uses: ['canary'],
    // Simulated agents measure no lag, and a query has no control nodes.
    options: {
      bake: '25s',
      onInconclusive,
      checks: [
        {
          ...(onInconclusive === 'pause' ? { prometheus: CONSTANT_CHECK } : { heartbeat: 'loopLagMs' }),
          min: 0,
          max: 1,
          worseThanControl: '10%',
        },
      ],
    },
    nodes: 1,
    ...expect(onInconclusive === 'pause' ? 'waits' : 'rolls back', 25, 30),
  })),
  ...[0, 2].map((count): Boundary => ({
    title: `a canary is ${count === 0 ? 'no ' : ''}worse than its control`,
    uses: ['canary'],
    options: { cohort: 1, bake: '70s', checks: [{ metric: ERROR_METRIC, worseThanControl: '10%' }] },
    nodes: 2,
    harm: ['errors', count],
    ...(count === 0 ? expect('commits', 70, 72) : expect('rolls back', 0, 72, [1])),
  })),
]

export const POLICY_BOUNDARIES: readonly Boundary[] = [
  ...rejections({ failureBudget: 1 }, 4, 1),
  ...rejections({ failureBudget: '25%' }, 4, 1),
  ...rejections({ failureBudget: '49%' }, 4, 1),
  ...rejections({ quorum: 'majority' }, 4, 1),
  ...rejections({ quorum: '51%', floor: 0 }, 4, 1),
  ...rejections({ quorum: 1, floor: 'third' }, 4, 2),
  ...rejections({ quorum: 1, floor: 2 }, 3, 1),
  ...WAVES,
  ...CHECKS,
  ...[3, 2].map((maxNodes): Boundary => ({
    title: `maxNodes is ${maxNodes} for 3 nodes`,
    uses: ['constrained'],
    options: { maxNodes, then: 'strong' },
    ...expect(maxNodes === 3 ? 'commits' : 'is refused', 0, 1),
  })),
  ...[2, 3].map((count): Boundary => ({
    title: `a key changes again after ${count} replacements in a row`,
    options: { bake: '5s' },
    nodes: 1,
    async before({ write, wait }) {
      for (let done = 0; done < count; done++) await Promise.all([write(), wait(1)])
    },
    onLoad: onFirst(1, [1], (_, { write }) => write()),
    ...(count === 3 ? expect('commits', 5, 12) : expect('rolls back', 1, 2)),
  })),
]
