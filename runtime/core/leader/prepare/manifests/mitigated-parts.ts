/*
 * A job delivers whole values. A manifest that changes one line of a text therefore also repeats its other lines, and
 * would end a mitigation of those. Central refuses it, and does not merge the two texts:
 *
 * - The merged text could pair half of an undone commit with a new line, and no file would show that.
 * - It would deliver a paused edit, and cannot differ between groups as the values after a rollback do.
 * - No version would equal the record, so a rejection of the merged text would count as a kept edit.
 */
import { jobAddress } from '../../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import { isSealed } from '../../../../lib/sealing/sealed-value.ts'
import { shellWord } from '../../../../lib/text/shell-word.ts'
import { editedParts } from '../../../diff/edited-parts.ts'
import { approvalsIn, namespacesOf } from '../../../governance/namespaces.ts'
import { readerOf } from '../../../governance/reader.ts'
import { userOf } from '../../../governance/user.ts'
import { contextAt } from '../../../kernel/actor-record.ts'
import type { Entries } from '../../../manifest/manifest-document.ts'
import { keysText, valueIn } from '../../committed-values.ts'
import { mitigationOfJob } from '../../mitigation.ts'
import type { Preparation } from '../../preparation.ts'
import { groupsLayering } from '../../state-queries.ts'
import { declaredSet } from '../versions/documents-to-changes.ts'
import { type KeyChange, KeyHistories } from '../versions/key-changes.ts'
import { agreeAt, finalJob } from '../versions/patches.ts'
import { entriesIn } from '../versions/ran-before.ts'
import { mitigationOfKey } from './assumed-record.ts'
import { isHeldEverywhere } from './missing-values.ts'
import { isRedelivered, type MergedValue, redeliverCommand } from './resume-values.ts'
import { userRollbacks, wasStoppedByUser } from './user-rollbacks.ts'

interface ComparedManifest {
  readonly entries: Entries
  readonly last: Entries
  readonly values: readonly MergedValue[]
}

interface Mitigation {
  /** Such as `the rollback of job 01H…`. */
  readonly name: string
  /** Has the value that the mitigation left. */
  readonly entries: Entries
  /** As with keys, a correction of one part of a rolled-back value delivers its other parts. */
  readonly isRollback: boolean
}

/** Throws if a manifest has a new text, map or list that reverts a part which a mitigation changed. */
export function refuseRevertedParts(
  preparation: Preparation,
  principal: string,
  manifest: ComparedManifest,
  redeliver: string | undefined,
): void {
  for (const value of manifest.values) {
    if (value.manifest !== 'changes' || (value.state !== 'edited' && isRedelivered(value, redeliver)))
      continue
    const given = valueIn(manifest.entries, value.key)
    if (typeof given !== 'string' && typeof given !== 'object') continue
    for (const mitigation of mitigationsOf(preparation, value, manifest.last)) {
      const reason = whyReverted(preparation, principal, value, manifest, mitigation)
      if (reason !== undefined) throw refusal(preparation, value, reason, typeof given === 'string')
    }
  }
}

/** Whether a manifest's new value contains the whole edit of a key. A sealed value has no parts here. */
export function containsEdit(
  { last, entries }: Omit<ComparedManifest, 'values'>,
  head: Entries,
  key: string,
): boolean {
  const parts = editedParts(valueIn(last, key), valueIn(head, key), valueIn(entries, key))
  return parts.length > 0 && parts.every(({ result }) => result === 'copied')
}

function mitigationsOf(preparation: Preparation, value: MergedValue, last: Entries): readonly Mitigation[] {
  const { view } = preparation
  const { path, key, state, job = '' } = value
  const head = declaredSet(preparation, path).entries
  const rollback = (id: string, entries: Entries): Mitigation => ({
    name: `the rollback of job ${id}`,
    entries,
    isRollback: true,
  })
  if (state === 'dropped') return wasStoppedByUser(view, job) ? [rollback(job, head)] : []
  if (state === 'held') {
    const rollbacks = userRollbacks(preparation, path).filter(({ keys }) => keys.includes(key))
    return [...new Map(rollbacks.map(one => [one.running, rollback(one.job, one.running)])).values()]
  }
  const name = mitigationName(preparation, value, last)
  if (name === undefined) return []
  const running = isHeldEverywhere(preparation, path, key)
    ? groupsLayering(view, path).map(({ committed }) => entriesIn(preparation, committed, path) ?? last)
    : [head]
  return [...new Set(running)].map(entries => ({ name, entries, isRollback: false }))
}

