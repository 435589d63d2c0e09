import type { DocumentContext } from '../../../actors/document/statechart.ts'
import { documentKind } from '../../../actors/domain/address.ts'
import type { SourceControl, SourceSpec, SourceStatus, SourceView } from '../../core/contract/source-views.ts'
import type { PositionedState } from '../../core/leader/leader.ts'
import { SYNC_KIND, syncStateOf } from '../../core/governance/sync-state.ts'
import { contextOf } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { isoTime } from '../../lib/text/iso-time.ts'
import { notFound } from '../../server/central/reads/lookup.ts'
import { pageOf } from '../../server/central/reads/page-of.ts'
import { declaredDocument } from '../../core/leader/state-queries.ts'

/** This central's last poll of a source. It is not journaled, because most polls find no change. */
export interface LastPoll {
  readonly atMs: number
  readonly failure?: string
}

export function declaredSources(view: StateView): readonly DocumentContext[] {
  const all = view.list(documentKind('source')).map(record => contextOf(record))
  return all.filter(({ head }) => !head.deleted)
}

/** A central that polls no sources omits `seenOf`, and reports only journaled state. */
export function sourceReads(
  positioned: PositionedState,
  seenOf: (name: string) => LastPoll | undefined = () => undefined,
): Pick<SourceControl, 'source' | 'sources'> {
  const view = ({ name, labels, spec, head }: DocumentContext): SourceView => ({
    kind: 'Source',
    name,
    ...(spec as unknown as SourceSpec),
    labels,
    version: head.version,
    updatedAt: isoTime(head.atMs),
    by: head.by,
    status: {
      ...statusOf(positioned.view, name, seenOf(name)),
      ...(spec['target'] === true && { state: 'target' as const }),
    },
  })
  return {
    sources: page =>
      pageOf({ items: declaredSources(positioned.view), keyOf: ({ name }) => name, view }, page),
    source(name) {
      const found = declaredDocument(positioned.view, 'source', name)
      if (found === undefined) throw notFound('source', name)
      return view(found)
    },
  }
}

function statusOf(view: StateView, name: string, seen: LastPoll | undefined): SourceStatus {
  const { commit, documents, problems } = syncStateOf(view, name)
  const changedMs = declaredDocument(view, SYNC_KIND, name)?.head.atMs
  const owned = Object.entries(documents).sort(([a], [b]) => (a < b ? -1 : 1))
  const held = `most of the source was removed at once. To confirm, run konor source sync ${name} --prune`
  const kept = owned.flatMap(([address, { gone, reason = 'deletion is pending' }]) =>
    gone === undefined ? [] : [{ address, reason: gone === 'held' ? held : reason }],
  )
  const read = problems.length + kept.length > 0 ? 'partial' : 'synced'
  return {
    state: seen === undefined ? 'unknown' : seen.failure === undefined ? read : 'unreadable',
    ...(commit !== undefined && { commit }),
    ...(changedMs !== undefined && { changedAt: isoTime(changedMs) }),
    ...(seen !== undefined && { polledAt: isoTime(seen.atMs) }),
    ...(seen?.failure !== undefined && { failure: seen.failure }),
    documents: owned.map(([address, { file, commit: at }]) => ({ address, file, ...(at && { commit: at }) })),
    problems,
    kept,
  }
}
