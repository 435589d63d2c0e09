import type { Address } from '../../../../actors/domain/address.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import type { ActorAtView, ActorView } from '../../../core/contract/actor-views.ts'
import type { Control } from '../../../core/contract/control.ts'
import type { ActorFilter } from '../../../core/contract/reads.ts'
import type { EventView, Page, PageRequest } from '../../../core/contract/views.ts'
import type { PositionedState } from '../../../core/leader/leader.ts'
import type { Journal } from '../../../journal/journal.ts'
import { type ActorRecord, contextOf, isDone, isKind, liveAt } from '../../../core/kernel/actor-record.ts'
import type { Position, StateView } from '../../../core/kernel/kernel-state.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import { actorDetailView, actorState, actorView, redactedData } from '../../../core/replay/actor-view.ts'
import { notFound } from './lookup.ts'
import { pageOf } from './page-of.ts'
import type { PastStates } from './past-states.ts'
import { indexText, outputIdText } from './record-index.ts'
import { type FoundOutput, scanOutputs } from './scan-outputs.ts'
import type { TimeReference } from './rollout-view.ts'
import { groupAddress } from '../../../../actors/domain/addresses.ts'
import { groupView } from './group-view.ts'
import { jobView } from './job-view.ts'
import { waitReason } from './wait-view.ts'

/** Reads an actor's state, now or at any record, and its events from the journal. */
export function createActorReads(
  leader: PositionedState,
  journal: Pick<Journal, 'read'>,
  past: PastStates,
  timeAt: (position: Position) => Promise<TimeReference>,
): Pick<Control, 'actor' | 'actorEvents'> {
  return {
    async actor(address, atSeq, signal) {
      const { state, position } =
        atSeq === undefined || atSeq === leader.position.seq
          ? { state: leader.view, position: leader.position }
          : await past.at(atSeq, signal)
      const record = state.get(address as Address)
      const why = atSeq === undefined ? undefined : `it did not exist at sequence number ${atSeq}`
      if (record === undefined) throw notFound('actor', address, why)
      const waitsFor = actorWait({ registry: leader.registry, view: state, position }, record)
      return {
        ...actorAt(record, position, await timeAt(position)),
        ...(waitsFor !== undefined && { waitsFor }),
      }
    },
    async actorEvents(address, page) {
      // Every output contains its actor's address, so records without these bytes need no decoding.
      const mark = Buffer.from(address)
      const { items, next } = await scanOutputs({ leader, journal }, page, {
        record: ({ outputs: { buffer, byteOffset, length } }) =>
          Buffer.from(buffer, byteOffset, length).includes(mark),
        output: output => output.address === address,
      })
      return { items: items.map(eventView), next }
    },
  }
}

/** Returns one page of actors, sorted by address. */
export function listActors(
  { registry, view }: PositionedState,
  page: PageRequest,
  filter: ActorFilter,
): Page<ActorView> {
  const kinds = new Set([
    ...registry.statecharts.map(({ kind }) => kind),
    ...registry.kinds.map(({ singular }) => singular),
  ])
  return pageOf(
    { items: matching(view, [...kinds], filter), keyOf: ({ address }) => address, view: actorView },
    page,
  )
}

/** Sorts by address. This groups actors by kind, because an address starts with its kind. */
function matching(
  view: StateView,
  kinds: readonly string[],
  { kind, state, keep = () => true }: ActorFilter,
): readonly ActorRecord[] {
  const all = kinds
    .filter(one => kind === undefined || kind === one)
    .flatMap(one => view.list(one))
    .filter(({ address }) => keep(address))
  const wanted = state === undefined ? all : all.filter(record => actorState(record) === state)
  return wanted.toSorted((a, b) => (a.address < b.address ? -1 : 1))
}

function actorAt(record: ActorRecord, position: Position, { timeMs, wallMs }: TimeReference): ActorAtView {
  // A statechart's config is plain data, but its interface has no index signature.
  const chart = record.machine.chart.config as unknown as CborValue
  const detail = actorDetailView(record)
  const timers = detail.timers.map(one => ({ ...one, dueAt: isoTime(wallMs + one.dueMs - timeMs) }))
  return { ...detail, timers, index: indexText(position), chart }
}

function eventView({ id, wallMs, output: { type, address, data } }: FoundOutput): EventView {
  const shown = redactedData(address, data) as EventView['data']
  return { id: outputIdText(id), type, at: isoTime(wallMs), address, data: shown }
}

/** Describes what an actor waits for, with the same text as the views of its job or group. */
function actorWait(at: PositionedState, record: ActorRecord): string | undefined {
  const { view } = at
  if (isDone(record)) return undefined
  if (isKind(record, 'job')) {
    const { reason, groups } = jobView(at, record)
    const rolling = groups.find(({ outcome, revision }) => outcome === 'pending' && revision !== null)
    return (
      reason ??
      (rolling && `${rolling.group}: ${groupWait(view, rolling.group) ?? 'its rollout is in progress'}`)
    )
  }
  if (isKind(record, 'wait')) return waitReason(view, contextOf(record).job, contextOf(record).group)
  if (isKind(record, 'group')) return groupWait(view, contextOf(record).name)
  if (isKind(record, 'rollout')) return groupWait(view, contextOf(record).group, contextOf(record).revision)
  if (isKind(record, 'policy-run'))
    return groupWait(view, contextOf(record).group, contextOf(record).revision)
  return undefined
}

function groupWait(view: StateView, name: string, revision?: number): string | undefined {
  const record = liveAt(view, groupAddress(name))
  if (record === undefined) return undefined
  // The time reference affects only the view's timestamps, which are not used here.
  const { rollout, waiting, reason } = groupView(view, record, { timeMs: 0, wallMs: 0 })
  if (revision !== undefined && rollout?.revision !== revision) return undefined
  return rollout?.waitsFor ?? waiting?.reason ?? reason
}
