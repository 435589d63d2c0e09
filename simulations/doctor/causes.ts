// For each code that can be a `fail`: set-ups in which it is the cause, and the value whose outcome is wrong.

import type { PolicyOptions } from '../../actors/domain/policy-options.ts'
import type { GROUP_CODES, GroupCode } from '../../runtime/core/contract/protection-codes.ts'
import type { PolicyPlan } from '../cluster/topology.ts'
import type { Value } from './doctor-stage.ts'
import { type NodeSetup, nodesLike, SERVING, type Setup } from './setup.ts'

/** The simulator runs neither `konor run` nor `kube-sync`, so real programs test these two codes. */
type FailCode = Exclude<
  {
    [Code in GroupCode]: (typeof GROUP_CODES)[Code] extends { readonly fail: string } ? Code : never
  }[GroupCode],
  'unloaded' | 'unused-binding'
>

export interface Cause {
  readonly title: string
  readonly setup: Setup
  readonly wrong: Value
  /** The other codes that must fail in this set-up. */
  readonly also?: readonly FailCode[]
}

const [ONE, TWO] = [nodesLike(1), nodesLike(2)]
const EMPTY: NodeSetup = { services: {} }
const CANARIES = { role: 'canary' }

function guarded(options: PolicyOptions = {}): PolicyPlan {
  return { uses: 'guarded', with: { bake: '30s', ...options } }
}

function before(uses: 'canary' | 'constrained', options: object, then = guarded()): PolicyPlan {
  return { uses, with: { ...options, then } as PolicyOptions }
}

export const CAUSES: Readonly<Record<FailCode, readonly Cause[]>> = {
  'no-waves': [
    {
      title: 'eventual',
      setup: { policy: 'eventual', nodes: TWO },
      wrong: 'crashing',
      also: ['requests-ignored'],
    },
  ],
  'short-bake': [
    {
      title: 'a bake of zero',
      setup: { policy: guarded({ waves: ['100%'], bake: '0s' }), nodes: TWO },
      wrong: 'crashing',
    },
    {
      title: 'a second after a canary of all nodes',
      setup: {
        policy: before('canary', { cohort: '100%', bake: '0s' }, guarded({ bake: '1s' })),
        nodes: TWO,
      },
      wrong: 'crashing',
    },
    {
      title: 'the only wave has no process',
      setup: {
        policy: guarded({ waves: [{ where: CANARIES }] }),
        nodes: [{ ...EMPTY, labels: CANARIES }, SERVING],
      },
      wrong: 'crashing',
      also: ['requests-ignored'],
    },
  ],
  'requests-ignored': [
    {
      title: 'gradual without watchRequests',
      setup: { policy: { uses: 'gradual', with: { bake: '30s', watchRequests: false } }, nodes: TWO },
      wrong: 'failing',
    },
    {
      title: 'only the unbaked rest counts',
      setup: {
        policy: guarded({ waves: [{ where: CANARIES }] }),
        nodes: [{ labels: CANARIES, services: { web: 'silent' } }, SERVING],
      },
      wrong: 'failing',
    },
    {
      title: 'a canary leaves no node to a repeating wave',
      setup: {
        policy: before(
          'canary',
          { cohort: '100%', bake: '30s', watchRequests: false },
          guarded({ waves: [{ step: 1 }] }),
        ),
        nodes: TWO,
      },
      wrong: 'failing',
    },
  ],
  'max-nodes': [
    {
      title: 'a large group',
      setup: { policy: before('constrained', { maxNodes: 1 }), nodes: TWO },
      wrong: 'harmless',
    },
    {
      title: 'a shared ConfigSet',
      setup: {
        policy: before('constrained', { maxNodes: 2 }),
        nodes: TWO,
        upstream: { policy: guarded(), nodes: ONE },
      },
      wrong: 'harmless',
    },
  ],
  'empty-wave': [
    {
      title: 'a canary',
      setup: { policy: before('canary', { cohort: { where: CANARIES } }), nodes: TWO },
      wrong: 'harmless',
    },
    {
      title: 'a first wave that is not skipped',
      setup: { policy: guarded({ waves: [{ where: CANARIES }, '100%'], skipEmptyWaves: false }), nodes: TWO },
      wrong: 'harmless',
    },
  ],
  'no-process': [
    { title: 'no node', setup: { policy: guarded(), nodes: [] }, wrong: 'crashing' },
    { title: 'only agents', setup: { policy: guarded(), nodes: [EMPTY, EMPTY] }, wrong: 'crashing' },
    {
      title: 'a listed one',
      setup: { policy: guarded(), nodes: [EMPTY], listed: ['web'] },
      wrong: 'harmless',
    },
  ],
  'missing-process': [
    { title: 'a wrong name', setup: { policy: guarded(), nodes: TWO, listed: ['wbe'] }, wrong: 'harmless' },
    {
      title: 'half of the nodes',
      setup: { policy: guarded(), nodes: [SERVING, EMPTY], listed: ['web'] },
      wrong: 'harmless',
    },
    {
      title: 'the only node of a wave',
      setup: {
        policy: guarded({ waves: [{ where: CANARIES }, '100%'] }),
        nodes: [{ ...EMPTY, labels: CANARIES }, ...TWO],
        listed: ['web'],
      },
      wrong: 'harmless',
    },
    {
      title: 'two processes, each on a third of the nodes',
      setup: {
        policy: guarded(),
        nodes: [
          SERVING,
          { services: { mailer: 'counts' } },
          { services: { web: 'counts', mailer: 'counts' } },
        ],
        listed: ['web', 'mailer'],
      },
      wrong: 'harmless',
    },
  ],
  uncounted: (['silent', 'unable'] as const).map(web => ({
    title: `the service is ${web}`,
    setup: { policy: guarded(), nodes: nodesLike(2, { services: { web } }) },
    wrong: 'failing',
  })),
  'empty-upstream': (
    [
      ['a wrong process name', { policy: guarded(), nodes: ONE, listed: ['wbe'] }],
      ['a power cut', { policy: guarded(), nodes: ONE, event: 'power-cut' }],
      ['a shutdown', { policy: guarded(), nodes: ONE, event: 'shutdown' }],
      ['strong without one node', { policy: 'strong', nodes: TWO, event: 'lost-node' }],
    ] as const
  ).map(([title, upstream]) => ({
    title,
    setup: { policy: guarded(), nodes: ONE, upstream },
    wrong: 'harmless',
  })),
}
