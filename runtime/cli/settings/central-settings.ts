import { createPrivateKey, X509Certificate } from 'node:crypto'
import { accessSync, constants, readFileSync, statSync } from 'node:fs'
import { createSecureContext } from 'node:tls'
import { dirname, resolve } from 'node:path'
import type { AccessMode } from '../../../actors/cluster/statechart.ts'
import { isName } from '../../../actors/domain/names.ts'
import { EVERYONE } from '../../core/governance/user.ts'
import { isPrefix } from '../../server/api/path-prefix.ts'
import { INSPECTOR_SECTIONS } from '../../core/contract/inspector-sections.ts'
import { unreadableFile } from '../../../actors/domain/errors/unreadable-file.ts'
import type { TlsFiles, TlsPair } from '../../server/api/renew-certificate.ts'
import type { Reloads } from '../../lib/ports/reloads.ts'
import { isSecureUrl } from '../../core/contract/rest-terms.ts'
import type { OidcSettings } from '../../core/identity/identity-provider.ts'
import { readText, readSingleValue } from '../text-file.ts'
import { RETENTION_MS } from '../../monitoring/health/health-store.ts'
import { type Webhook, webhookOf, WEBHOOKS_MAX, webhookSecrets } from '../../lib/webhook/webhook.ts'
import { ReceiversFile } from '../../monitoring/notifications/alerts/receivers-file.ts'
import type { AnalyticsSettings } from '../../server/central/central-analytics.ts'
import { PROBE_NAME_PATTERN } from '../../../policies/kit/check-options.ts'
import type { CheckSettings } from '../../server/central/open-checks.ts'
import { prometheusAddressOf } from '../../monitoring/checks/prometheus/prometheus.ts'
import { webAddressOf } from '../../monitoring/checks/web-address.ts'
import type { Settings } from './resolve-settings.ts'
import { reloadedSecret } from './reloads.ts'
import { usageError, invalidValue } from '../arguments.ts'

/** Returns the API's validated certificate and key, or undefined if TLS is off. */
export function tlsSettings(settings: Settings, reloads: Reloads): TlsFiles | undefined {
  const [cert, key] = [settings.text('tls-cert'), settings.text('tls-key')]
  if (cert === undefined && key === undefined) return undefined
  if (cert === undefined || key === undefined)
    throw usageError('--tls-cert and --tls-key must be used together')
  const reread = (): TlsPair => readPair(cert, key)
  return { ...reread(), reread, reloads }
}

function readPair(certFile: string, keyFile: string): TlsPair {
  const pair = { cert: readPem(certFile), key: readPem(keyFile) }
  try {
    createSecureContext(pair)
    // OpenSSL treats a key of another algorithm as the key of a second certificate, and then fails every handshake.
    if (!new X509Certificate(pair.cert).checkPrivateKey(createPrivateKey(pair.key)))
      throw new Error('the key does not match the certificate')
    return pair
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause)
    const message = `--tls-cert ${certFile}, --tls-key ${keyFile}: not a valid PEM certificate and key: ${why}`
    throw usageError(message, { cause })
  }
}

function readPem(file: string): Buffer {
  try {
    return readFileSync(file)
  } catch (cause) {
    throw unreadableFile(`cannot read ${file}`, cause)
  }
}

/** Returns undefined if neither setting is given. */
export function accessSettings(settings: Settings): AccessMode | undefined {
  const strict = settings.isOn('strict-access')
  const operators = settings.text('operators') ?? null
  if (operators === EVERYONE || (operators !== null && !isName(operators)))
    throw invalidValue('--operators', `the name of a Team other than ${EVERYONE}`, operators)
  return strict || operators !== null ? { strict, operators } : undefined
}

const CORS_ORIGINS_MAX = 100

/** Returns the origins as browsers send them. */
export function corsOrigins(settings: Settings): readonly string[] {
  const given = settings.list('cors-origin')
  if (given.length > CORS_ORIGINS_MAX)
    throw usageError(`--cors-origin: at most ${CORS_ORIGINS_MAX} are allowed`)
  return given.map(text => {
    const url = URL.canParse(text) ? new URL(text) : undefined
    if (url !== undefined && /^https?:\/\/[^*]+$/.test(url.origin) && url.href === `${url.origin}/`)
      return url.origin
    // The text may contain a password.
    throw usageError(
      '--cors-origin: expected an exact origin without a path or a wildcard, such as https://portal.example:8443',
    )
  })
}

