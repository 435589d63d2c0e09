import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import type { PlanNote } from '../../../actors/domain/engine-plan.ts'
import type { Output } from '../engine.ts'
import type { Cluster, LiveObjects } from './cluster.ts'
import {
  addressOf,
  failure,
  groupOf,
  idOf,
  isSecret,
  type KubeObject,
  listText,
  type Names,
} from './objects.ts'
import type { Wait } from './readiness.ts'

/** Kubernetes itself derives objects of these kinds from workloads and Services. */
const DERIVED_KINDS = ['Endpoints', 'EndpointSlice', 'Pod', 'PersistentVolumeClaim', 'PersistentVolume']

/** The location of an output. A controller may create the object. */
export interface OutputSource {
  readonly name: string
  readonly object: KubeObject
  readonly steps: readonly string[]
}

/** Resolves an offer's `outputs`. Each is `KIND/NAME#/JSON/POINTER`, or `KIND/NAME#KEY` for a key of `data`. */
export async function sourcesOf(
  cluster: Cluster,
  outputs: Readonly<Record<string, string>>,
  made: readonly KubeObject[],
  names: Names,
): Promise<readonly OutputSource[]> {
  const sources = []
  for (const [name, text] of Object.entries(outputs)) {
    const [, kind = '', group, named = '', field = ''] =
      /^(\w+)(?:\.([^/]+))?\/([^#]+)#(.+)$/.exec(text) ?? []
    const metadata = { name: named.replaceAll('{name}', names.name) }
    const own = made.find(
      one =>
        one.kind === kind && one.metadata.name === metadata.name && (group ?? groupOf(one)) === groupOf(one),
    )
    const known = own ?? (await cluster.kindOf(kind, group))
    if (known === undefined) throw failure({ summary: `output ${name}: the cluster has no kind ${kind}` })
    const namespace = 'metadata' in known ? known.metadata.namespace : known.isNamespaced && names.namespace
    const object = {
      apiVersion: known.apiVersion,
      kind,
      metadata: { ...metadata, ...(namespace && { namespace }) },
    }
    const pointed = field.split('/').map(step => step.replaceAll('~1', '/').replaceAll('~0', '~'))
    sources.push({ name, object, steps: field.startsWith('/') ? pointed.slice(1) : ['data', field] })
  }
  return sources
}

/**
 * Validates outputs that cannot be read yet against the planned objects, so that a wrong name fails the plan instead
 * of timing out the apply. An output that a controller or a pod may still provide causes at most a warning.
 */
export function checkSources(
  missing: readonly OutputSource[],
  made: readonly KubeObject[],
  home: string,
): readonly PlanNote[] {
  const mayWriteObjects = made.some(one => isCustom(one) || one.kind.endsWith('RoleBinding'))
  return missing.flatMap(({ name, object, steps: [field, key = ''] }): PlanNote[] => {
    const own = made.find(one => idOf(one) === idOf(object))
    const address = addressOf(object, home)
    if (own !== undefined) {
      const keys = Object.keys({ ...own.data, ...own.stringData })
      // An annotation can instruct a controller to add the key.
      const mayGetKey = mayWriteObjects || JSON.stringify(own.metadata).includes(key) || isTokenSecret(own)
      if (field !== 'data' || key === '' || keys.length === 0 || keys.includes(key) || mayGetKey) return []
      throw failure({
        summary: `output ${name}: ${address} has no key ${key}`,
        detail: `Its keys are: ${listText(keys)}`,
      })
    }
    if (DERIVED_KINDS.includes(object.kind)) return []
    const similar = made.filter(one => one.kind === object.kind).map(one => addressOf(one, home))
    const summary = `output ${name}: the offer does not create ${address}`
    const detail = `Its objects of that kind are: ${listText(similar)}`
    // An Ingress, for example, names the Secret that a certificate controller creates.
    const isMentioned = made.some(({ spec, metadata }) =>
      JSON.stringify([spec, metadata.annotations]).includes(JSON.stringify(object.metadata.name)),
    )
    if (!mayWriteObjects && !isMentioned) throw failure({ summary, detail })
    const text = `${summary}, so the apply waits for a controller to create it. ${detail}`
    return similar.length === 0 ? [] : [{ kind: 'warning', address, text }]
  })
}

function isCustom(object: KubeObject): boolean {
  return groupOf(object).includes('.') && !/^(networking|rbac\.authorization)\.k8s\.io$/.test(groupOf(object))
}

function isTokenSecret({ metadata }: KubeObject): boolean {
  return metadata.annotations?.['kubernetes.io/service-account.name'] !== undefined
}

/** Reads the outputs from live objects. Every value from a Secret is sensitive. */
export function outputsOf(sources: readonly OutputSource[], live: LiveObjects, home: string) {
  const outputs: Record<string, Output> = {}
  const waits: Wait[] = []
  for (const { name, object, steps } of sources) {
    const found = live.get(idOf(object))
    const value = steps.reduce<unknown>((at, step) => Reflect.get(Object(at), step), found)
    const isEncoded = isSecret(object) && steps[0] === 'data' && typeof value === 'string'
    const problem = found === undefined ? 'it does not exist' : `it has no ${steps.join('.')}`
    if (value === undefined)
      waits.push({
        address: addressOf(object, home),
        why: `${problem}, which the output ${name} requires`,
        isAbsent: true,
      })
    else
      outputs[name] = {
        value: isEncoded ? Buffer.from(value, 'base64').toString() : (value as CborValue),
        isSensitive: isSecret(object),
      }
  }
  return { outputs, waits }
}

/** The state records these digests, so that a later plan detects an output that a controller has changed. */
export function digestsOf(outputs: Readonly<Record<string, Output>>): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(outputs).map(([name, { value }]) => [name, digestOf(JSON.stringify(value))]),
  )
}
