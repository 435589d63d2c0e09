import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { RETENTION_MS } from '../../analytics/health-store.ts'
import { type Webhook, webhookOf, WEBHOOKS_MAX, webhookSecrets } from '../../webhooks/webhook.ts'
import type { AnalyticsSettings } from '../../central/central-analytics.ts'
import type { Reloads } from '../../ports/reloads.ts'
import { reloadedSecret } from './reload-settings.ts'
import type { Settings } from './resolve-settings.ts'
import { readText } from '../text-file.ts'

/** What `konor up` was told of analytics and alerts, checked: a webhook that cannot work is an error at the start. */
export function analyticsSettings(settings: Settings, reloads: Reloads): AnalyticsSettings {
  const retention = {
    '10s': settings.durationMs('analytics-keep-fine') ?? RETENTION_MS['10s'],
    '1m': settings.durationMs('analytics-keep-minutes') ?? RETENTION_MS['1m'],
    '1h': settings.durationMs('analytics-keep-hours') ?? RETENTION_MS['1h'],
  }
  const targets = webhooksIn(settings.list('alert-webhook'))
  const notices = noticeSettings(settings)
  const file = settings.text('alert-webhook-secret-file')
  if (targets.length === 0 && file === undefined) return { retention, notices }
  if (file === undefined)
    throw new KonorError(
      'KONOR_CLI_USAGE',
      '--alert-webhook needs --alert-webhook-secret-file: receivers must be able to tell who speaks',
    )
  const secrets = reloadedSecret(reloads, 'the secrets of webhooks', () =>
    webhookSecrets(readText(file, 'the secret'), file),
  )
  return { retention, notices, webhooks: { targets, secrets } }
}

function noticeSettings(settings: Settings): NonNullable<AnalyticsSettings['notices']> {
  const hosts = settings.list('notify-host')
  const url = settings.text('public-url')
  if (url !== undefined && !/^https?:\/\/[^/?#@]+$/.test(url))
    throw new KonorError('KONOR_CLI_USAGE', `--public-url: expected https://HOST, got ${JSON.stringify(url)}`)
  return {
    ...(hosts.length === 0 ? {} : { hosts }),
    ...(url === undefined ? {} : { publicUrl: url }),
  }
}

function webhooksIn(urls: readonly string[]): readonly Webhook[] {
  const byId = new Map(urls.map(webhookOf).map(webhook => [webhook.id, webhook]))
  if (byId.size <= WEBHOOKS_MAX) return [...byId.values()]
  throw new KonorError('KONOR_CLI_USAGE', `--alert-webhook: at most ${WEBHOOKS_MAX} of them`)
}
