/*
 * Terraform corrects every difference from its files, so it keeps no edit. Its write fails if it would end a
 * mitigation, because Terraform's state cannot hold a value that its plan did not have.
 *
 *     version  write             limit  a later write of Terraform
 *     1        terraform apply   10
 *     2        config set        20     10 corrects the drift
 *     3        urgent edit       0      10 and 20 fail, and 30 is a new value
 */
import { jobAddress } from '../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Layered } from '../../../../actors/domain/layering.ts'
import { shellWord } from '../../../lib/text/shell-word.ts'
import type { Caller } from '../../contract/caller.ts'
import { TERRAFORM_MESSAGE } from '../../contract/rest-terms.ts'
import { readerOf } from '../../governance/reader.ts'
import type { Reader } from '../../governance/vocabulary.ts'
import type { Entries } from '../../manifest/manifest-document.ts'
import { authorizeCommand } from '../commands/authorize.ts'
import { groupLabel, keysText, pinnedEntries } from '../committed-values.ts'
import { declarationOf } from '../input-of.ts'
import { entriesOfVersion, versionsAt } from '../job-scope.ts'
import type { Preparation, Prepared } from '../preparation.ts'
import { groupNamed } from '../state-queries.ts'
import { withOwnBlobs } from './later-mitigations.ts'
import { mitigationOfKey } from './manifests/assumed-record.ts'
import type { PathEntries } from './manifests/manifest-records.ts'
import { missingLayersOf } from './manifests/missing-layers.ts'
import { isHeldEverywhere, type MissingValue, missingValuesOf } from './manifests/missing-values.ts'
import { userRollbacks, wasStoppedByUser } from './manifests/user-rollbacks.ts'
import { declaredSet } from './versions/documents-to-changes.ts'
import { KeyHistories } from './versions/key-changes.ts'
import { agreeAt } from './versions/patches.ts'

interface Conflict {
  /** The mitigation's job, or the job that a user stopped. */
  readonly job: string
  readonly reason: string
  /** The command that ends the mitigation. */
  readonly command: string
}

/** Throws `KONOR_ENGINE_NOT_POSSIBLE` if a write of Terraform would end a mitigation. */
export function refuseTerraformOverMitigations(given: Preparation, caller: Caller, prepared: Prepared): void {
  const { input } = prepared
  if (caller.message !== TERRAFORM_MESSAGE || input.route !== 'declare') return
  // The fold denies and audits a caller without the right, who must learn nothing from this check.
  if (authorizeCommand(given, input)?.code === 'KONOR_ENGINE_DENIED') return
  const preparation = withOwnBlobs(given, prepared)
  const reader = readerOf(preparation.view, caller.principal)
  const { sets, groups, retry } = declarationOf(input)
  const written = sets.flatMap(({ path, declare }) =>
    declare ? { path, entries: pinnedEntries(preparation, { version: 0, ...declare }) } : [],
  )
  const retried = retry.flatMap(name => groupNamed(preparation.view, name) ?? [])
  // A retry delivers the head of each path that the write does not replace.
  const heads = [...new Set(retried.flatMap(group => group.sets))]
    .filter(path => sets.every(one => one.path !== path))
    .map(path => ({ path, entries: declaredSet(preparation, path).entries }))
  const [conflict] = [
    ...written.flatMap(set => endedEdits(preparation, reader, set)),
    ...written.flatMap(set => endedRollbacks(preparation, reader, set)),
    ...heads.flatMap(set => endedRollbacks(preparation, reader, set, retry)),
    ...groups.flatMap(group => endedLayers(preparation, reader, group, false)),
    ...retried.flatMap(group => endedLayers(preparation, reader, group, true)),
  ]
  if (conflict === undefined) return
  // The advice is in the message, because the API does not send `help`.
  throw new KonorError(
    'KONOR_ENGINE_NOT_POSSIBLE',
    `this apply would end a mitigation: ${conflict.reason}. Nothing was changed. To keep the mitigation, change the Terraform files to what is running. To end it, run \`${conflict.command}\`, and apply again`,
    { details: { mitigation: conflict.job } },
  )
}

