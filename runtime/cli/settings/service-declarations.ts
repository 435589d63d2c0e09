import { ENGINES } from '../../../actors/domain/engine-plan.ts'
import type { SettingDeclaration } from './setting.ts'

/** Credentials and TLS settings of every command that connects to NATS. */
export const NATS_ACCESS_SETTINGS: readonly SettingDeclaration[] = [
  {
    name: 'nats-user',
    value: 'name',
    help: 'NATS user name. Requires --nats-password-file.',
  },
  {
    name: 'nats-password-file',
    value: 'file',
    help: 'File with the password of the NATS user. Without --nats-user, the file contains a token.',
  },
  {
    name: 'nats-nkey',
    value: 'file',
    help: 'File with the NKey seed of the NATS user.',
  },
  {
    name: 'nats-creds',
    value: 'file',
    help: 'NATS credentials file with a JWT, for servers in operator mode.',
  },
  {
    name: 'nats-tls-ca',
    value: 'file',
    help: 'CA certificate of the NATS servers, in PEM format. Each --nats-tls setting enforces TLS.',
  },
  {
    name: 'nats-tls-cert',
    value: 'file',
    help: 'Client certificate for NATS, in PEM format.',
  },
  {
    name: 'nats-tls-key',
    value: 'file',
    help: 'Private key of the client certificate for NATS, in PEM format.',
  },
  {
    name: 'nats-tls-first',
    type: 'switch',
    help: 'Start with the TLS handshake, for NATS servers with handshake_first.',
  },
]

/** Settings for central's storage, and for the keys that centrals on one journal share. */
export const JOURNAL_SETTINGS: readonly SettingDeclaration[] = [
  {
    name: 'journal',
    value: 'url',
    fallback: 'sqlite:',
    help: 'Journal backend. `sqlite:` stores the journal in the data directory, for a single central. `nats://HOST:PORT[,…]` stores it in NATS JetStream, for high availability.',
  },
  {
    name: 'journal-name',
    value: 'name',
    fallback: 'konor',
    help: 'Journal name. Use a different name for each cluster that shares the same NATS servers.',
  },
  {
    name: 'cluster-key',
    value: 'file',
    help: 'Key file that all centrals of a cluster share. Create it with `konor cluster-key`. Required with a journal on NATS.',
  },
  {
    name: 'value-keys',
    value: 'file',
    help: 'File with the keys that encrypt sealed values. Central creates it if it is missing. With several centrals, use one file on shared storage. Default: values.keys in the data directory.',
  },
  ...NATS_ACCESS_SETTINGS,
  {
    name: 'nats-max-file-store',
    value: 'size',
    help: 'The max_file_store limit of each NATS server, such as 50GB. NATS does not report this limit. Central warns when the journal uses 75% of it.',
  },
  {
    name: 'advertise-http',
    value: 'url',
    help: "URL at which other centrals reach this central's API, such as https://konor-1:7600. Default: the bound address.",
  },
  {
    name: 'audit-log',
    value: 'file',
    help: 'Append one JSON line to this file for each audit entry, denied request, preview and secret read. Use a separate file for each central.',
  },
]

/** Settings of `konor up` for SSO. */
export const IDENTITY_SETTINGS: readonly SettingDeclaration[] = [
  {
    name: 'oidc-issuer',
    value: 'url',
    help: 'Issuer URL of the OpenID Connect provider for SSO, such as https://login.example.',
  },
  {
    name: 'oidc-client-id',
    value: 'id',
    help: 'OIDC client ID of this cluster. Tokens must have it as their audience. Required with --oidc-issuer. Register https://HOST/sign-in as the redirect URI.',
  },
  {
    name: 'oidc-client-secret-file',
    value: 'file',
    help: 'File with the OIDC client secret. Without a secret, central is a public client that only PKCE protects.',
  },
  {
    name: 'oidc-client-secret',
    hasFlag: false,
    inFile: false,
    help: 'OIDC client secret. It has no flag, because flags are visible in the process list.',
  },
  {
    name: 'oidc-cli-client-id',
    value: 'id',
    help: 'ID of the public OIDC client for `konor login`. Required if the --oidc-client-id client has a secret. Enable the device flow for it, or register http://127.0.0.1/callback as a redirect URI.',
  },
  {
    name: 'oidc-cli-client-secret-file',
    value: 'file',
    help: 'File with the secret of the CLI client, for a provider such as Google that requires one from desktop applications. Central publishes this secret without authentication.',
  },
  {
    name: 'oidc-audience',
    type: 'list',
    value: 'name',
    help: 'Additional token audience to accept. Repeatable.',
  },
  {
    name: 'oidc-name-claim',
    value: 'claim',
    fallback: 'email',
    help: 'Claim that identifies a user in the audit log, in change requests and in --person of API keys. Its value must never be reassigned to another user.',
  },
  {
    name: 'oidc-scope',
    type: 'list',
    value: 'scope',
    help: 'Scope to request in addition to openid, profile and email, such as groups. Repeatable.',
  },
]

