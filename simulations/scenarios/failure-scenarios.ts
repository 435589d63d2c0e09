import { change, operation, EVENTUAL, fault, type Scenario, STRONG, webCluster } from './scenario.ts'

/** Scenarios in which machines, networks and disks fail. */
export const FAILURE_SCENARIOS: readonly Scenario[] = [
  {
    name: 'central-crashes-mid-rollout',
    shows: 'a restarted central finishes the rollout that its crash interrupted',
    about:
      'Central crashes while nodes are staging a change. Its decisions are in the journal. It restarts with a new ' +
      'epoch, gets the progress from the agents and resumes the rollout. No step runs twice.',
    topology: webCluster(3, STRONG),
    events: [
      fault(1, { kind: 'slow-disk', machine: 'n3', syncMs: 900, forMs: 20_000 }),
      change(2, 'alice', 1),
      fault(2.5, { kind: 'crash', program: 'central', downMs: 4_000 }),
    ],
    lastsS: 24,
  },
  {
    name: 'answer-is-lost',
    shows: 'an admin retries a request after a lost response, and the change is applied once',
    about:
      'Central crashes after the change is durable but before it responds. The admin retries with the same ' +
      'idempotency key, and central returns the existing job.',
    topology: webCluster(3, EVENTUAL),
    events: [
      fault(1, { kind: 'crash-at', program: 'central', point: 'engine.before-reply', downMs: 3_000 }),
      change(2, 'alice', 1),
    ],
    lastsS: 14,
  },
  {
    name: 'central-is-away',
    shows: 'processes can read their configuration while central is down, and it is marked as stale',
    about:
      'Central loses power, and an agent restarts during the outage. The agent serves the last applied revision ' +
      'from its disk, and its process starts with that revision. No manual step is needed when central returns.',
    topology: webCluster(3, EVENTUAL),
    events: [
      change(2, 'alice', 1),
      fault(5, { kind: 'power', machine: 'central', downMs: 10_000 }),
      fault(7, { kind: 'crash', program: 'n2/agent', downMs: 1_000 }),
      fault(9, { kind: 'crash', program: 'n2/app', downMs: 500 }),
    ],
    lastsS: 20,
  },
  {
    name: 'node-dies-while-staging',
    shows: '`strong` waits for an offline node and rolls back after its stage timeout',
    about:
      'n3 loses power before it stages the change and does not return in time. No node has activated the change, so ' +
      'the rollback affects no process. When n3 returns, it gets the committed revision.',
    topology: webCluster(3, STRONG),
    events: [
      fault(1, { kind: 'slow-disk', machine: 'n3', syncMs: 900, forMs: 4_000 }),
      change(2, 'alice', 1),
      fault(2.5, { kind: 'power', machine: 'n3', downMs: 30_000 }),
    ],
    lastsS: 36,
  },
  {
    name: 'offline-node-returns',
    shows: '`eventual` commits without an offline node, and the node catches up later',
    about:
      'n3 loses power. Gossip suspects it and then declares it dead, and central marks it offline. The two live ' +
      'nodes are enough to commit the change. When n3 returns, it gets the committed revision.',
    topology: webCluster(3, EVENTUAL),
    events: [fault(1, { kind: 'power', machine: 'n3', downMs: 20_000 }), change(14, 'alice', 1)],
    lastsS: 28,
  },
  {
    name: 'partition-heals',
    shows: 'a majority commits during a partition, and the other nodes catch up when it heals',
    about:
      'Two of five nodes are partitioned from the rest. The three nodes that central can reach commit a change. The other two ' +
      'serve their previous revision and catch up when the partition heals.',
    topology: webCluster(5, EVENTUAL),
    events: [
      fault(2, { kind: 'partition', machines: ['n4', 'n5'], stops: 'both', forMs: 20_000 }),
      change(14, 'alice', 1),
    ],
    lastsS: 30,
  },
  {
    name: 'paused-agent-wakes',
    shows: 'a suspended agent is declared dead and refutes that when it resumes',
    about:
      'The agent of n2 is suspended for longer than the gossip timeout, as in a paused VM. Central marks it offline, ' +
      'and it misses a change. When it resumes, it refutes its death with a higher incarnation and catches up. Its process keeps running throughout.',
    topology: webCluster(4, EVENTUAL),
    events: [fault(2, { kind: 'pause', program: 'n2/agent', forMs: 20_000 }), change(14, 'alice', 1)],
    lastsS: 30,
  },
  {
    name: 'full-disk',
    shows:
      'a node with a full disk reports it, serves its current revision and catches up when space is free',
    about:
      'The disk of n1 is full when a change arrives. The agent cannot store the change and retries. Meanwhile its process reads the ' +
      'old value. The `eventual` policy commits without n1.',
    topology: webCluster(3, EVENTUAL),
    events: [
      change(2, 'alice', 1),
      fault(5, { kind: 'failing-disk', machine: 'n1', code: 'ENOSPC', forMs: 8_000 }),
      change(6, 'alice', 2),
    ],
    lastsS: 18,
  },
  {
    name: 'journal-is-full',
    shows: 'a full journal rejects new changes and loses no accepted change',
    about:
      "The journal's disk is full, so central rejects the change. The admin retries until space is free.",
    topology: webCluster(3, EVENTUAL),
    events: [fault(2, { kind: 'journal-full', forMs: 6_000 }), change(3, 'alice', 1)],
    lastsS: 14,
  },
  {
    name: 'rotten-generation',
    shows: 'a checksum detects a corrupt stored bundle, and the agent never serves it',
    about:
      'Revision 2 is large, so it gets its own file. A bit flips in that file on n2. After a reboot, the agent ' +
      'reads the file and finds a checksum mismatch. It falls back until it has fetched the bundle again.',
    topology: webCluster(3, EVENTUAL),
    events: [
      operation(1, 'alice', { kind: 'change', path: '/web', value: 1, behave: 'accept', sizeBytes: 10_000 }),
      fault(2, { kind: 'bit-rot', machine: 'n2', file: 'generation' }),
      fault(3, { kind: 'power', machine: 'n2', downMs: 1_000 }),
      change(7, 'alice', 2),
    ],
    lastsS: 11,
  },
  {
    name: 'restore-from-backup',
    shows:
      'restoring a backup starts a new timeline: later changes are lost, and a rollout returns the nodes to the restored state',
    about:
      'The backup predates the second change and the joining of n4. Central takes over from the backup with a new timeline. ' +
      'The nodes run a revision that central does not know. Central adopts it under a higher revision number, and the policy rolls out ' +
      'the content of the backup. Central no longer knows n4, so n4 serves its current revision and needs a new token. The admin then applies the lost ' +
      'change again.',
    topology: webCluster(3, EVENTUAL),
    events: [
      change(2, 'alice', 1),
      operation(6, 'carol', { kind: 'join-node', node: 'n4', groups: ['web'] }),
      change(8, 'bob', 2),
      fault(12, { kind: 'older-backup', agoMs: 7_000, forMs: 3_000, isSame: false }),
      change(20, 'bob', 2),
    ],
    lastsS: 26,
  },
  {
    name: 'restore-with-slow-clock',
    shows: 'gossip accepts a central that was restored with its clock behind an earlier restore',
    about:
      'The second restore begins a timeline below the one that the nodes know. Central moves above it when an agent connects, and so does its gossip record.',
    topology: webCluster(2, EVENTUAL),
    events: [
      fault(4, { kind: 'older-backup', agoMs: 1_000, forMs: 1_000, isSame: false }),
      fault(12, { kind: 'wall-jump', machine: 'central', ms: -3_600_000 }),
      fault(14, { kind: 'older-backup', agoMs: 0, forMs: 1_000, isSame: true }),
      change(22, 'alice', 1),
    ],
    lastsS: 26,
  },
  {
    name: 'rotate-gossip-key',
    shows: 'a gossip key rotation reaches all members, including one that was offline',
    about:
      'All members install the new key, switch to it and then remove the old key. n3 loses power during the ' +
      'rotation. It gets the new key through its link to central, and all members see it as alive again.',
    topology: webCluster(4, EVENTUAL),
    events: [
      fault(2, { kind: 'power', machine: 'n3', downMs: 20_000 }),
      fault(12, { kind: 'rotate-key', forMs: 0 }),
      operation(14, 'alice', { kind: 'change', path: '/web', value: 1, behave: 'accept', sizeBytes: 0 }),
    ],
    lastsS: 40,
  },
  {
    name: 'leader-reaches-only-the-log',
    shows: 'a leader that reaches only the log hands over',
    about:
      'The cluster has three centrals. The followers cannot reach the leader, and report that through the log. The ' +
      'leader hands over to one of them, and the change rolls out during the partition.',
    topology: { ...webCluster(1, EVENTUAL), centrals: 3, log: 'stream' },
    events: [fault(1, { kind: 'leader-alone', forMs: 90_000 }), change(2, 'alice', 1)],
    lastsS: 100,
  },
]
