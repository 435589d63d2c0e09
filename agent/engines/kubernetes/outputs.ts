import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { Output } from '../engine.ts'
import type { Cluster, Live } from './cluster.ts'
import { addressOf, failure, groupOf, idOf, isSecret, type KubeObject, type Names } from './objects.ts'
import type { Wait } from './readiness.ts'

/** Where an output is read. The object may be one that a controller makes. */
export interface OutputSource {
  readonly name: string
  readonly object: KubeObject
  readonly steps: readonly string[]
}

/** `outputs` is that of an offer: `KIND/NAME#/JSON/POINTER`, or `KIND/NAME#KEY` for a key of `data`. */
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

/** Everything that is read from a Secret is sensitive. */
export function outputsOf(sources: readonly OutputSource[], live: Live, home: string) {
  const outputs: Record<string, Output> = {}
  const waits: Wait[] = []
  for (const { name, object, steps } of sources) {
    const found = live.get(idOf(object))
    const value = steps.reduce<unknown>((at, step) => Reflect.get(Object(at), step), found)
    const isEncoded = isSecret(object) && steps[0] === 'data' && typeof value === 'string'
    const lack = found === undefined ? 'it does not exist' : `it has no ${steps.join('.')}`
    if (value === undefined)
      waits.push({
        address: addressOf(object, home),
        why: `${lack}, and the output ${name} needs that`,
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
