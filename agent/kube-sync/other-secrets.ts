// A hold cannot keep the data of a Secret that the binding does not name. An upgrade that changes one is not held.

import { type KubeObject, listText } from '../engines/kubernetes/objects.ts'
import { type Binding, originalName } from './copies.ts'
import type { KubeApi } from './kube-api.ts'
import { NamespaceApi } from './namespace-api.ts'
import { idOf, referencesIn } from './references.ts'
import { changedKeys, type Decision, type Digests } from './release-record.ts'

/** In a dry run on the parameter, the policy appends `NAME=EDITION` for each Secret that this annotation names. */
const QUESTION = 'konorkestra/secrets'
/** Bounds the size of the record. */
const SECRETS_MAX = 100

/** The editions of the ConfigMap and of the other Secrets at one time. */
export interface Editions {
  readonly configMap: string
  /** Identifies the held templates. A correction can change them and a Secret without another edit. */
  readonly templates: string
  readonly secrets: Digests
}

export interface OtherSecrets {
  /** The last editions that had settled. */
  readonly settled: Editions
  /** Until its commit: an edition of the ConfigMap, the Secrets that changed with it, and their workloads. */
  readonly upgrade?:
    | { readonly edition: string; readonly secrets: readonly string[]; readonly workloads: readonly string[] }
    | undefined
}

/** Omits copies, which never change. */
function secretsOf(workload: KubeObject): readonly string[] {
  return referencesIn(workload).flatMap(({ kind, name }) =>
    kind === 'Secret' && name === originalName(name) ? name : [],
  )
}

/** The Role cannot read these Secrets, so this asks the admission policy. A missing Secret has no edition. */
export async function editionsOf(
  { namespace, configMap, secret }: Binding,
  workloads: readonly KubeObject[],
  api: KubeApi,
): Promise<Digests> {
  const names = [...new Set(workloads.flatMap(secretsOf))].filter(name => name !== secret).sort()
  if (names.length === 0) return []
  const path = new NamespaceApi(namespace, api).path('ServiceAccount', `${configMap}-konor-current`)
  const value = { [QUESTION]: names.slice(0, SECRETS_MAX).join() }
  const answer = await api('PATCH', `${path}?dryRun=All`, [
    { op: 'add', path: '/metadata/annotations', value },
  ])
  return (answer?.metadata.annotations?.[QUESTION] ?? '')
    .split(',')
    .sort()
    .map(entry => entry.split('='))
    .flatMap(([name = '', edition]) => (edition === undefined ? [] : [[name, edition] as const]))
}

/**
 * Returns the next record. A Secret that changes earlier or later than the ConfigMap, such as a renewed certificate,
 * is no part of the upgrade.
 *
 * @param workloads The users of the ConfigMap, with the templates that serve.
 * @param isEdited The ConfigMap has data that is not released, and this process has seen the state before it.
 * @param isQuiet No further write of the same upgrade can follow.
 */
export function trackOtherSecrets(
  stored: OtherSecrets | undefined,
  present: Editions,
  workloads: readonly KubeObject[],
  { isEdited, isQuiet }: { readonly isEdited: boolean; readonly isQuiet: boolean },
): OtherSecrets {
  if (stored === undefined) return { settled: present }
  const { settled, upgrade } = stored
  const known = new Map(settled.secrets)
  const isNewEdit =
    isEdited && (settled.configMap !== present.configMap || settled.templates !== present.templates)
  const changed = isNewEdit ? changedKeys(settled.secrets, present.secrets).filter(one => known.has(one)) : []
  const users = workloads.filter(one => secretsOf(one).some(name => changed.includes(name)))
  return {
    settled: isQuiet ? present : settled,
    upgrade:
      users.length === 0
        ? upgrade
        : {
            edition: present.configMap,
            secrets: changed.filter(name => users.some(one => secretsOf(one).includes(name))),
            workloads: [...new Set([...(upgrade?.workloads ?? []), ...users.map(idOf)])],
          },
  }
}

/** Drops the upgrade after its commit, or after the original has returned to the released data. */
export function withoutEndedUpgrade(others: OtherSecrets, { record, isPending }: Decision): OtherSecrets {
  const isOpen = record.uncommitted !== undefined || (isPending && others.upgrade?.edition !== record.edition)
  return isOpen ? others : { settled: others.settled }
}

export function whyNotHeld({ upgrade }: OtherSecrets): string {
  return `an upgrade also changed the Secret ${listText(upgrade?.secrets ?? [])}, and a hold keeps only the binding's secret`
}
