import type { ClusterContext } from '../../../actors/cluster/chart.ts'
import { CLUSTER } from '../../../actors/vocabulary/addresses.ts'
import type { Numbered } from '../../../actors/vocabulary/counts.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { compareOrder } from '../../../actors/vocabulary/command-order.ts'
import {
  type Claim,
  type HistoryMark,
  holdsMark,
  type WhyLooking,
} from '../../../actors/vocabulary/history.ts'
import type { ManifestDocument } from '../manifest/manifest-document.ts'
import { groupNamed, groupsLayering } from './lookups.ts'
import type { PositionedState } from './leader.ts'
import { contextOf } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { AgentHello } from '../../network/links/protocol.ts'

/** Each reason for looking, as the beginning of a sentence. */
const WHY: Readonly<Record<WhyLooking, string>> = {
  restored: 'its data was restored from a backup',
  copied: 'its journal is a copy',
  outrun: 'most nodes follow another central with a newer history',
}

export function claimsOf(view: StateView): readonly Claim[] {
  return clusterOf(view)?.claims ?? []
}

/** Why this central takes no node and no write, for people; undefined when it takes them. */
export function whyLooking(view: StateView): string | undefined {
  const why = clusterOf(view)?.looking
  return why && `central is in read-only recovery mode: ${WHY[why]}`
}

/** Where this history stands, as a field of what agents are told. */
export function historyField({ view, position }: PositionedState): { readonly history?: HistoryMark } {
  const claim = claimsOf(view).at(-1)
  return claim === undefined ? {} : { history: { timeline: position.timeline, claim, seq: position.seq } }
}

/** Whether this journal holds all that an agent has heard. Of an older agent only its epoch is known. */
export function holdsAllOf(
  { view, position }: Omit<PositionedState, 'registry'>,
  hello: AgentHello,
): boolean {
  if (compareOrder(hello, position) > 0) return false
  if (hello.borrowed?.some(one => lacksRevision(view, one.group, one)) === true) return false
  return !hello.history || holdsMark(claimsOf(view), position.seq, hello.history)
}

/**
 * Whether a revision that was committed somewhere is none that this journal has decided. Of forgotten ones it is not
 * known.
 */
export function lacksRevision(view: StateView, group: string, { revision, digest }: Numbered): boolean {
  const revisions = groupNamed(view, group)?.revisions ?? []
  if (revision < (revisions.at(-1)?.revision ?? Infinity)) return false
  return !revisions.some(
    one => one.revision === revision && one.digest === digest && one.outcome !== 'pending',
  )
}

/**
 * The groups of these sets that run an adopted bundle. An edit of single keys is refused while one of them stays on it:
 * nobody knows which sets that bundle was made of, so the edit would take all other keys back to the restored data.
 */
export function adoptedGroups(
  view: StateView,
  documents: readonly ManifestDocument[],
  isEdit: boolean,
): string[] {
  const groups = documents
    .flatMap(document => (document.kind === 'ConfigSet' ? groupsLayering(view, document.path) : []))
    .filter(({ committed }) => committed?.adopted !== undefined)
  const staying = isEdit ? groups.find(({ holder }) => holder === null) : undefined
  if (staying === undefined) return groups.map(({ name }) => name)
  const { name } = staying
  throw new KonorError(
    'KONOR_ENGINE_NOT_POSSIBLE',
    `group ${name} still runs the configuration from before the takeover: changing single keys would revert its other keys to the restored data`,
    {
      details: { group: name },
      help: `\`konor diff\` shows what differs. Apply whole manifests with \`konor apply -f\`, or roll the restored data out with \`konor rollout retry ${name}\`.`,
    },
  )
}

function clusterOf(view: StateView): ClusterContext | undefined {
  const record = view.get(CLUSTER)
  return record && contextOf(record)
}
