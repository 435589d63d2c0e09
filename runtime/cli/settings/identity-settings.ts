import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { isLoopback } from '../../control/rest-terms.ts'
import type { OidcSettings } from '../../identity/oidc-settings.ts'
import type { Reloads } from '../../ports/reloads.ts'
import { readWord } from '../text-file.ts'
import { reloadedSecret } from './reload-settings.ts'
import type { Settings } from './resolve-settings.ts'

const SCOPES = ['openid', 'profile', 'email']

/** What `konor up` was told of an identity provider, checked; undefined when there is none. */
export function identitySettings(settings: Settings, reloads: Reloads): OidcSettings | undefined {
  const issuer = settings.text('oidc-issuer')
  const clientId = settings.text('oidc-client-id')
  if (issuer === undefined && clientId === undefined) return undefined
  if (issuer === undefined || clientId === undefined)
    throw new KonorError('KONOR_CLI_USAGE', '--oidc-issuer and --oidc-client-id belong together')
  const clientSecret = secretOf(settings, reloads)
  return {
    issuer: issuerOf(issuer),
    clientId,
    ...(clientSecret === undefined ? {} : { clientSecret }),
    audiences: [clientId, ...settings.list('oidc-audience')],
    nameClaim: settings.text('oidc-name-claim') ?? '',
    scopes: [...new Set([...SCOPES, ...settings.list('oidc-scope')])],
  }
}

function secretOf(settings: Settings, reloads: Reloads): (() => string) | undefined {
  const file = settings.text('oidc-client-secret-file')
  if (file !== undefined)
    return reloadedSecret(reloads, 'the secret for the identity provider', () =>
      readWord(file, 'the secret of the client'),
    )
  const secret = settings.text('oidc-client-secret')
  return secret === undefined ? undefined : () => secret
}

function issuerOf(text: string): URL {
  const url = URL.canParse(text) ? new URL(text) : undefined
  const host = url?.hostname.replaceAll(/^\[|\]$/g, '') ?? ''
  const isSafe = url?.protocol === 'https:' || (url?.protocol === 'http:' && isLoopback(host))
  if (url !== undefined && isSafe && url.username === '' && url.search === '' && url.hash === '') return url
  const expected = 'expected https://HOST[/PATH], or http on this machine'
  throw new KonorError('KONOR_CLI_USAGE', `--oidc-issuer: ${expected}, got ${JSON.stringify(text)}`)
}
