import type { policyGuards } from './guards.ts'
import type { policyIntents } from './intents.ts'

/** What a name of the vocabulary means to an author, and the parameters that it needs. */
export interface Meaning {
  readonly means: string
  readonly params?: Readonly<Record<string, string>>
}

/** For the page on policies, for editors, and for the check of a machine. */
export const GUARD_MEANINGS: Readonly<Record<keyof typeof policyGuards, Meaning>> = {
  'every-node-staged': { means: 'every node of the group, offline ones too, holds it, and none rejected it' },
  'any-rejected': { means: 'at least one node rejected it' },
  'any-unacknowledged': { means: 'a connected process has the candidate and has not acknowledged it' },
  'every-live-node-applied': { means: 'every node that is not offline has applied it' },
  'every-live-node-answered': { means: 'every node that is not offline has applied or rejected it' },
  'quorum-applied': { means: 'the quorum of options `quorum` and `floor` has applied it' },
  'quorum-out-of-reach': { means: 'so many rejected it that this quorum cannot be reached any more' },
  'no-nodes': { means: 'the group has no nodes' },
  'offered-applied': {
    means: 'all that were offered it have applied it, but for those that failed; or the group has no nodes',
  },
  'offered-baked': {
    means:
      'as `offered-applied`, and every process on the candidate has been up for the whole of option `bake`. With this guard, a node fails when a process crashes more than `maxRestarts` times',
  },
  'too-many-failed': {
    means: 'more nodes than option `failureBudget` allows have rejected the candidate or failed their bake',
  },
  'last-wave': {
    means: 'there were as many offers as an option lists',
    params: { of: 'name of the option' },
  },
  'first-wave': { means: 'there was one offer, and no second' },
  'heard-news': {
    means:
      'a node has staged, applied or rejected it since the last `listen`; going and coming back is no news',
  },
  'verdict-is': {
    means: 'the last `check` came to this verdict',
    params: { is: '`passed`, `failed`, `inconclusive` or `unknown`' },
  },
  'calendar-open': { means: 'a rollout may begin now, says the calendar that was asked for' },
  'calendar-closed': { means: 'it may not' },
  'paused-for': { means: 'the last `pause` had this reason', params: { reason: 'the reason' } },
  'option-is': { means: 'an option has this value', params: { name: 'name of the option', is: 'the value' } },
  'option-given': {
    means: 'an option is there, and is no empty list',
    params: { name: 'name of the option' },
  },
  and: { means: 'all of these guards hold', params: { guards: 'a list of guards' } },
  or: { means: 'at least one of these guards holds', params: { guards: 'a list of guards' } },
  not: { means: 'this guard does not hold', params: { guard: 'a guard' } },
}

export const ACTION_MEANINGS: Readonly<
  Record<keyof typeof policyIntents | 'forget' | 'listen' | 'observe', Meaning>
> = {
  offer: {
    means: 'some nodes may have the candidate, beside those that may already',
    params: {
      to: 'a number of nodes, a share, `{ where: LABELS }`, `{ perLabel: LABEL, count: N }`, `{ option: NAME }` or `{ nextOf: NAME }`, the next item of a list',
    },
  },
  stage: { means: 'every node may fetch the candidate, and ask the processes that want to be asked' },
  activate: { means: 'who staged it may run it' },
  check: { means: 'asks for a verdict by option `checks`' },
  'check-wave': { means: 'the same, by what was measured during the last `bake` alone' },
  listen: { means: 'notes how far the nodes have come, for `heard-news`' },
  forget: { means: 'drops the last verdict, answer of the calendar and `listen`, as for a new wave' },
  'ask-calendar': { means: 'asks whether a rollout may begin, by options `windows`, `freezes` and `every`' },
  commit: { means: 'the candidate is what the group has from now on' },
  rollback: {
    means: 'it is taken back from every node that may have it',
    params: { reason: 'what people read' },
  },
  pause: { means: 'no further node begins with it', params: { reason: 'what people read' } },
  resume: { means: 'further nodes may begin again' },
  proceed: { means: 'the policy of option `then` decides the rest; in the entry of a final state only' },
  finish: { means: 'after a commit: nothing is left to decide' },
  notify: { means: 'tells people; decides nothing', params: { message: 'what people read' } },
  observe: { means: 'notes what the policy was told; an own machine does so by itself' },
}
