import type { GroupPlan, Topology } from '../cluster/topology.ts'
import { type Event, operation, type Scenario } from './scenario.ts'

const GRADUAL: GroupPlan['policy'] = {
  uses: 'gradual',
  with: { waves: [1, '100%'], bake: '4s', progressTimeout: '60s' },
}

/** Two groups share `/web`. `prod` gets a change after it has soaked in `staging`. */
const PIPELINE: Topology = {
  groups: [
    { name: 'staging', sets: ['/web'], policy: GRADUAL },
    { name: 'prod', sets: ['/web'], policy: GRADUAL, after: { groups: ['staging'], soak: '20s' } },
  ],
  nodes: ['staging', 'staging', 'prod', 'prod'].map((group, index) => ({
    name: `n${index + 1}`,
    groups: [group],
    processes: [{ name: 'app', group }],
  })),
}

function setKeys(atS: number, by: string, ...keys: readonly string[]): Event {
  return operation(atS, by, { kind: 'set-keys', path: '/web', keys })
}

/** Scenarios in which an admin stops or overtakes a change. */
export const CORRECTION_SCENARIOS: readonly Scenario[] = [
  {
    name: 'replaced-value-stops',
    shows: 'a corrected value starts no further wave or group',
    about:
      'Alice sets two keys, and Bob corrects one of them during the first wave. Her value never reaches a second node. ' +
      'His job also delivers her other key, and both jobs end together. While it soaks, Carol’s change starts in staging.',
    topology: PIPELINE,
    events: [
      setKeys(2, 'alice', 'limit', 'timeout'),
      setKeys(4, 'bob', 'limit'),
      setKeys(26, 'carol', 'color'),
    ],
    lastsS: 30,
  },
  {
    name: 'busy-key-arrives',
    shows: 'a key that is written faster than it rolls out still reaches every node',
    about:
      'Alice writes one key seven times. After three replacements, her fourth value soaks and reaches prod. ' +
      'Her later writes queue, and only the newest of them rolls out.',
    topology: PIPELINE,
    events: [2, 4, 6, 8, 10, 20, 30].map(atS => setKeys(atS, 'alice', 'limit')),
    lastsS: 35,
  },
  {
    name: 'undo-is-immediate',
    shows: 'an undo passes order, soak, waves and a freeze',
    about:
      'Alice’s change has reached both groups, and Bob’s change of another key is soaking. During a freeze, Carol ' +
      'undoes Alice’s job. Both groups drop the value at once. Bob’s value stays in staging and reaches prod after its soak.',
    topology: PIPELINE,
    events: [
      setKeys(2, 'alice', 'limit'),
      setKeys(42, 'bob', 'color'),
      operation(52, 'carol', { kind: 'freeze', forMs: 6_000 }),
      operation(54, 'carol', { kind: 'undo-job', of: 'd1' }),
    ],
    lastsS: 60,
  },
  {
    name: 'urgent-change-overtakes',
    shows: 'an urgent change passes a soaking change and does not carry it along',
    about:
      'Alice’s change is soaking when Bob sets another key urgently. His value reaches all nodes of both groups at once. ' +
      'Her value reaches prod only after its soak, in waves.',
    topology: PIPELINE,
    events: [
      setKeys(2, 'alice', 'color'),
      operation(14, 'bob', { kind: 'set-keys', path: '/web', keys: ['limit'], urgent: true }),
    ],
    lastsS: 20,
  },
]