const CLI_SECRET_LENGTH_MAX = 512
const SCOPES = ['openid', 'profile', 'email']

/** Returns the validated identity provider settings of `konor up`, or undefined if there are none. */
export function identitySettings(settings: Settings, reloads: Reloads): OidcSettings | undefined {
  const issuer = settings.text('oidc-issuer')
  const clientId = settings.text('oidc-client-id')
  const cliClientId = settings.text('oidc-cli-client-id')
  const cliSecretFile = settings.text('oidc-cli-client-secret-file')
  if ((issuer ?? clientId ?? cliClientId ?? cliSecretFile) === undefined) return undefined
  if (issuer === undefined || clientId === undefined)
    throw usageError('--oidc-issuer and --oidc-client-id must be used together')
  const clientSecret = secretOf(settings, reloads)
  if (cliSecretFile !== undefined && (cliClientId ?? clientId) === clientId)
    throw usageError(
      '--oidc-cli-client-secret-file needs --oidc-cli-client-id with a separate client, because central publishes this secret',
    )
  return {
    issuer: issuerOf(issuer),
    clientId,
    ...(clientSecret === undefined ? {} : { clientSecret }),
    ...(cliClientId === undefined ? {} : { cliClientId }),
    ...(cliSecretFile === undefined
      ? {}
      : { cliClientSecret: cliSecretOf(cliSecretFile, clientSecret, reloads) }),
    audiences: [
      clientId,
      ...(cliClientId === undefined ? [] : [cliClientId]),
      ...settings.list('oidc-audience'),
    ],
    nameClaim: settings.text('oidc-name-claim') ?? '',
    scopes: [...new Set([...SCOPES, ...settings.list('oidc-scope')])],
  }
}

function secretOf(settings: Settings, reloads: Reloads): (() => string) | undefined {
  const file = settings.text('oidc-client-secret-file')
  if (file !== undefined)
    return reloadedSecret(reloads, 'the OIDC client secret', () =>
      readSingleValue(file, 'the OIDC client secret'),
    )
  const secret = settings.text('oidc-client-secret')
  return secret === undefined ? undefined : () => secret
}

function cliSecretOf(file: string, confidential: (() => string) | undefined, reloads: Reloads): () => string {
  return reloadedSecret(reloads, 'the OIDC CLI client secret', () => {
    const secret = readSingleValue(file, 'the OIDC CLI client secret')
    if (secret.length <= CLI_SECRET_LENGTH_MAX && secret !== confidential?.()) return secret
    throw usageError(
      `--oidc-cli-client-secret-file: expected up to ${CLI_SECRET_LENGTH_MAX} characters that differ from the secret of --oidc-client-id, because central publishes them`,
    )
  })
}

function issuerOf(text: string): URL {
  const url = URL.canParse(text) ? new URL(text) : undefined
  if (url !== undefined && isSecureUrl(url) && url.username === '' && url.search === '' && url.hash === '')
    return url
  throw invalidValue('--oidc-issuer', 'https://HOST[/PATH], or http on loopback', text)
}

/** Returns the validated analytics and alert settings of `konor up`. An invalid webhook fails at startup. */
export function analyticsSettings(
  settings: Settings,
  reloads: Reloads,
  receivers?: ReceiversFile,
): AnalyticsSettings {
  const retention = {
    '10s': settings.durationMs('analytics-keep-fine') ?? RETENTION_MS['10s'],
    '1m': settings.durationMs('analytics-keep-minutes') ?? RETENTION_MS['1m'],
    '1h': settings.durationMs('analytics-keep-hours') ?? RETENTION_MS['1h'],
  }
  const targets = webhooksIn(settings.list('alert-webhook'))
  const notifications = {
    notices: noticeSettings(settings),
    ...(receivers && receiverSettings(settings, receivers)),
  }
  const file = settings.text('alert-webhook-secret-file')
  if (targets.length === 0 && file === undefined) return { retention, ...notifications }
  if (file === undefined)
    throw usageError(
      '--alert-webhook requires --alert-webhook-secret-file, so that receivers can verify the sender',
    )
  const secrets = reloadedSecret(reloads, 'the webhook secrets', () =>
    webhookSecrets(readText(file, 'the secret'), file),
  )
  return { retention, ...notifications, webhooks: { targets, secrets } }
}

