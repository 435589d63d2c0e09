// The annotations through which kube-sync directs the chart's admission policy. README.md lists them.

import type { KubeObject } from '../engines/kubernetes/objects.ts'
import type { Binding, Copy } from './copies.ts'
import { holderAt, idOf, outdatedIn, referencesTo, uses } from './references.ts'
import { changedKeys, digestsOf } from './release-record.ts'
import type { HoldRecord, Upgrade } from './upgrade-hold.ts'

const CURRENT = 'konorkestra/current.'
const COMMITTED = 'konorkestra/committed.'
const DIRECT = 'konorkestra/direct.'
const RECORD = 'konorkestra/record'
/** A parameter has at most eight lists of keys, and Kubernetes allows 256 KiB of annotations. */
const KEYS_LENGTH_MAX = 30_000
/** A workload that does not fit moves to the current copy at its next deploy. */
const KEPT_LENGTH_MAX = 5_000

export type Settings = Readonly<Record<string, string>>

/** Describes one copy. `isStored` is false if the original takes its place. */
export function settingsOf(
  copy: Copy,
  isStored: boolean,
  workloads: readonly KubeObject[],
  others: readonly Copy[] = [],
): Settings {
  const { kind, content, passed, withheld = [] } = copy
  if (!isStored) return { [kind]: copy.original, ...keptSetting(copy, workloads) }
  const except = workloads
    .filter(one => copy.equalsOriginal && referencesTo(copy, one).some(({ name }) => name === copy.original))
    // A workload that restarts anyway leaves the original Secret, which the next upgrade may change.
    .filter(one => !copy.isFollowed || outdatedIn(one, others).length === 0)
    .map(idOf)
  const common = {
    [kind]: copy.name,
    ...(except.length > 0 && { [`${kind}.except`]: except.join() }),
    ...keptSetting(copy, workloads),
  }
  if (copy.isFollowed) return common
  const copied = new Set(Object.keys({ ...content.data, ...content.binaryData }))
  const keys = [...copied, ...withheld].sort().join()
  return {
    ...common,
    ...(keys.length <= KEYS_LENGTH_MAX && {
      [`${kind}.keys`]: keys,
      ...(passed && {
        [`${kind}.passed`]: passed.keys.toSorted().join(),
        [`${kind}.version`]: passed.version ?? '',
      }),
    }),
    ...(withheld.length === 0 && { [`${kind}.complete`]: 'true' }),
  }
}

export function recordIn(annotations: Settings): HoldRecord | undefined {
  try {
    return JSON.parse(annotations[RECORD] ?? '') as HoldRecord
  } catch {
    return undefined
  }
}

/** Replaces the record, and the settings for pods that read their release's values from the originals. */
export function withUpgrade(
  annotations: Settings,
  upgrade: Upgrade | undefined,
  copies: readonly Copy[],
): Settings {
  if (upgrade === undefined) return annotations
  const direct = copies.flatMap(copy => Object.entries(directSettings(copy, upgrade)))
  return Object.fromEntries([
    ...Object.entries(annotations).filter(([key]) => !key.startsWith(DIRECT)),
    ...direct.map(([key, text]) => [DIRECT + key, text]),
    [RECORD, JSON.stringify(upgrade.record)],
  ])
}

/** A key that the group has replaced or removed keeps the group's value, so such a pod gets a kill switch too. */
function directSettings(copy: Copy, { record }: Upgrade): Settings {
  const { kind, content, withheld = [] } = copy
  const data = { ...content.data, ...content.binaryData }
  const replaced = kind === 'ConfigMap' ? changedKeys(record.digests, digestsOf(data)) : withheld
  const keys = [...new Set([...Object.keys(data), ...replaced])].sort()
  if (keys.join().length > KEYS_LENGTH_MAX) return { [kind]: copy.original }
  const passed = copy.passed?.keys.toSorted() ?? keys.filter(key => !replaced.includes(key))
  return { [kind]: copy.name, [`${kind}.keys`]: keys.join(), [`${kind}.passed`]: passed.join() }
}

/** Lists the keys too, so that a deploy that reads another key gets the current copy. */
function keptSetting(copy: Copy, workloads: readonly KubeObject[]): Settings {
  let room = KEPT_LENGTH_MAX
  const entries = workloads.flatMap(workload => {
    const name = copy.kept?.get(idOf(workload))
    if (name === undefined) return []
    const keys = referencesTo(copy, workload).flatMap(({ path }) => {
      const { key, items }: { key?: string; items?: { key: string }[] } = holderAt(workload, path)
      return key ?? items?.map(item => item.key) ?? '*'
    })
    const entry = `${idOf(workload)}=${name}=${[...new Set(keys)].join(';')}`
    return (room -= entry.length + 1) < 0 ? [] : entry
  })
  return entries.length === 0 ? {} : { [`${copy.kind}.kept`]: entries.join() }
}

/** Returns the next annotations. Jobs stay on their settings until a revision that has been current is committed. */
export function annotationsOf(
  before: Settings,
  current: Settings,
  committedRevision: number | undefined,
): Settings {
  const entries = Object.entries(before)
  const stored = (prefix: string): Settings =>
    Object.fromEntries(
      entries.flatMap(([key, text]) => (key.startsWith(prefix) ? [[key.slice(prefix.length), text]] : [])),
    )
  // A queued change can replace a revision before a pass has seen its commit.
  const committed =
    [current, stored(CURRENT)].find(({ revision }) => revision === String(committedRevision)) ??
    stored(COMMITTED)
  return Object.fromEntries([
    ...entries.filter(([key]) => !key.startsWith(CURRENT) && !key.startsWith(COMMITTED)),
    ...Object.entries(current).map(([key, text]) => [CURRENT + key, text]),
    ...Object.entries(committed).map(([key, text]) => [COMMITTED + key, text]),
  ])
}

/** A hook's Job may be deleted between two deploys. Returns a placeholder for each original that only such Jobs use. */
export function deletedJobs(
  { namespace, configMap, secret = '' }: Binding,
  annotations: Settings,
  jobs: readonly KubeObject[],
): readonly KubeObject[] {
  const sources = [
    { kind: 'ConfigMap', original: configMap, field: 'configMapRef' },
    { kind: 'Secret', original: secret, field: 'secretRef' },
  ] as const
  return sources
    .filter(one => `${CURRENT}${one.kind}.onlyJobs` in annotations && !jobs.some(job => uses(job, one)))
    .map(({ original, field }) => {
      const containers = [{ name: '(unknown)', envFrom: [{ [field]: { name: original } }] }]
      const metadata = { namespace, name: '(deleted)' }
      return { apiVersion: 'batch/v1', kind: 'Job', metadata, spec: { template: { spec: { containers } } } }
    })
}
