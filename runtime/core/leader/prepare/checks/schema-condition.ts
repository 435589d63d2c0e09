// The gate's schema condition. It refuses what a write of a group's new values would refuse, and no more.

import { addressNamed } from '../../../../../actors/domain/address.ts'
import { groupAddress, jobAddress } from '../../../../../actors/domain/addresses.ts'
import { isSameLayering } from '../../../../../actors/domain/layering.ts'
import { ownerOf } from '../../../governance/access.ts'
import { MERGED_BYTES_MAX, MERGES_VALIDATED_MAX, schemasOf } from '../../../governance/merged-values.ts'
import { schemaFor } from '../../../governance/schemas.ts'
import { EVERYONE, memberOf } from '../../../governance/user.ts'
import { contextAt, contextOf } from '../../../kernel/actor-record.ts'
import { canonicalBytes, canonicalForm } from '../../../manifest/canonical-entries.ts'
import type { Entries } from '../../../manifest/manifest-document.ts'
import { NO_ENTRIES, NO_ENTRIES_DIGEST } from '../../../planner/observed.ts'
import { entriesOfVersion, versionsAt } from '../../job-scope.ts'
import type { Preparation } from '../../preparation.ts'
import { groupNamed } from '../../state-queries.ts'
import { type GateCondition, type GatedJob, type GroupValues, NOT_CHECKED } from './gate-condition.ts'
import { hasSchemas, memoized, SchemaCheck } from './schema-check.ts'

export const schemaCondition: GateCondition = (preparation, job) =>
  job.delivery.job.passesSchemas === true || !hasSchemas(preparation.view, job.documents)
    ? undefined
    : new PlanCheck(preparation, job).causeOf

class PlanCheck {
  readonly #preparation: Preparation
  readonly #job: GatedJob
  /** The ConfigSets that the job declares together with the plan. */
  readonly #written: ReadonlyMap<string, Entries>
  readonly #causes = new Map<string, string | undefined>()
  #sizeBytes = 0

  constructor(preparation: Preparation, job: GatedJob) {
    this.#preparation = preparation
    this.#job = job
    const sets = job.documents.filter(one => one.kind === 'ConfigSet')
    this.#written = new Map(sets.map(({ path, entries }) => [path, entries]))
  }

  readonly causeOf = (values: GroupValues): string | undefined => {
    const { sets, entries } = values.planned
    if (sets.every(path => this.#schemaOf(path) === undefined) || this.#isCoveredByWrite(values))
      return undefined
    const key = this.#keyOf(values)
    if (!this.#causes.has(key)) {
      if (this.#causes.size >= MERGES_VALIDATED_MAX || this.#sizeBytes >= MERGED_BYTES_MAX) return NOT_CHECKED
      for (const one of entries.values()) this.#sizeBytes += canonicalBytes(one).length
      this.#causes.set(key, this.#validate(values))
    }
    return this.#causes.get(key)
  }

  /** `validateValues` checks the step from the heads to a new job's documents. */
  #isCoveredByWrite({ group, committed, planned }: GroupValues): boolean {
    if (this.#job.caller === undefined) return false
    const declared = groupNamed(this.#preparation.view, group)
    if (declared !== undefined && !(committed && isSameLayering(committed, declared))) return false
    return planned.sets.every(path => {
      const [version] = versionsAt(this.#preparation.view, path)
      const head = version?.deleted === false ? version.digest : NO_ENTRIES_DIGEST
      return (
        (digestAt(committed?.entries, path) ?? head) === head &&
        digestAt(planned.entries, path) === (digestAt(this.#written, path) ?? head)
      )
    })
  }

  /** Groups share a result if they differ only in layers whose keys no schema sees. */
  #keyOf({ group, committed, planned }: GroupValues): string {
    const governed = planned.sets.filter(path => this.#schemaOf(path) !== undefined)
    const isSeen = (key: string): boolean =>
      governed.some(
        path =>
          Object.hasOwn(planned.entries.get(path) ?? NO_ENTRIES, key) ||
          this.#schemaText(path).includes(JSON.stringify(key)),
      )
    const layers = [committed, planned].map(one => [
      one?.layering,
      [...(one?.entries ?? [])]
        .filter(([path, entries]) => governed.includes(path) || Object.keys(entries).some(isSeen))
        .map(([path, entries]) => [path, canonicalForm(entries).digest]),
    ])
    return JSON.stringify([ownerOf(this.#preparation.view, groupAddress(group)), layers])
  }

  #validate(values: GroupValues): string | undefined {
    const cause = this.#refusalOf(values)
    const { planned } = values
    if (cause === undefined || !this.#predatesSchema(planned.sets)) return cause
    // As in a write, a stricter schema does not block the values that were declared before it.
    const heads = planned.sets.map(
      path =>
        [path, entriesOfVersion(this.#preparation, versionsAt(this.#preparation.view, path)[0])] as const,
    )
    return this.#refusalOf({ ...values, committed: { ...planned, entries: new Map(heads) } })
  }

  #refusalOf({ group, committed, planned }: GroupValues): string | undefined {
    const { view } = this.#preparation
    const { caller, delivery, documents, declaredGroups } = this.#job
    // The deletion of a ConfigSet is not validated.
    const before = new Map(committed?.entries)
    for (const [path, entries] of planned.entries) if (this.#isDeleted(path)) before.set(path, entries)
    const changed = planned.sets.filter(path => {
      if (before.has(path)) return digestAt(before, path) !== digestAt(planned.entries, path)
      const change = delivery.changeOf(path)
      return declaredGroups.has(group) && change !== undefined && change.keys?.size !== 0
    })
    const everyone = memberOf(EVERYONE)
    const principal = contextAt(view, jobAddress(delivery.job.id))?.by ?? everyone
    const author = caller ?? { principal, scopes: ['admin'] }
    const values = { group, planned, committed: committed && { ...committed, entries: before } }
    return new SchemaCheck(this.#preparation, author, documents, new Set(changed), values).refusalOfPlan(
      caller?.principal ?? everyone,
    )
  }

  #isDeleted(path: string): boolean {
    if (this.#written.has(path)) return false
    return this.#job.removed.includes(path) || versionsAt(this.#preparation.view, path)[0]?.deleted === true
  }

  /** Whether a Schema or Namespace of these paths is newer than the job, or than one that it takes over. */
  #predatesSchema(paths: readonly string[]): boolean {
    const { view } = this.#preparation
    const { job, ended = [] } = this.#job.delivery
    const jobs = [job.id, ...ended, ...(contextAt(view, jobAddress(job.id))?.replaces ?? [])]
    const seq = Math.min(...jobs.map(id => contextAt(view, jobAddress(id))?.createdSeq ?? Infinity))
    return [
      ...schemasOf(paths, this.#schemaOf).flatMap(({ at }) => view.get(addressNamed('schema', at)) ?? []),
      ...view
        .list('namespace')
        .filter(one => paths.some(path => `${path}/`.startsWith(`${contextOf(one).name}/`))),
    ].some(({ changedSeq }) => changedSeq > seq)
  }

  readonly #schemaOf = memoized(path => schemaFor(this.#preparation.view, path, this.#job.documents))

  readonly #schemaText = memoized(path => JSON.stringify(this.#schemaOf(path)?.schema ?? {}))
}

function digestAt(layers: ReadonlyMap<string, Entries> | undefined, path: string): string | undefined {
  const entries = layers?.get(path)
  return entries && canonicalForm(entries).digest
}