/** Settings for exporting traces of changes. */
export const TRACE_SETTINGS: readonly SettingDeclaration[] = [
  {
    name: 'otlp-endpoint',
    value: 'url',
    help: 'OTLP/HTTP collector that receives a trace of each change, such as http://HOST:4318. Default: OTEL_EXPORTER_OTLP_ENDPOINT if OTEL_TRACES_EXPORTER is otlp, otherwise no tracing.',
  },
  {
    name: 'otlp-headers-file',
    value: 'file',
    help: 'File with HTTP headers for the collector, one NAME=VALUE per line.',
  },
]

/** The allowlist of URLs and programs that policy health checks can use. */
export const CHECK_SETTINGS: readonly SettingDeclaration[] = [
  {
    name: 'prometheus',
    value: 'url',
    help: 'Prometheus URL for health checks in policies, such as http://HOST:9090. If the URL contains a password, use the environment variable, because flags are visible in the process list.',
  },
  {
    name: 'check-url',
    type: 'list',
    value: 'name=url',
    help: 'URL that policies may check as `{ url: NAME }`. Policies cannot call other URLs. Repeatable. If the URL contains a password, use the environment variable, because flags are visible in the process list.',
  },
  {
    name: 'check-program',
    type: 'list',
    value: 'name=path',
    help: "Executable that policies may check as `{ program: NAME }`. Policies cannot run other executables. It runs as central's OS user, without arguments. Repeatable.",
  },
]

/** Settings for alert thresholds and receivers. */
export const ALERT_SETTINGS: readonly SettingDeclaration[] = [
  {
    name: 'alert-backup-age',
    type: 'duration',
    value: 'duration',
    help: 'Raise an alert when the last backup is older than this. The alert is inactive until central has recorded a backup. Default: 8d.',
  },
  {
    name: 'alert-receivers',
    value: 'file',
    help: 'YAML file that lists alert receivers: Slack, Teams, PagerDuty or email. The file contains secrets. Central reloads it when it changes.',
  },
  {
    name: 'alert-webhook',
    type: 'list',
    value: 'url',
    help: 'Webhook URL that receives signed alerts. It must use https, or http on loopback. Repeatable.',
  },
  {
    name: 'alert-webhook-secret-file',
    value: 'file',
    help: 'File with the webhook signing secret, at least 16 characters. Required with --alert-webhook. Each line is one secret, and central signs with all of them. Without this file, central signs Namespace notifications with `webhook.secret` from the data directory.',
  },
]

/** Settings for an agent that acts as a runner. */
export const RUNNER_SETTINGS: readonly SettingDeclaration[] = [
  {
    name: 'engine',
    type: 'list',
    value: 'name',
    help: `Make this agent a runner for an engine: ${ENGINES.join(', ')}. A runner plans and applies deployments, so it needs cloud credentials. Repeatable.`,
  },
  {
    name: 'argocd-allow',
    type: 'list',
    value: 'rule',
    help: 'Rule that limits the Argo CD Applications this runner creates, such as "project=shop path=/shop". A rule may also set namespace= and destination=. With a rule, the runner accepts only offers that use deliver. Without one, an offer may use any project.',
  },
]
