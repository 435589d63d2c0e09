import type { NodeLabels } from '../domain/node-labels.ts'
import { identityAddress, subscriptionAddress } from '../domain/addresses.ts'
import { defineStatechart, type On, type Stamped } from '../domain/statechart.ts'
import { emit, type EventOf, type Instruction, spawn, send } from '../domain/instruction.ts'
import type { NodeReport } from '../domain/report.ts'
import { createdSeqField, SINCE } from '../domain/fold-version.ts'

export type LivenessState = 'alive' | 'suspect' | 'offline' | 'left'

/** Why a live node has no working link. `lost`: it has none. `stalling`: its links open, and then stop delivering. */
export type LinkFault = 'lost' | 'stalling'

export interface NodeContext {
  readonly name: string
  /** The node's identity: its hex-encoded public key. */
  readonly key: string
  /** The record that created the node. Since fold version 13. */
  readonly createdSeq?: number
  /** The node joined with an ephemeral token. Central removes it after it stops. */
  readonly ephemeral?: true
  /** The ephemeral node is offline without a graceful leave, so it may outlive its removal. Since fold version 32. */
  readonly isSilent?: true | undefined
  /** Labels that the agent reports, overridden by token labels. */
  readonly labels: Readonly<Record<string, string>>
  /** Token labels. Group selectors match only these. Absent if no token had labels. */
  readonly bound?: NodeLabels
  readonly platform: Readonly<Record<string, string>>
  readonly version: string
  /** The agent's `--name`, if it differs from the node's name. */
  readonly refusedName?: string | undefined
  /** Only reads and alerts use it. Rollouts count the node as live. `sinceMs` is the wall-clock time of the record. */
  readonly linkFault?: { readonly kind: LinkFault; readonly sinceMs: number } | undefined
  /** The last reported subscription phase, by group. */
  readonly groups: Readonly<Record<string, string>>
  /** By group, the non-operator whose token added the node while any caller could join that group. */
  readonly openJoins?: Readonly<Record<string, string>>
  /** Highest report sequence number applied. Duplicate reports are ignored. */
  readonly reportSeq: number
  /** Wall-clock time of the last liveness change. */
  readonly sinceMs: number
}

type NodeEvent =
  | {
      readonly type: 'JOIN_GROUP'
      readonly group: string
      /** The node's status when a selector matched it. Absent if a token adds the group. */
      readonly selected?: { readonly offline: boolean; readonly draining: boolean }
    }
  | { readonly type: 'LEAVE_GROUP'; readonly group: string }
  | { readonly type: 'OPEN_JOINS'; readonly openJoins: Readonly<Record<string, string>> }
  | { readonly type: 'BIND'; readonly bound: NodeLabels }
  | {
      readonly type: 'HELLO'
      readonly labels: Readonly<Record<string, string>>
      readonly platform: Readonly<Record<string, string>>
      readonly version: string
      readonly refusedName?: string
      /** Groups that the node still belongs to. */
      readonly groups: readonly string[]
    }
  | { readonly type: 'REPORT'; readonly report: NodeReport }
  | { readonly type: 'GROUP_PHASE'; readonly group: string; readonly phase: string }
  | {
      readonly type: 'LIVENESS'
      readonly to: LivenessState
      readonly unlinkedSeq?: number
      readonly isUnseen?: true
    }
  | { readonly type: 'LINK_CHANGED'; readonly fault: LinkFault | null }
  | { readonly type: 'DRAIN' }
  | { readonly type: 'UNDRAIN' }
  | { readonly type: 'REMOVE' }

type Liveness = On<NodeEvent, 'LIVENESS'>

const drain = { target: 'draining', actions: 'drainSubscriptions' } as const
const remove = { target: 'left', actions: 'removeSubscriptions' } as const
const reconnected = {
  target: 'alive',
  actions: ['setLivenessTime', 'announceAlive', 'reportOnline'],
} as const

/** Sorted for determinism, because a map loaded from a checkpoint has a different key order. */
function groupsOf({ groups }: NodeContext): string[] {
  return Object.keys(groups).sort()
}

const BUSY = new Set(['staging', 'staged', 'activated'])

declare module '../domain/instruction.ts' {
  interface Events {
    readonly node: NodeEvent
  }
  interface Inputs {
    readonly node: Pick<NodeContext, 'name' | 'key' | 'ephemeral'>
  }
}