export function openReceivers(settings: Settings, reloads: Reloads): ReceiversFile | undefined {
  const file = settings.text('alert-receivers')
  if (file === undefined) return undefined
  const receivers = new ReceiversFile(file, referred =>
    referred === undefined
      ? readText(file, 'the alert receivers')
      : readText(resolve(dirname(file), referred), "the mail server's CA certificate"),
  )
  reloads.add('the alert receivers', () => {
    receivers.reload()
    return true
  })
  return receivers
}

function receiverSettings(
  settings: Settings,
  { receivers, refresh }: ReceiversFile,
): Pick<AnalyticsSettings, 'notifications'> {
  const [label] = settings.text('label')?.split('=') ?? []
  const { url } = publicAddress(settings)
  return { notifications: { receivers, refresh, ...(label && { label }), ...(url && { publicUrl: url }) } }
}

export function publicAddress(settings: Settings): { readonly url?: string; readonly path?: string } {
  const given = settings.text('public-url')
  if (given === undefined) return {}
  const [, origin, path = ''] = /^(https?:\/\/[^/?#@]+)(.*?)\/?$/.exec(given) ?? []
  if (origin === undefined || (path !== '' && !isPrefix(path)))
    throw invalidValue('--public-url', 'https://HOST or https://HOST/PATH', given)
  const own = [
    '/api',
    '/api/v1',
    '/assets',
    '/health',
    '/metrics',
    ...INSPECTOR_SECTIONS.map(section => section.path),
  ]
  if (own.includes(path))
    throw usageError(`--public-url: the path ${path} is reserved by central: choose another path`)
  return { url: `${origin}${path}`, ...(path !== '' && { path }) }
}

function noticeSettings(settings: Settings): NonNullable<AnalyticsSettings['notices']> {
  const hosts = settings.list('notify-host')
  const { url } = publicAddress(settings)
  return {
    ...(hosts.length === 0 ? {} : { hosts }),
    ...(url === undefined ? {} : { publicUrl: url }),
  }
}

function webhooksIn(urls: readonly string[]): readonly Webhook[] {
  const byId = new Map(urls.map(webhookOf).map(webhook => [webhook.id, webhook]))
  if (byId.size <= WEBHOOKS_MAX) return [...byId.values()]
  throw usageError(`--alert-webhook: expected at most ${WEBHOOKS_MAX} webhooks`)
}

/** Returns the targets that `konor up` allows policy health checks to use. An invalid target fails at startup. */
export function checkSettings(settings: Settings): CheckSettings {
  const prometheus = settings.text('prometheus')
  return {
    ...(prometheus === undefined ? {} : { prometheus: prometheusAddressOf(prometheus) }),
    probes: {
      urls: byName(settings, 'check-url', 'a URL such as https://HOST/health', webAddressOf),
      programs: byName(
        settings,
        'check-program',
        'the path of an executable file, without arguments',
        programAt,
      ),
    },
  }
}

/** Errors omit the text after the name, because it may contain a password. */
function byName<Value>(
  settings: Settings,
  setting: string,
  expected: string,
  read: (text: string) => Value | undefined,
): ReadonlyMap<string, Value> {
  const refuse = (why: string): never => {
    throw usageError(`--${setting}${why}`)
  }
  const named = new Map<string, Value>()
  for (const item of settings.list(setting)) {
    const [, name = '', text = ''] = /^([^=]*)=(.*)$/s.exec(item) ?? []
    if (!new RegExp(PROBE_NAME_PATTERN).test(name))
      refuse(`: expected a name in lower case such as smoke, then = and ${expected}`)
    if (named.has(name)) refuse(` ${name}: the name is specified twice`)
    named.set(name, read(text) ?? refuse(` ${name}: expected ${expected}`))
  }
  return named
}

function programAt(text: string): string | undefined {
  const path = resolve(text)
  try {
    accessSync(path, constants.X_OK)
    return statSync(path).isFile() ? path : undefined
  } catch {
    return undefined
  }
}
