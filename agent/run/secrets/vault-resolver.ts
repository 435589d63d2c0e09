import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { CachingResolver, ReadCache } from '../../sdk/read-references.ts'
import { jsonMembers } from './json-members.ts'
import type { VaultApi } from './vault-api.ts'

const REFERENCE = /^vault:\/\/(?<path>[^?#]+)(?:\?version=(?<version>[1-9]\d{0,8}))?#(?<field>.+)$/i

interface Mount {
  readonly path?: unknown
  readonly type?: unknown
  readonly options?: { readonly version?: unknown } | null
}

/**
 * Reads `vault://MOUNT/PATH[?version=N]#FIELD` from a KV engine of either version. All fields of a secret come from one
 * response, and so from one version.
 */
export function vaultResolver(vault: VaultApi): CachingResolver {
  return async (reference, signal, cache) => {
    const { segments, version, field } = parseReference(reference)
    const read = (path: string): Promise<string> => cached(cache, path, () => vault.read(path, signal))
    const mount = await mountOf(segments, cache, read)
    const mountSegments = segmentsOf(mount)
    const isKv = mount.type === 'kv' || mount.type === 'generic'
    if (!isKv || mountSegments.some((segment, at) => segment !== segments[at]))
      throw new Error('the path is not in a KV secrets engine')
    const rest = segments.slice(mountSegments.length)
    if (rest.length === 0) throw new Error('the path names a mount, not a secret')
    if (mount.options?.version !== '2') {
      if (version !== undefined) throw new Error('?version needs a KV engine of version 2')
      return fieldOf(await read(urlPath(segments)), field)
    }
    const query = version === undefined ? '' : `?version=${version}`
    const secret = await read(urlPath([...mountSegments, 'data', ...rest]) + query).catch(
      (thrown: unknown) => {
        // A folder can be named `data`, so only a failed read shows that this is the path of Vault's API.
        if (rest[0] !== 'data' || thrown instanceof KonorError) throw thrown
        throw new Error(`write the path without data/, as for vault kv get. ${(thrown as Error).message}`)
      },
    )
    return fieldOf(jsonMembers(secret).get('data'), field)
  }
}

/** Shares a request that is pending or has succeeded. */
function cached(cache: ReadCache, key: string, request: () => Promise<string>): Promise<string> {
  const response =
    cache.get(key) ??
    request().catch((thrown: unknown) => {
      cache.delete(key)
      throw thrown
    })
  cache.set(key, response)
  return response
}

/** Mounts cannot contain each other, so one response serves all paths of a mount. */
async function mountOf(
  segments: readonly string[],
  cache: ReadCache,
  read: (path: string) => Promise<string>,
): Promise<Mount> {
  const known = segments
    .map((_, at) => cache.get(`mount ${urlPath(segments.slice(0, at + 1))}`))
    .find(one => one !== undefined)
  // A token may read this endpoint for every mount in which it may read anything.
  const response = known ?? read(`sys/internal/ui/mounts/${urlPath(segments)}`)
  const mount = (JSON.parse(await response) as Mount | null) ?? {}
  cache.set(`mount ${urlPath(segmentsOf(mount))}`, response)
  return mount
}

function segmentsOf({ path }: Mount): string[] {
  return String(path).split('/').filter(Boolean)
}

function parseReference(reference: string): {
  segments: string[]
  version?: string | undefined
  field: string
} {
  const { path, version, field } = REFERENCE.exec(reference)?.groups ?? {}
  if (path === undefined || field === undefined)
    throw new Error('expected vault://MOUNT/PATH#FIELD or vault://MOUNT/PATH?version=N#FIELD')
  const segments = path.split('/').map(decodeURIComponent)
  if (segments.some(segment => /^\.{0,2}$|[/\\%\p{Cc}]/u.test(segment)))
    throw new Error('a part of the path is empty, is . or .., or contains a forbidden character')
  return { segments, version, field: decodeURIComponent(field) }
}

function urlPath(segments: readonly string[]): string {
  return segments.map(encodeURIComponent).join('/')
}

function fieldOf(secret: string | undefined, field: string): string {
  const json = jsonMembers(secret).get(field) ?? 'null'
  if (json === 'null') throw new Error(`the secret has no field ${field}`)
  return json.startsWith('"') ? (JSON.parse(json) as string) : json
}
