import { change, operation, EVENTUAL, fault, type Scenario, STRONG, webCluster } from './scenario.ts'

/** Scenarios with concurrent admins and node management. */
export const ADMIN_SCENARIOS: readonly Scenario[] = [
  {
    name: 'two-admins-race',
    shows: 'of two concurrent conditional writes, one succeeds and the other gets a conflict',
    about:
      'Two admins read the same version of a key and write to it on condition that it is unchanged. Central rejects the second write ' +
      'and reports the conflict. Then both change one path without a condition, and central accepts both changes in order.',
    topology: webCluster(2, EVENTUAL),
    events: [
      operation(2, 'admin', { kind: 'race', key: 'limit', admins: 2, gapMs: 0 }),
      change(5, 'alice', 1),
      change(5, 'bob', 2),
    ],
    lastsS: 12,
  },
  {
    name: 'paused-by-an-admin',
    shows: 'a paused rollout resumes where it stopped',
    about:
      'The disk of n3 is slow, which leaves time to pause the rollout. While it is paused, no further node ' +
      'starts staging and nothing is committed.',
    topology: webCluster(3, STRONG),
    events: [
      fault(1, { kind: 'slow-disk', machine: 'n3', syncMs: 900, forMs: 20_000 }),
      change(2, 'alice', 1),
      operation(3, 'bob', { kind: 'control', group: 'web', action: 'pause' }),
      operation(14, 'bob', { kind: 'control', group: 'web', action: 'resume' }),
    ],
    lastsS: 24,
  },
  {
    name: 'late-joiner',
    shows: 'a new node gets the committed revision, even during a rollout',
    about:
      'n4 joins while a change is being staged. Under `strong`, n4 must also stage the change before the commit.',
    topology: webCluster(3, STRONG),
    events: [
      fault(1, { kind: 'slow-disk', machine: 'n3', syncMs: 900, forMs: 12_000 }),
      change(2, 'alice', 1),
      operation(3, 'carol', { kind: 'join-node', node: 'n4', groups: ['web'] }),
    ],
    lastsS: 18,
  },
  {
    name: 'removed-node-returns',
    shows: 'a removed node no longer blocks rollouts and cannot rejoin',
    about:
      'n3 loses power and blocks a change under `strong`. An admin removes n3, and the change commits on the remaining ' +
      'nodes. A new gossip key locks out the lost machine. When n3 returns, central rejects it as removed.',
    topology: webCluster(3, STRONG),
    events: [
      fault(1, { kind: 'power', machine: 'n3', downMs: 30_000 }),
      change(10, 'alice', 1),
      operation(16, 'carol', { kind: 'remove-node', node: 'n3' }),
    ],
    lastsS: 40,
  },
  {
    name: 'name-is-taken',
    shows: 'a machine cannot join under the name of another node, even with a valid token',
    about:
      'A second machine tries to join as n2 with its own key. Central rejects it. The original n2 is unaffected and ' +
      'still receives changes.',
    topology: webCluster(2, EVENTUAL),
    events: [operation(2, 'carol', { kind: 'join-again', node: 'n2', group: 'web' }), change(5, 'alice', 1)],
    lastsS: 12,
  },
]
