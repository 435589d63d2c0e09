import type { GroupPlan, NodePlan, Topology } from '../cluster/topology.ts'
import { type Event, EVENTUAL, fault, operation, type Scenario } from './scenario.ts'

const STAGING: GroupPlan = { name: 'staging', sets: ['/web', '/staging'], policy: EVENTUAL }
const AFTER = { groups: ['staging'], soak: '20s' }
const PROD: GroupPlan = { name: 'prod', sets: ['/web'], policy: EVENTUAL, after: AFTER }

function nodesOf(...groups: readonly string[]): NodePlan[] {
  return groups.map((group, index) => ({
    name: `n${index + 1}`,
    groups: [group],
    processes: [{ name: 'app', group }],
  }))
}

/** `prod` gets a change of `/web` after it has soaked in `staging`. Each group has one node. */
const PIPELINE: Topology = { groups: [STAGING, PROD], nodes: nodesOf('staging', 'prod') }

function setLimit(atS: number, by: string, path = '/web'): Event {
  return operation(atS, by, { kind: 'set-keys', path, keys: ['limit'] })
}

function getJob(atS: number, of = 'd1'): Event {
  return operation(atS, 'alice', { kind: 'get-job', of })
}

function stopStaging(atS: number, forS: number): Event {
  return operation(atS, 'bob', { kind: 'outage', how: 'stop', group: 'staging', forMs: forS * 1_000 })
}

/** Scenarios in which a change advances only as far as processes have run it. */
export const EVIDENCE_SCENARIOS: readonly Scenario[] = [
  {
    name: 'soak-stalls',
    shows: 'a soak does not advance while the upstream processes are down',
    about:
      'The only process of staging stops 5 s into a soak of 20 s. The job names the cause, and pauses after 30 s. ' +
      'When the process is back, the job resumes automatically, and prod gets the change after the rest of the soak.',
    topology: PIPELINE,
    events: [setLimit(2, 'alice'), stopStaging(7, 45), getJob(15), getJob(48), getJob(56)],
    lastsS: 60,
  },
  {
    name: 'soak-survives-restart',
    shows: 'a routine restart of the upstream processes does not restart a soak',
    about:
      'Bob restarts staging twice during a soak of 20 s. A clean stop is not a crash, and the time before it still ' +
      'counts. Prod gets the change only as much later as the process was down.',
    topology: PIPELINE,
    events: [setLimit(2, 'alice'), stopStaging(10, 1), stopStaging(15, 5)],
    lastsS: 25,
  },
  {
    name: 'soak-loses-its-value',
    shows: 'a soak does not advance while the upstream group no longer runs the value',
    about:
      'During the soak, Bob sets the same key in the layer of staging, which hides Alice’s value. ' +
      'Her soak stalls until he undoes his change.',
    topology: PIPELINE,
    events: [
      setLimit(2, 'alice'),
      setLimit(7, 'bob', '/staging'),
      getJob(15),
      operation(30, 'bob', { kind: 'undo-job', of: 'd2' }),
    ],
    lastsS: 35,
  },
  {
    name: 'crashes-stop-a-soak',
    shows: 'repeated crashes during a soak stop the change',
    about:
      'The process of staging crashes twice after the change has committed there. The policy allows one restart, ' +
      'so prod never gets the change.',
    topology: PIPELINE,
    events: [
      setLimit(2, 'alice'),
      ...[6, 11].map(atS => fault(atS, { kind: 'crash', program: 'n1/app', downMs: 500 })),
    ],
    lastsS: 25,
  },
  {
    name: 'untested-key',
    shows: 'a value that no upstream process can run is reported, and can wait for a user',
    about:
      'The layer of staging hides the key that Alice sets, so her write warns. Prod has `untested: pause`. ' +
      'It waits beyond the soak time, until Alice skips the wait.',
    topology: { ...PIPELINE, groups: [STAGING, { ...PROD, after: { ...AFTER, untested: 'pause' } }] },
    events: [
      setLimit(1, 'bob', '/staging'),
      setLimit(4, 'alice'),
      getJob(28, 'd2'),
      operation(30, 'alice', { kind: 'skip-wait', group: 'prod' }),
    ],
    lastsS: 32,
  },
  {
    name: 'group-created-during-soak',
    shows: 'a new group starts without the change that still soaks',
    about:
      'Bob creates prod-eu while Alice’s change soaks in staging. The new group starts with the values of prod. ' +
      'Alice’s job delivers her change to both groups after the soak.',
    topology: { ...PIPELINE, groups: [STAGING, PROD, { ...PROD, name: 'prod-eu', isDeclaredLater: true }] },
    events: [
      setLimit(2, 'alice'),
      operation(6, 'bob', { kind: 'declare-group', group: 'prod-eu' }),
      operation(8, 'bob', { kind: 'join-node', node: 'n3', groups: ['prod-eu'] }),
    ],
    lastsS: 25,
  },
  {
    name: 'absent-nodes-return',
    shows: 'nodes that return get a change that no node ran in waves',
    about:
      'All nodes are cut off for longer than `absentAfter`, so Alice’s change commits without them. When they return, ' +
      'the group first restores what they ran. A new job then rolls the change out, one node first.',
    topology: {
      groups: [
        {
          name: 'web',
          sets: ['/web'],
          absentAfter: '10s',
          policy: { uses: 'gradual', with: { waves: [1, '100%'], bake: '10s', progressTimeout: '60s' } },
        },
      ],
      nodes: nodesOf('web', 'web', 'web'),
    },
    events: [
      fault(1, { kind: 'partition', machines: ['n1', 'n2', 'n3'], stops: 'both', forMs: 60_000 }),
      setLimit(55, 'alice'),
    ],
    lastsS: 90,
  },
]
