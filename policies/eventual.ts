import { ON_TIMEOUT, onTimeout, processTimeouts, timeout } from './kit/option-schemas.ts'
import { progressTimeout, rejectedAfterTimeout } from './kit/shared-transitions.ts'
import type { PolicyDefinition } from './vocabulary/policy-definition.ts'

/**
 * Rolls out to all nodes at once. Commits when a quorum of the nodes that are not offline, and at least `floor` nodes,
 * have applied the candidate. Suspect nodes count as live. Only a journaled `offline` status shrinks the quorum.
 */
export const eventual: PolicyDefinition = {
  name: 'eventual',
  version: 3,
  agreedAs: { version: 1, defaults: { onTimeout: 'rollback' } },
  summary: 'commits when a quorum of the live nodes has applied the candidate',
  options: {
    type: 'object',
    additionalProperties: false,
    properties: {
      quorum: {
        anyOf: [
          { const: 'majority' },
          { type: 'string', pattern: '^(100|[1-9][0-9]?)%$' },
          { type: 'integer', minimum: 1 },
        ],
        description: 'how many live nodes must apply the candidate: `majority`, a percentage or a number',
      },
      floor: {
        anyOf: [{ const: 'third' }, { type: 'integer', minimum: 0 }],
        description:
          'the minimum number of nodes that must apply the candidate. Default: a third of the subscribed nodes',
      },
      progressTimeout: { ...timeout, description: 'how long to wait for the quorum' },
      onTimeout,
      ...processTimeouts,
    },
  },
  defaults: {
    quorum: 'majority',
    floor: 'third',
    progressTimeout: '10m',
    onTimeout: ON_TIMEOUT,
    prepareTimeout: '30s',
    applyTimeout: '60s',
  },
  machine: {
    initial: 'applying',
    states: {
      applying: {
        entry: ['stage', 'activate'],
        always: [
          { guard: 'quorum-applied', target: 'settled', actions: 'commit' },
          {
            guard: 'quorum-out-of-reach',
            target: 'undone',
            actions: { type: 'rollback', params: { reason: 'rejected' } },
          },
        ],
        on: {
          FACTS: { actions: 'observe' },
          PAUSE: { target: 'paused', actions: { type: 'pause', params: { reason: 'paused by an admin' } } },
          ABORT: { target: 'undone', actions: { type: 'rollback', params: { reason: 'aborted' } } },
        },
        after: { progressTimeout },
      },
      paused: {
        always: rejectedAfterTimeout,
        on: {
          FACTS: { actions: 'observe' },
          RESUME: { target: 'applying', actions: 'resume' },
          ABORT: { target: 'undone', actions: { type: 'rollback', params: { reason: 'aborted' } } },
        },
      },
      settled: { type: 'final', entry: 'finish' },
      undone: { type: 'final' },
    },
  },
}