/** A node, with two parallel regions: its lifecycle (join, sync, operate, react) and its journaled liveness. */
export const nodeStatechart = defineStatechart<NodeContext>()({
  kind: 'node',
  name: 'node@1',
  retain: 1_000,
  initialContext: (input, at) => ({
    ...input,
    labels: {},
    platform: {},
    version: '',
    groups: {},
    reportSeq: 0,
    sinceMs: at.wallMs,
    ...createdSeqField(at),
  }),
  config: {
    type: 'parallel',
    on: {
      REPORT: { guard: 'isNewReport', actions: ['setReportSeq', 'forwardReport'] },
      GROUP_PHASE: { actions: 'setGroupPhase' },
      JOIN_GROUP: { actions: ['addGroup', 'spawnSubscription'] },
      LEAVE_GROUP: { actions: ['removeGroup', 'removeSubscription'] },
      BIND: { actions: 'setTokenLabels' },
      OPEN_JOINS: { actions: 'setOpenJoins' },
      LINK_CHANGED: { actions: ['setLinkFault', 'announceLink'] },
    },
    states: {
      lifecycle: {
        initial: 'joining',
        states: {
          joining: {
            on: {
              HELLO: { target: 'syncing', actions: ['recordAgentDetails', 'announceJoined'] },
              DRAIN: drain,
              REMOVE: remove,
            },
          },
          syncing: {
            always: { guard: 'isSynced', target: 'operating' },
            on: { HELLO: { actions: 'recordAgentDetails' }, DRAIN: drain, REMOVE: remove },
          },
          operating: {
            always: [
              { guard: 'isBusy', target: 'reacting' },
              { guard: 'isWaiting', target: 'syncing' },
            ],
            on: { HELLO: { actions: 'recordAgentDetails' }, DRAIN: drain, REMOVE: remove },
          },
          reacting: {
            always: { guard: 'isIdle', target: 'operating' },
            on: { HELLO: { actions: 'recordAgentDetails' }, DRAIN: drain, REMOVE: remove },
          },
          draining: {
            on: {
              HELLO: { actions: 'recordAgentDetails' },
              UNDRAIN: { target: 'syncing', actions: 'undrainSubscriptions' },
              REMOVE: remove,
            },
          },
          left: { type: 'final' },
        },
      },
      liveness: {
        initial: 'alive',
        on: { REMOVE: '.gone' },
        states: {
          alive: { on: { LIVENESS: [to('suspect'), toOffline('offline'), toOffline('left')] } },
          suspect: {
            on: {
              LIVENESS: [to('alive'), toOffline('offline'), toOffline('left')],
              HELLO: { target: 'alive', actions: ['setLivenessTime', 'announceAlive'] },
            },
          },
          offline: {
            on: { LIVENESS: [toOnline('alive'), toOnline('suspect'), to('left')], HELLO: reconnected },
          },
          left: {
            on: { LIVENESS: [toOnline('alive'), toOnline('suspect'), to('offline')], HELLO: reconnected },
          },
          gone: { type: 'final' },
        },
      },
    },
  },
  guards: {
    isNewReport: ({ reportSeq }, { report }: On<NodeEvent, 'REPORT'>) => report.seq > reportSeq,
    isSynced: ({ groups }) =>
      Object.values(groups).every(phase => phase === 'applied' || phase === 'rejected'),
    isBusy: ({ groups }) => Object.values(groups).some(phase => BUSY.has(phase)),
    isIdle: ({ groups }) => !Object.values(groups).some(phase => BUSY.has(phase)),
    isWaiting: ({ groups }) => Object.values(groups).includes('waiting'),
    isLiveness: (_, event: Liveness, { to: wanted }: { readonly to: string }) => event.to === wanted,
  },
  updates: {
    recordAgentDetails: (
      { groups, bound, refusedName: before },
      { labels, platform, version, refusedName, groups: known }: On<NodeEvent, 'HELLO'>,
    ) => ({
      labels: bound === undefined ? labels : { ...labels, ...bound.labels },
      platform,
      version,
      ...(refusedName !== before && { refusedName }),
      // Deleting a group does not notify its nodes. A leftover phase would keep the node busy forever.
      groups: Object.fromEntries(Object.entries(groups).filter(([group]) => known.includes(group))),
    }),
    setReportSeq: (_, { report }: On<NodeEvent, 'REPORT'>) => ({ reportSeq: report.seq }),
    setGroupPhase: ({ groups }, { group, phase }: On<NodeEvent, 'GROUP_PHASE'>) => ({
      groups: { ...groups, [group]: phase },
    }),
    addGroup: ({ groups }, { group }: On<NodeEvent, 'JOIN_GROUP'>) => ({
      groups: { ...groups, [group]: 'waiting' },
    }),
    removeGroup: ({ groups }, { group }: On<NodeEvent, 'LEAVE_GROUP'>) => ({
      groups: Object.fromEntries(Object.entries(groups).filter(([name]) => name !== group)),
    }),
    setTokenLabels: ({ labels }, { bound }: On<NodeEvent, 'BIND'>) => ({
      bound,
      labels: { ...labels, ...bound.labels },
    }),
    setOpenJoins: (_, { openJoins }: On<NodeEvent, 'OPEN_JOINS'>) => ({ openJoins }),
    setLinkFault: (_, { fault, at }: On<NodeEvent, 'LINK_CHANGED'>) => ({
      linkFault: fault === null ? undefined : { kind: fault, sinceMs: at.wallMs },
    }),
    setLivenessTime: (context, { at, to: now }: Stamped & { readonly to?: LivenessState }) => {
      const isSilent =
        now === 'offline' && at.fold >= SINCE.silenceHoldsNoMitigation ? context.ephemeral : undefined
      return { sinceMs: at.wallMs, ...(isSilent !== context.isSilent && { isSilent }) }
    },
  },
  instructions: {
    announceJoined: context => emit('node.joined', { node: context.name, groups: groupsOf(context) }),
    forwardReport: ({ name, ephemeral }, { report }: On<NodeEvent, 'REPORT'>) =>
      report.groups.map(one =>
        send(subscriptionAddress(one.group, name), {
          type: 'REPORT',
          report: one,
          ...(ephemeral && { isEphemeral: ephemeral }),
        }),
      ),
    spawnSubscription: ({ name }, { group, selected }: On<NodeEvent, 'JOIN_GROUP'>) => [
      spawn(subscriptionAddress(group, name), {
        group,
        node: name,
        ...(selected && { via: 'labels', offline: selected.offline }),
      }),
      ...(selected?.draining === true ? [send(subscriptionAddress(group, name), { type: 'DRAIN' })] : []),
    ],
    removeSubscription: ({ name }, { group }: On<NodeEvent, 'LEAVE_GROUP'>) =>
      send(subscriptionAddress(group, name), { type: 'REMOVE' }),
    announceLiveness: ({ name }, { to: now }: Liveness) =>
      emit('node.liveness', { node: name, liveness: now }),
    announceAlive: ({ name }) => emit('node.liveness', { node: name, liveness: 'alive' }),
    announceLink: ({ name }, { fault }: On<NodeEvent, 'LINK_CHANGED'>) =>
      emit('node.link', { node: name, fault }),
    reportOffline: (context, { to: now, unlinkedSeq, isUnseen }: Liveness) =>
      sendToSubscriptions(context, {
        type: 'LIVENESS',
        offline: true,
        departure: { isGraceful: now === 'left', ...(unlinkedSeq !== undefined && { unlinkedSeq }) },
        ...(isUnseen && { isUnseen }),
      }),
    reportOnline: context => sendToSubscriptions(context, { type: 'LIVENESS', offline: false }),
    drainSubscriptions: context => [
      { do: 'reply', body: null },
      emit('node.draining', { node: context.name }),
      ...sendToSubscriptions(context, { type: 'DRAIN' }),
    ],
    undrainSubscriptions: context => [
      { do: 'reply', body: null },
      emit('node.undrained', { node: context.name }),
      ...sendToSubscriptions(context, { type: 'UNDRAIN' }),
    ],
    removeSubscriptions: context => [
      { do: 'reply', body: null },
      emit('node.removed', { node: context.name }),
      ...sendToSubscriptions(context, { type: 'REMOVE' }),
      { do: 'stop', address: identityAddress(context.key) },
    ],
  },
})

function sendToSubscriptions(context: NodeContext, event: EventOf<'sub'>): Instruction[] {
  return groupsOf(context).map(group => send(subscriptionAddress(group, context.name), event))
}

function to(liveness: LivenessState) {
  return {
    guard: { type: 'isLiveness', params: { to: liveness } },
    target: liveness,
    actions: ['setLivenessTime', 'announceLiveness'],
  } as const
}

function toOffline(liveness: LivenessState) {
  return { ...to(liveness), actions: ['setLivenessTime', 'announceLiveness', 'reportOffline'] } as const
}

function toOnline(liveness: LivenessState) {
  return { ...to(liveness), actions: ['setLivenessTime', 'announceLiveness', 'reportOnline'] } as const
}
