// Names the edits that manifests keep or overwrite, with their jobs and authors.

import type { VersionEntry } from '../../../../actors/configset/statechart.ts'
import { groupAddress, jobAddress } from '../../../../actors/domain/addresses.ts'
import { valueInMap } from '../../../../actors/domain/canonical/canonical-map.ts'
import { decodeCanonical } from '../../../../actors/domain/canonical/decode-cbor.ts'
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { approvalsIn, namespacesOf } from '../../../core/governance/namespaces.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { groupLabel, keysText } from '../../../core/leader/committed-values.ts'
import { versionsAt } from '../../../core/leader/job-scope.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import type { Merge, Merges } from '../../../core/leader/prepare/manifests/merge-edits.ts'
import { visibleText } from '../../../lib/text/printable-text.ts'
import { keptEditText } from './kept-edit-text.ts'

const WARNINGS_MAX = 50
const TITLE_LENGTH_MAX = 80

type Reading = Pick<Leader, 'view' | 'getBlob'>

/** Lost edits come first, so that the limit hides the least important warnings. */
const OUTCOMES = [
  ['reverted', 'the manifest reverts'],
  ['overwritten', 'the changed manifest overwrites'],
  ['kept', 'keeping'],
] as const

export async function editWarnings(
  leader: Reading,
  principal: string,
  merges: Merges | undefined,
): Promise<readonly string[]> {
  if (merges === undefined || merges.size === 0) return []
  const warnings: string[] = []
  for await (const warning of allWarnings(leader, principal, merges)) {
    if (warnings.length === WARNINGS_MAX)
      return [...warnings, 'there are more edits than these warnings name']
    warnings.push(warning)
  }
  return warnings
}

async function* allWarnings(leader: Reading, principal: string, merges: Merges): AsyncGenerator<string> {
  const reader = readerOf(leader.view, principal)
  const visible = [...merges.values()].filter(({ path }) => reader.may('viewer', path))
  for (const { path, displaced } of visible.filter(one => one.displaced.length > 0))
    yield `${path}: the manifest replaces the edit of ${keysText(displaced)}, which still runs. To keep it, copy it into the manifest`
  for (const { path, setBack } of visible)
    for (const { writer, keys } of setBack)
      yield `${path}: the manifest sets back the urgent change of ${keysText(keys)} (${originOf(leader.view, writer)})`
  for (const [outcome, verb] of OUTCOMES)
    for (const merge of visible.filter(one => one[outcome].length > 0)) {
      const writers = await writersOf(leader, merge, merge[outcome])
      for (const writer of new Set(merge[outcome].map(key => writers.get(key)))) {
        const keys = merge[outcome].filter(key => writers.get(key) === writer)
        const advice =
          outcome === 'kept'
            ? keptEditText(merge, keys, approvalsIn(namespacesOf(leader.view, merge.path)) > 0)
            : ''
        yield `${merge.path}: ${verb} the edit of ${keysText(keys)} (${originOf(leader.view, writer)})${advice}`
      }
    }
  for (const { path, skipped } of visible)
    for (const job of new Set(skipped.map(one => one.job))) {
      const keys = skipped.flatMap(one => (one.job === job ? one.key : []))
      const retry = job === undefined ? 'konor rollout retry GROUP' : `konor job retry ${job}`
      yield `${path}: skipping the rejected change of ${keysText(keys)}. Revert or correct it, or run ${retry}`
    }
  for (const { path, resumed } of visible.filter(one => one.resumed.length > 0))
    yield `${path}: this change also delivers the stopped values of ${keysText(resumed)}`
  for (const { path, rollbacks } of visible)
    for (const { group, keys } of rollbacks) {
      const kept = `a user's rollback of ${keysText(keys)} in ${groupLabel(reader, group)}`
      const retry = `konor rollout retry ${reader.mayList(groupAddress(group)) ? group : 'GROUP'}`
      yield `${path}: keeping ${kept}. To deliver the declared values, run ${retry}`
    }
}

/** The history of a path shows these jobs and authors to each of its viewers. */
function originOf(view: StateView, writer: VersionEntry | undefined): string {
  if (writer === undefined) return 'the audit log has its job and author'
  const { undoes, immediate } = contextAt(view, jobAddress(writer.job)) ?? {}
  const origin = `job ${writer.job} by ${writer.by}`
  if (undoes !== undefined) return `${origin}, which undid job ${undoes}`
  const title = Array.from(writer.message?.split('\n', 1)[0] ?? '').slice(0, TITLE_LENGTH_MAX)
  return immediate === 'urgent' ? `${origin}, urgent: ${visibleText(title.join(''))}` : origin
}

/** Returns the version that last set or removed each key, if it is retained. It reads no values. */
async function writersOf(
  leader: Reading,
  { path, base }: Merge,
  keys: readonly string[],
): Promise<ReadonlyMap<string, VersionEntry | undefined>> {
  const versions = versionsAt(leader.view, path).filter(({ version }) => version <= base)
  const writers = new Map<string, VersionEntry | undefined>()
  for (const [index, one] of versions.entries()) {
    if (writers.size === keys.length) break
    if (one.deleted) continue
    const changedAt = await leader.getBlob(one.versions).catch((thrown: unknown) => {
      // The write may already be durable, so it must not fail here.
      if (isKonorError(thrown)) return undefined
      throw thrown
    })
    if (changedAt === undefined) break
    for (const key of keys) {
      const found = writers.has(key) ? undefined : valueInMap(changedAt, key)
      if (found === undefined) continue
      // A key that the head lacks was removed by the version after the last one that has it.
      const written = index === 0 ? Number(decodeCanonical(found)) : one.version + 1
      writers.set(
        key,
        versions.find(({ version }) => version === written),
      )
    }
  }
  return writers
}
