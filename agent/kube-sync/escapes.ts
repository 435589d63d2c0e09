// Finds the configuration that reaches a group's pods without a rollout.

import { BINDING_NAME_LENGTH_MAX } from '../../actors/domain/report.ts'
import { type KubeObject, listText } from '../engines/kubernetes/objects.ts'
import type { ProgramStatus } from '../sdk/process-status.ts'
import { type Binding, originalName, type Source } from './copies.ts'
import type { KubeApi } from './kube-api.ts'
import { NamespaceApi } from './namespace-api.ts'
import { referencesIn, referencesTo, uses } from './references.ts'

const MORE = ',...'

export interface BindingUse {
  readonly binding: Binding
  /** The workloads and Jobs that use its ConfigMap or Secret. Undefined until a pass has read them. */
  readonly users: readonly KubeObject[] | undefined
}

/** Returns the status fields behind the doctor's findings. `bindings` includes those of other groups. */
export function escapesOf(
  own: readonly BindingUse[],
  bindings: readonly Binding[],
): Pick<ProgramStatus, 'unusedConfigMaps' | 'otherSecrets'> {
  const unused = own
    .filter(({ binding, users }) =>
      users?.every(one => !uses(one, { kind: 'ConfigMap', original: binding.configMap })),
    )
    .map(({ binding }) => `${binding.namespace}/${binding.configMap}`)
  const bound = new Set(bindings.flatMap(({ namespace, secret }) => (secret ? `${namespace}/${secret}` : [])))
  const secrets = own
    .flatMap(({ binding, users = [] }) =>
      referencesIn(users).flatMap(({ kind, name }) =>
        kind === 'Secret' ? `${binding.namespace}/${originalName(name)}` : [],
      ),
    )
    .filter(name => !bound.has(name))
  return {
    ...(unused.length > 0 && { unusedConfigMaps: joined(unused) }),
    ...(secrets.length > 0 && { otherSecrets: joined(secrets) }),
  }
}

function joined(names: readonly string[]): string {
  const text = [...new Set(names)].sort().join()
  if (text.length <= BINDING_NAME_LENGTH_MAX) return text
  return text.slice(0, BINDING_NAME_LENGTH_MAX - MORE.length).replace(/,[^,]*$/, '') + MORE
}

/**
 * Returns a warning for each original whose data differs from the copies that its workloads use. Without kube-sync,
 * their next deploy gets that data. It names keys, and no values. Never throws.
 */
export async function differingOriginals(
  bindings: readonly Binding[],
  api: KubeApi,
): Promise<readonly string[]> {
  const warnings: string[] = []
  for (const binding of bindings) {
    const label = `ConfigMap ${binding.namespace}/${binding.configMap}`
    const keys = await differingKeys(binding, api).catch(({ message }: Error) => message)
    if (typeof keys === 'string') warnings.push(`cannot compare ${label} with its copies: ${keys}`)
    else if (keys.length > 0)
      warnings.push(
        `${label} differs in ${listText(keys)} from the values that its pods run. Without kube-sync, the next deploy gives them its values, even rejected ones. Correct it and its manifest first`,
      )
  }
  return warnings
}

async function differingKeys(
  { namespace, configMap, env }: Binding,
  api: KubeApi,
): Promise<readonly string[]> {
  const objects = new NamespaceApi(namespace, api)
  const dataOf = async (name: string): Promise<ReadonlyMap<string, string> | undefined> => {
    const [found]: readonly Source[] = await objects.named('ConfigMap', name)
    const entries = Object.entries({ ...found?.data, ...found?.binaryData })
    // With `env`, a copy has both spellings of a key.
    return found && new Map(entries.map(([key, text]) => [env === true ? key.toUpperCase() : key, text]))
  }
  const original = await dataOf(configMap)
  if (original === undefined) return []
  const workloads = await objects.list(['Deployment', 'StatefulSet', 'DaemonSet'])
  const references = referencesTo({ kind: 'ConfigMap', original: configMap }, workloads)
  const keys = new Set<string>()
  for (const name of new Set(references.map(one => one.name))) {
    const copy = (await dataOf(name)) ?? original
    for (const key of [...original.keys(), ...copy.keys()])
      if (copy.get(key) !== original.get(key)) keys.add(key)
  }
  return [...keys].sort()
}
