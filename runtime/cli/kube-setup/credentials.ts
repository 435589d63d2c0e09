import { decodeToken } from '../../../actors/domain/token.ts'
import type { ApiKeyView, NewApiKey } from '../../core/contract/access-views.ts'
import type { WhoView } from '../../core/contract/request-views.ts'
import type { NewToken, TokenView } from '../../core/contract/views.ts'
import { type Client, jsonBody } from '../client/client.ts'
import { unlessRefused } from './refusals.ts'
import { keyOwnerOf, type SecretName, type WantedKey, type WantedToken } from './setup-plan.ts'

export type CredentialView = ApiKeyView | TokenView

/** An API key or a join token that a Secret should hold. */
export interface Credential extends SecretName {
  /** Also the key in the Secret's data. */
  readonly kind: 'key' | 'token'
  /** A change of these options replaces the credential. */
  readonly options: object
  /** Returns the ID of the credential in `text`, or undefined if `text` is none. */
  idOf(text: string): Promise<string | undefined>
  /** Central returns the same credential for the same `seed`, for 24 hours. `renewed` had the same options. */
  create(seed: string, renewed?: CredentialView): Promise<{ readonly id: string; readonly text: string }>
  /** Whether `view` was created for this Secret, as far as central can show that. */
  owns(view: CredentialView): boolean
}

/** `clientWith` connects with another API key. */
export function apiKeyFor(
  wanted: WantedKey,
  client: Client,
  clientWith: (key: string) => Client,
): Credential {
  const { namespace, secret, teams, readOnly, operator, expires } = wanted
  const person = keyOwnerOf(wanted)
  const options = { person, teams, readOnly, expires, operator }
  return {
    kind: 'key',
    namespace,
    secret,
    options,
    async idOf(text) {
      if (!/^konor_[\w-]+$/.test(text)) return undefined
      const who = clientWith(text).get<WhoView>('/api/v1/whoami')
      return (await unlessRefused('KONOR_API_UNAUTHENTICATED', who))?.name
    },
    async create(seed, renewed) {
      // The suffix lets a key overlap with its successor.
      const name = `${person}.${seed.slice(0, 8)}`
      const { id, key } = await post<NewApiKey>(
        client,
        '/api/v1/keys',
        { ...options, name, operator: operator ?? (await hadEveryRight(client, renewed)) },
        seed,
      )
      return { id, text: key }
    },
    owns: view =>
      'person' in view && view.person === person && view.id.replace(/\.[\da-f]{8}$/, '/') === `${person}/`,
  }
}

/** In an upgraded cluster without Namespaces, an exempt key has every right. Its successors keep them. */
async function hadEveryRight(client: Client, renewed: CredentialView | undefined): Promise<true | undefined> {
  const { operator, exempt } = (renewed ?? {}) as Partial<ApiKeyView>
  if (!(exempt || operator) || (await client.get<WhoView>('/api/v1/whoami')).strictAccess) return undefined
  return operator || (await client.list('/api/v1/namespaces')).length === 0 || undefined
}

export function joinTokenFor(wanted: WantedToken, client: Client): Credential {
  const { namespace, secret, group, labels, uses, ephemeral = true, expires = '365d' } = wanted
  const options = { group, labels, uses, ephemeral, expires }
  return {
    kind: 'token',
    namespace,
    secret,
    options,
    async idOf(text) {
      try {
        return decodeToken(text).id
      } catch {
        return undefined
      }
    },
    async create(seed) {
      const { id, token } = await post<NewToken>(client, '/api/v1/tokens', options, seed)
      return { id, text: token }
    },
    owns: () => false,
  }
}

function post<View>(client: Client, path: string, body: object, seed: string): Promise<View> {
  return client.write<View>('POST', path, { body: jsonBody(body), headers: { 'idempotency-key': seed } })
}
