// Decides which content of the originals the workloads may have. An edit is released with the revision that carries it.

import { digestOf } from '../../actors/domain/canonical/digest.ts'
import type { Source } from './copies.ts'

/** The admission policy changes this annotation of an original whenever its data changes. */
const EDITION = 'konorkestra/edition'
/** A record has two such lists, and Kubernetes allows 256 KiB of annotations. */
const DIGESTS_LENGTH_MAX = 30_000

export type Digests = readonly (readonly [key: string, digest: string])[]

/** The content of both originals at one time. */
export interface Release {
  readonly edition: string
  /** Of the ConfigMap's values. Empty if they exceed the limit, so that nothing waits for an edit. */
  readonly digests: Digests
  /** Identifies the group's values that were last committed with it. */
  readonly committed?: string | undefined
  /** `id` identifies the data. */
  readonly secret?: { readonly edition: string; readonly id: string } | undefined
}

export interface ReleaseRecord extends Release {
  /** The keys of a rejected edit that came without another change. */
  readonly rejected?: readonly string[] | undefined
  /** Until the commit: what a rollback restores, and the workloads whose templates came with the edit. */
  readonly uncommitted?: { readonly before: Release; readonly deploys: readonly string[] } | undefined
}

export interface Observation {
  readonly present: Release
  /** The values that the workloads are about to get. */
  readonly values: Digests
  readonly isCommitted: boolean
  readonly isMitigation?: boolean | undefined
  /** What the follower knows about the present data. `replaced`: another change was committed in its place. */
  readonly result: 'pending' | 'committed' | 'failed' | 'replaced'
  /** The workloads whose templates have changed since the edit. */
  readonly deploys: readonly string[]
  /** Whether the objects have been unchanged for so long that no write of the same upgrade can follow. */
  readonly isQuiet: boolean
}

export interface Decision {
  readonly record: ReleaseRecord
  /** The original has an edit that is not released. */
  readonly isPending: boolean
  /** The workloads whose templates were released with values that have now been rolled back. */
  readonly rolledBack: readonly string[]
}

export function digestsOf(data: Readonly<Record<string, string>>): Digests {
  return Object.entries(data).map(([key, text]) => [key, digestOf(text).slice(0, 10)])
}

export function releaseOf(original: Source, secret: Source | undefined): Release {
  const digests = digestsOf({ ...original.data, ...original.binaryData })
  return {
    edition: editionOf(original),
    digests: JSON.stringify(digests).length > DIGESTS_LENGTH_MAX ? [] : digests,
    // Only readers of the Secret know its UID, so other users cannot test a guessed password against the ID.
    secret: secret && {
      edition: editionOf(secret),
      id: digestOf([secret.metadata.uid ?? '', secret.data ?? {}]).slice(0, 10),
    },
  }
}

/** It differs after the original was created again. It does not reveal the UID of a Secret. */
function editionOf({ metadata }: Source): string {
  return `${Object(metadata).creationTimestamp}/${metadata.annotations?.[EDITION] ?? ''}`
}

export function changedKeys(from: Digests, to: Digests): readonly string[] {
  const [before, after] = [new Map(from), new Map(to)]
  return [...new Set([...before.keys(), ...after.keys()])].filter(key => before.get(key) !== after.get(key))
}

/** Another layer may hide a key of the edit, so one arrived key suffices while none has its earlier value. */
function carries(values: Digests, from: Pick<Release, 'digests'>, to: Pick<Release, 'digests'>): boolean {
  const [own, before, after] = [new Map(values), new Map(from.digests), new Map(to.digests)]
  const keys = changedKeys(from.digests, to.digests)
  return (
    keys.some(key => own.get(key) === after.get(key)) && keys.every(key => own.get(key) !== before.get(key))
  )
}

/** Whether the values bring the `submitted` edit, although a later upgrade has replaced its template and Secret. */
export function isOutdated(
  values: Digests,
  submitted: Digests,
  released: Release,
  present: Release,
): boolean {
  return [released, present].every(other => carries(values, other, { digests: submitted }))
}

/** Only a candidate has a canary, so no other revision may release a rejected template. */
function skipsRejection({ result, isCommitted, isMitigation }: Observation): boolean {
  return (result === 'failed' || result === 'replaced') && (isCommitted || isMitigation === true)
}

/** A rollback restores the ConfigMap before the templates, which must not start with the earlier data. */
function isReturning(released: Release, { present, isQuiet }: Observation): boolean {
  return released.edition !== present.edition && !isQuiet
}

export function decide(stored: ReleaseRecord | undefined, seen: Observation): Decision {
  const { present, values, isCommitted, result, deploys } = seen
  const { uncommitted, rejected, ...last }: ReleaseRecord = stored ?? present
  const edited = changedKeys(last.digests, present.digests)
  const valuesId = digestOf(Object.fromEntries(values)).slice(0, 10)
  const decision = (record: ReleaseRecord, isPending = false): Decision => ({
    record: { ...record, committed: isCommitted ? valuesId : last.committed },
    isPending,
    rolledBack: [],
  })
  // Such an edit leaves nothing that could be mixed, so later deploys need not wait for it.
  const isAlone = deploys.length === 0 && last.secret?.id === present.secret?.id
  // The canary of a replacing change has run the earlier template.
  const isSettled = isCommitted && (result === 'committed' || (result === 'replaced' && isAlone))
  const mayRelease = isAlone || !skipsRejection(seen)

  if (edited.length > 0 && ((mayRelease && carries(values, last, present)) || isSettled)) {
    if (isCommitted) return decision(present)
    const all = [...new Set([...(uncommitted?.deploys ?? []), ...deploys])]
    return decision({ ...present, uncommitted: { before: uncommitted?.before ?? last, deploys: all } })
  }
  // The earlier values can differ from the earlier original, after a kill switch or a rejected edit.
  const isBackAt = (before: Release): boolean =>
    carries(values, last, before) || (valuesId === before.committed && !carries(values, before, last))
  if (uncommitted !== undefined && isBackAt(uncommitted.before))
    return { record: uncommitted.before, isPending: true, rolledBack: uncommitted.deploys }
  const open = isCommitted ? undefined : uncommitted
  if (edited.length === 0 && isReturning(last, seen))
    return decision({ ...last, rejected, uncommitted: open }, true)
  if (edited.length === 0) {
    const missing = changedKeys(values, present.digests)
    return decision({
      ...present,
      secret: seen.isQuiet ? present.secret : (last.secret ?? present.secret),
      rejected: rejected?.some(key => missing.includes(key)) === true ? rejected : undefined,
      uncommitted: open,
    })
  }
  if (result === 'failed' && isAlone) return decision({ ...present, rejected: edited })
  return decision({ ...last, uncommitted: open }, true)
}