/** Returns undefined if only ordinary edits changed the key. An edit whose job was evicted may be a mitigation. */
function mitigationName(
  preparation: Preparation,
  { path, key, job }: MergedValue,
  last: Entries,
): string | undefined {
  const { view } = preparation
  const histories = new KeyHistories(preparation, path)
  const later = histories.trace(key, last).later.filter(({ kind }) => kind !== 'drop')
  const isOrdinary = ({ kind, version }: KeyChange): boolean =>
    kind === 'edit' && !mitigationOfJob(contextAt(view, jobAddress(version.job))).isImmediate
  const id =
    mitigationOfKey(preparation, histories, path, key) ?? later.find(one => !isOrdinary(one))?.version.job
  if (id !== undefined) {
    const { isUndo, isImmediate } = mitigationOfJob(contextAt(view, jobAddress(id)))
    return `the ${isUndo ? 'undo' : isImmediate ? 'urgent change' : 'edit'} in job ${id}`
  }
  if (later.length === 0) return 'an edit'
  // An edit that follows a rollback starts from the restored value.
  const stopped = finalJob(view, job)?.id
  return stopped !== undefined && wasStoppedByUser(view, stopped)
    ? `the rollback of job ${stopped}`
    : undefined
}

/** The reason has no content. The result of a comparison would confirm guesses about each line of a secret. */
function whyReverted(
  { view, seals }: Preparation,
  principal: string,
  { path, key }: MergedValue,
  { entries, last }: ComparedManifest,
  { name, entries: left, isRollback }: Mitigation,
): string | undefined {
  const stored = [last, left, entries].map(one => valueIn(one, key))
  const [base, edited, changed] = stored.map(one =>
    isSealed(one) && seals.secretOf(path, one) ? seals.open(path, key, one) : one,
  )
  const isSecret = stored.some(isSealed)
  if (isSecret) {
    const reader = readerOf(view, principal)
    if (userOf(view, principal).isReader || !reader.may('editor', path)) return undefined
    if (!reader.may('publisher', path))
      return editedParts(base, edited, base).length === 0 || agreeAt({ seals }, path)(key, left, entries)
        ? undefined
        : `it may revert ${name}, and only a publisher may compare the parts of a sealed value`
  }
  const parts = editedParts(base, edited, changed)
  const reverted = parts.filter(({ result }) => result === 'reverted')
  if (reverted.length === 0 || (isRollback && reverted.length < parts.length)) return undefined
  const places = isSecret ? '' : ` at ${keysText([...new Set(reverted.map(({ place }) => place))])}`
  return `it would revert ${name}${places}`
}

function refusal(
  { view }: Preparation,
  { path, key, state, job }: MergedValue,
  reason: string,
  isText: boolean,
): KonorError {
  // A shell refuses the second placeholder. `konor config set` would store a plain word as text.
  const entry = isText ? shellWord(`${key}=@FILE`) : `${shellWord(key)}=<JSON in single quotes>`
  const edit =
    approvalsIn(namespacesOf(view, path)) > 0
      ? `konor request create ${path} ${entry} --submit`
      : `konor config set ${path} ${entry}`
  const [fix, end] =
    state === 'edited' || job === undefined
      ? [
          `Copy that change into the files. \`konor config get ${path} ${shellWord(key)}\` prints the edited value. If the files already have the change, merge exactly that value first`,
          edit,
        ]
      : ['Remove the whole stopped change from the files', redeliverCommand(view, job)]
  return new KonorError(
    'KONOR_ENGINE_NOT_POSSIBLE',
    `cannot apply the new value of ${key} in ${path}: ${reason}`,
    {
      details: { path, key },
      help: `Nothing was changed. ${fix}. To end the mitigation instead, run \`${end}\`.`,
    },
  )
}
