import { change, operation, EVENTUAL, fault, type Scenario, STRONG, webCluster } from './scenario.ts'

const WAVES = { uses: 'gradual', with: { waves: [1, '100%'], bake: '10s', progressTimeout: '20s' } } as const

/** Scenarios of rollouts and rollbacks. */
export const ROLLOUT_SCENARIOS: readonly Scenario[] = [
  {
    name: 'happy-rollout',
    shows: 'a change reaches every process and commits after the processes acknowledge it',
    about:
      'A group of three nodes uses the `eventual` policy. Central accepts a change once it is durable. Each agent stores ' +
      'the change, passes it to its process and reports the acknowledgement. A majority is enough to commit.',
    topology: webCluster(3, EVENTUAL),
    events: [change(2, 'alice', 1)],
    lastsS: 10,
  },
  {
    name: 'two-phases',
    shows: 'under `strong`, no node activates a change before every node has staged it',
    about:
      'The disk of n3 is slow, so n3 stages the change last. The other nodes ' +
      'wait. Central commits when all three have staged the change, and only then do processes see it.',
    topology: webCluster(3, STRONG),
    events: [
      fault(1, { kind: 'slow-disk', machine: 'n3', syncMs: 900, forMs: 12_000 }),
      change(2, 'alice', 1),
    ],
    lastsS: 16,
  },
  {
    name: 'bad-value-rolls-back',
    shows: 'a value that processes reject is rolled back by a new revision with the old content',
    about:
      'The first change is good. Processes reject the second. As soon as a majority is no longer ' +
      'possible, the policy rolls back, and the group commits a new revision with the last good content.',
    topology: webCluster(3, EVENTUAL),
    events: [change(2, 'alice', 1), change(6, 'bob', 2, 'reject')],
    lastsS: 14,
  },
  {
    name: 'refused-beforehand',
    shows: 'under `strong`, a process can reject a change before any node activates it',
    about:
      'Processes with a prepare listener validate each value during staging. One rejection is enough to roll ' +
      'back the change while every process still runs the previous revision.',
    topology: webCluster(3, STRONG),
    events: [change(2, 'alice', 1), change(6, 'bob', 2, 'refuse-to-prepare')],
    lastsS: 14,
  },
  {
    name: 'process-never-answers',
    shows: 'a process that does not acknowledge in time counts as a rejection',
    about:
      'Every process receives the second value and hangs. Processes must acknowledge within `applyTimeout`, 10 s here. After that, each ' +
      'node reports a rejection, and the group rolls back. The hung processes do not acknowledge the rollback ' +
      'either. The job does not wait for them, and an operator must restart the processes.',
    topology: webCluster(3, EVENTUAL),
    events: [change(2, 'alice', 1), change(6, 'bob', 2, 'hang')],
    lastsS: 50,
  },
  {
    name: 'crash-loop',
    shows: 'each agent falls back when a value crashes its process at startup',
    about:
      'Every process that reads the second value crashes. Its supervisor restarts it, and it crashes again. After the third crash, the ' +
      'agent falls back to the previous revision without waiting for central, and reports the reason.',
    topology: webCluster(3, EVENTUAL),
    events: [change(2, 'alice', 1), change(6, 'bob', 2, 'crash-loop')],
    lastsS: 20,
  },
  {
    name: 'crashes-after-applied',
    shows:
      'agents also fall back when a value crashes processes after the commit, and the group becomes degraded',
    about:
      'Each process acknowledges the second value and crashes shortly after, on every restart. By then the group has ' +
      'committed the value, and its job has succeeded. After the third crash within 30 seconds, each agent ' +
      'falls back and reports the reason. The group is degraded, because no node runs the committed revision, until an admin rolls it back.',
    topology: webCluster(3, STRONG),
    events: [
      change(2, 'alice', 1),
      change(6, 'bob', 2, 'crash-later'),
      operation(16, 'bob', { kind: 'rollback', group: 'web', back: 0 }),
    ],
    lastsS: 20,
  },
  {
    name: 'slow-crash-loop',
    shows: 'a value that crashes its process slowly stops at the first node',
    about:
      'The process accepts the value and crashes later. Its supervisor restarts it after 15 seconds. The bake starts ' +
      'again each time. The second crash exceeds `maxRestarts`, so the node fails and the rollout rolls back.',
    topology: webCluster(3, WAVES),
    events: [change(2, 'alice', 1, 'crash-slowly')],
    lastsS: 40,
  },
  {
    name: 'failed-liveness-probe',
    shows: 'a wave that never stays up for a whole bake pauses',
    about:
      'The supervisor repeatedly stops the process cleanly. A clean stop is not a crash, so nothing rolls back. No bake ' +
      'completes, so the rollout pauses at its timeout with one node affected.',
    topology: webCluster(3, WAVES),
    events: [change(2, 'alice', 1, 'fail-probe')],
    lastsS: 50,
  },
  {
    name: 'agent-restarts-during-bake',
    shows: 'a restarted agent still holds the wave for a process that has stopped',
    about:
      'The bake time has passed, and the process is down when its agent restarts. The second wave does not start.',
    topology: webCluster(3, WAVES),
    events: [
      change(2, 'alice', 1, 'fail-probe'),
      fault(13, { kind: 'crash', program: 'n1/agent', downMs: 500 }),
    ],
    lastsS: 20,
  },
  {
    name: 'failed-bake-holds-wave',
    shows: 'a failed bake holds the wave while the agent stores its rejection',
    about:
      'The bake time has passed when the process crashes once too often and restarts. The second wave does not start.',
    topology: webCluster(3, { ...WAVES, with: { ...WAVES.with, bake: '3s' } }),
    events: [change(2, 'alice', 1, 'crash-later')],
    lastsS: 12,
  },
  {
    name: 'undo',
    shows: 'a rollback creates a new revision with the content of an older one',
    about: 'An admin makes two good changes and then rolls back to the first.',
    topology: webCluster(3, EVENTUAL),
    events: [
      change(2, 'alice', 1),
      change(5, 'alice', 2),
      operation(8, 'bob', { kind: 'rollback', group: 'web', back: 0 }),
    ],
    lastsS: 14,
  },
  {
    name: 'frozen',
    shows: 'a change waits during a freeze and rolls out automatically after the thaw',
    about:
      'An admin freezes the cluster. Central accepts a change during the freeze and rolls it out when the freeze ends.',
    topology: webCluster(3, EVENTUAL),
    events: [operation(2, 'carol', { kind: 'freeze', forMs: 6_000 }), change(4, 'alice', 1)],
    lastsS: 14,
  },
]
