import type { policyGuards } from './guards.ts'
import type { policyIntents } from './intents.ts'

/** The description and required parameters of a vocabulary name. */
export interface Description {
  readonly means: string
  readonly params?: Readonly<Record<string, string>>
}

/** Used by the policy docs, editor schemas and `checkMachine`. */
export const GUARD_DESCRIPTIONS: Readonly<
  Record<Exclude<keyof typeof policyGuards, 'heard-news'>, Description>
> = {
  'every-node-staged': {
    means: 'every node, including offline nodes, has staged the candidate, and none rejected it',
  },
  'any-rejected': { means: 'at least one node rejected the candidate' },
  'any-unacknowledged': { means: 'a connected process has the candidate and has not acknowledged it' },
  'every-live-node-applied': { means: 'every live node has applied the candidate' },
  'every-live-node-answered': { means: 'every live node has applied or rejected the candidate' },
  'quorum-applied': { means: 'enough nodes for the options `quorum` and `floor` have applied the candidate' },
  'quorum-out-of-reach': { means: 'so many nodes rejected the candidate that the quorum is unreachable' },
  'no-nodes': { means: 'the group has no nodes' },
  'offered-applied': {
    means:
      'every node that was offered the candidate has applied it or failed, or the group has no nodes. Before a bake, nodes that owe a response may use `failureBudget`',
  },
  'offered-baked': {
    means:
      'as `offered-applied`, and each process has been up for the whole of option `bake` on two thirds of the wave. The others are healthy, or fit `failureBudget`. With this guard, a node fails when a process crashes more than `maxRestarts` times',
  },
  'too-many-failed': {
    means:
      'more nodes than option `failureBudget` allows have rejected the candidate or failed their bake, or one process has done so on over half of its nodes',
  },
  'last-wave': {
    means: 'a list option has no further wave, or `skipEmptyWaves` skips the rest',
    params: { of: 'the name of the option' },
  },
  'nodes-remain': {
    means:
      'an online node was not yet offered the candidate. After an `each` or `step`, only the nodes of its further waves count',
  },
  'rest-wave': {
    means: 'the last offer had `{ nextOf: OPTION, rest: true }`, and selected the nodes that the list omits',
  },
  'first-wave': { means: 'the policy has made exactly one offer' },
  'empty-wave': { means: 'the option `skipEmptyWaves` is set, and the last offer added no node' },
  'made-progress': {
    means:
      'a node has staged, applied or rejected the candidate since the last `mark-progress`. A reconnect does not count',
  },
  'requests-unclear': { means: 'the last `check-requests` found failures that more time will not explain' },
  'requests-suspect': { means: 'the requests may have got worse since the last `check-requests`' },
  'verdict-is': {
    means: 'the last `check` returned this verdict',
    params: { is: '`passed`, `failed`, `inconclusive` or `unknown`' },
  },
  'calendar-open': { means: 'the last `ask-calendar` found that a rollout may start' },
  'calendar-closed': { means: 'the last `ask-calendar` found that a rollout may not start' },
  'paused-for': { means: 'the last `pause` had this reason', params: { reason: 'the reason' } },
  'option-is': {
    means: 'an option has this value',
    params: { name: 'the name of the option', is: 'the value' },
  },
  'option-given': {
    means: 'an option is set, and is not an empty list',
    params: { name: 'the name of the option' },
  },
  and: { means: 'all of these guards pass', params: { guards: 'a list of guards' } },
  or: { means: 'at least one of these guards passes', params: { guards: 'a list of guards' } },
  not: { means: 'this guard does not pass', params: { guard: 'a guard' } },
}

export const ACTION_DESCRIPTIONS: Readonly<
  Record<keyof typeof policyIntents | 'forget' | 'mark-progress' | 'observe', Description>
> = {
  offer: {
    means: 'adds nodes to those that may receive the candidate',
    params: {
      to: 'a number of nodes, a percentage, `{ where: LABELS }`, `{ perLabel: LABEL, count: N }`, `{ option: NAME }`, or `{ nextOf: NAME }` for the next item of a list',
    },
  },
  stage: { means: 'lets every node download the candidate and run the prepare handlers of its processes' },
  activate: { means: 'lets nodes that staged the candidate activate it' },
  check: { means: 'runs the health checks in the option `checks`' },
  'check-wave': { means: 'runs the health checks on the measurements of the last `bake` only' },
  'check-requests': { means: 'judges the failed requests of the wave. It needs the option `watchRequests`' },
  'mark-progress': { means: 'records the current progress of the nodes for `made-progress`' },
  forget: {
    means: 'clears the last verdict, calendar result and `mark-progress`, for example before a new wave',
  },
  'ask-calendar': {
    means: 'checks the options `windows`, `freezes` and `every` to see whether a rollout may start',
  },
  commit: { means: "makes the candidate the group's committed revision" },
  rollback: {
    means: 'rolls back every node that may have the candidate',
    params: { reason: 'the text that users see' },
  },
  pause: {
    means: 'stops further nodes from starting on the candidate',
    params: { reason: 'the text that users see' },
  },
  resume: { means: 'ends a `pause`' },
  proceed: {
    means: 'continues with the policy in the option `then`. Allowed only in the entry of a final state',
  },
  finish: { means: 'ends the policy after a commit' },
  notify: {
    means: 'emits a `policy.notified` event, with no effect on the rollout',
    params: { message: 'the text that users see' },
  },
  observe: { means: 'records the facts of the current event. Custom policies do this automatically' },
}