/** A write of Terraform declares every key, so the files have agreed with each mitigation before the last one. */
function endedEdits(preparation: Preparation, reader: Reader, set: PathEntries): readonly Conflict[] {
  const { view } = preparation
  const { path, entries } = set
  const all = versionsAt(view, path)
  const lastJob = all.find(({ message }) => message === TERRAFORM_MESSAGE)?.job
  const versions =
    lastJob === undefined ? all : all.slice(0, all.findLastIndex(one => one.job === lastJob) + 1)
  if (versions.every(({ job }) => job === lastJob)) return []
  const [histories, agree] = [new KeyHistories(preparation, path), agreeAt(preparation, path)]
  const mitigationOf = ({ key, state, job }: MissingValue): string | undefined => {
    if (state === 'dropped') return wasStoppedByUser(view, job ?? '') ? job : undefined
    const found = mitigationOfKey(preparation, histories, path, key)
    const isAfterTerraform = found !== lastJob && versions.some(one => one.job === found)
    const isEarlier = (): boolean =>
      versions.some(one => agree(key, entries, entriesOfVersion(preparation, one)))
    return isAfterTerraform && isEarlier() && !isHeldEverywhere(preparation, path, key) ? found : undefined
  }
  const ended = missingValuesOf(preparation, set, new Set()).flatMap(value => {
    const job = mitigationOf(value)
    return job === undefined ? [] : { ...value, job }
  })
  const [first] = ended
  if (first === undefined) return []
  const { job, state } = first
  const keys = ended.filter(one => one.job === job).map(({ key }) => key)
  const label = reader.mayList(jobAddress(job)) ? `job ${job}` : 'a job that you cannot view'
  const cause = state === 'dropped' ? `a user rolled back ${label}, which` : label
  const reason = `${cause} changed ${keysText(keys)} in ${path}`
  return [{ job, reason, command: editCommand(path, entries, keys) }]
}

/** The command has no values, because they may be secrets. */
function editCommand(path: string, entries: Entries, keys: readonly string[]): string {
  const set = keys.filter(key => Object.hasOwn(entries, key)).map(key => `${shellWord(key)}=VALUE`)
  return set.length > 0
    ? `konor config set ${path} ${set.join(' ')}`
    : `konor config rm ${path} ${keys.map(key => shellWord(key)).join(' ')}`
}

/** Terraform delivers a whole version, and so also the values that a user has rolled back in one group. */
function endedRollbacks(
  preparation: Preparation,
  reader: Reader,
  { path, entries }: PathEntries,
  groups?: readonly string[],
): readonly Conflict[] {
  const [head, agree] = [declaredSet(preparation, path).entries, agreeAt(preparation, path)]
  return userRollbacks(preparation, path).flatMap(({ group, job, keys }) => {
    const repeated = keys.filter(key => agree(key, head, entries))
    if (repeated.length === 0 || groups?.includes(group) === false) return []
    const what = reader.may('viewer', path)
      ? `${keysText(repeated)} of ${path}`
      : 'values that you cannot view'
    return rollbackConflict(reader, job, what, group)
  })
}

function rollbackConflict(reader: Reader, job: string, what: string, group: string): Conflict {
  const label = groupLabel(reader, group)
  const command = `konor rollout retry ${label === `group ${group}` ? group : 'GROUP'}`
  return { job, reason: `a user rolled back ${what} in ${label}`, command }
}

/** Unchanged layers that a user has rolled back stay undelivered, except in a retry. */
function endedLayers(
  { view }: Preparation,
  reader: Reader,
  group: Layered & { readonly name: string },
  isRetry: boolean,
): readonly Conflict[] {
  const noValues = { hasNewValue: () => false, changedKeysOf: () => [] }
  return missingLayersOf(view, group, noValues).flatMap(({ case: found, job = '', edits }) => {
    if (found === 'rollback-extended' || (found === 'rollback-repeated' && isRetry))
      return rollbackConflict(reader, job, 'the layers', group.name)
    const [edit] = edits
    if (edit === undefined) return []
    const parts = edits
      .map(({ part }) => part)
      .filter(part => !part.startsWith('/') || reader.may('viewer', part))
    const named = parts.length > 0 ? ` (${keysText(parts)})` : ''
    const reason = `job ${edit.job} changed the layers of ${groupLabel(reader, group.name)}${named}`
    return { job: edit.job, reason, command: 'konor apply -f GROUP_MANIFEST --no-keep-edits' }
  })
}
