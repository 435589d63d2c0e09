import { ENGINES } from '../../../actors/vocabulary/engine-plan.ts'
import type { Setting } from './setting.ts'

/** Where a central keeps what it knows, and what it shares with others that keep it there, too. */
export const JOURNAL_SETTINGS: readonly Setting[] = [
  {
    name: 'journal',
    section: 'up',
    type: 'text',
    value: 'url',
    fallback: 'sqlite:',
    help: 'The journal. `sqlite:` keeps it in the data directory, for one central; `nats://HOST:PORT[,…]` on servers of NATS JetStream, for several.',
  },
  {
    name: 'journal-name',
    section: 'up',
    type: 'text',
    value: 'name',
    fallback: 'konor',
    help: 'Parts clusters that keep their journals on the same servers of NATS.',
  },
  {
    name: 'cluster-key',
    section: 'up',
    type: 'text',
    value: 'file',
    help: 'The key that all centrals of a cluster have, as `konor cluster-key` makes it; needed with a journal on NATS.',
  },
  {
    name: 'value-keys',
    section: 'up',
    type: 'text',
    value: 'file',
    help: 'The keys that seal values, made when it is not there: values.keys in the data directory, unless given. Several centrals name one file on storage that they share.',
  },
  {
    name: 'nats-creds',
    section: 'up',
    type: 'text',
    value: 'file',
    help: 'A credentials file for the servers of NATS.',
  },
  {
    name: 'nats-tls-ca',
    section: 'up',
    type: 'text',
    value: 'file',
    help: 'Who signed the certificates of the servers of NATS, PEM; with it only TLS is spoken.',
  },
  {
    name: 'nats-max-file-store',
    section: 'up',
    type: 'text',
    value: 'size',
    help: 'What each server of NATS may store, as in its max_file_store: 50GB. Servers do not tell it; central warns when the journal takes three quarters of it.',
  },
  {
    name: 'advertise-http',
    section: 'up',
    type: 'text',
    value: 'url',
    help: 'Where the other centrals reach REST here, as in https://konor-1:7600; what was bound, unless given.',
  },
  {
    name: 'audit-log',
    section: 'up',
    type: 'text',
    value: 'file',
    help: 'Appends one JSON line to this file for each audit entry, denied request, preview and secret read. Give each central its own file.',
  },
]

/** Settings of `konor up` for people who sign in through an identity provider. */
export const IDENTITY_SETTINGS: readonly Setting[] = [
  {
    name: 'oidc-issuer',
    section: 'up',
    type: 'text',
    value: 'url',
    help: 'The OpenID Connect provider whose people may sign in and send tokens, as it calls itself: https://login.example.',
  },
  {
    name: 'oidc-client-id',
    section: 'up',
    type: 'text',
    value: 'id',
    help: 'What the provider calls this cluster: tokens must be for it. Needed with --oidc-issuer. Register https://HOST/sign-in there as the address to return to.',
  },
  {
    name: 'oidc-client-secret-file',
    section: 'up',
    type: 'text',
    value: 'file',
    help: 'A file with the secret that the provider gave this client; without one it is a public client, which PKCE alone protects.',
  },
  {
    name: 'oidc-client-secret',
    section: 'up',
    type: 'text',
    hasFlag: false,
    inFile: false,
    help: 'That secret itself; there is no flag, because everybody can see the flags of a process.',
  },
  {
    name: 'oidc-cli-client-id',
    section: 'up',
    type: 'text',
    value: 'id',
    help: 'The client that `konor login` signs in as: a public one. Needed when that of --oidc-client-id has a secret. Allow it the device flow, or http://127.0.0.1/callback as the address to return to.',
  },
  {
    name: 'oidc-cli-client-secret-file',
    section: 'up',
    type: 'text',
    value: 'file',
    help: 'A file with the secret of that client, for a provider such as Google that requires one from desktop applications. Central gives this secret to anybody who asks.',
  },
  {
    name: 'oidc-audience',
    section: 'up',
    type: 'list',
    value: 'name',
    help: 'Another name that tokens may be for, besides that of the client; repeatable.',
  },
  {
    name: 'oidc-name-claim',
    section: 'up',
    type: 'text',
    value: 'claim',
    fallback: 'email',
    help: 'The claim that people are known by: in the audit, in requests, and as the --person of API keys. It must never pass to somebody else.',
  },
  {
    name: 'oidc-scope',
    section: 'up',
    type: 'list',
    value: 'scope',
    help: 'What is asked for besides openid, profile and email, such as groups; repeatable.',
  },
]

/** Where the traces of changes go. */
export const TRACE_SETTINGS: readonly Setting[] = [
  {
    name: 'otlp-endpoint',
    section: 'up',
    type: 'text',
    value: 'url',
    help: 'Sends a trace of each change to this collector by OTLP/HTTP, as in http://HOST:4318. Without it, OTEL_EXPORTER_OTLP_ENDPOINT counts where OTEL_TRACES_EXPORTER is otlp; else there are no traces.',
  },
  {
    name: 'otlp-headers-file',
    section: 'up',
    type: 'text',
    value: 'file',
    help: 'A file with headers for the collector, NAME=VALUE on each line.',
  },
]

/** All that the checks of policies can make a central ask or run. */
export const CHECK_SETTINGS: readonly Setting[] = [
  {
    name: 'prometheus',
    section: 'up',
    type: 'text',
    value: 'url',
    help: 'Where the checks of policies ask Prometheus, as in http://HOST:9090. With a user and password in it, prefer the variable: flags are visible.',
  },
  {
    name: 'check-url',
    section: 'up',
    type: 'list',
    value: 'name=url',
    help: 'An address that policies may check as `{ url: NAME }`; repeatable. They can call no other. With a user and password in it, prefer the variable: flags are visible.',
  },
  {
    name: 'check-program',
    section: 'up',
    type: 'list',
    value: 'name=path',
    help: 'A program that policies may check as `{ program: NAME }`; repeatable. They can run no other. It runs as the user of central, without arguments.',
  },
]

/** When alerts are raised, and where they are sent. */
export const ALERT_SETTINGS: readonly Setting[] = [
  {
    name: 'alert-backup-age',
    section: 'up',
    type: 'duration',
    value: 'duration',
    help: 'How old the last backup may be before it is an alert: 8d, unless given. There is no alert while no backup is known.',
  },
  {
    name: 'alert-receivers',
    section: 'up',
    type: 'text',
    value: 'file',
    help: 'A YAML file that says where people hear of alerts: Slack, Teams, PagerDuty, mail. It holds secrets; SIGHUP reads it anew.',
  },
  {
    name: 'alert-webhook',
    section: 'up',
    type: 'list',
    value: 'url',
    help: 'Where alerts are sent, signed: https, or http on this machine. Repeatable.',
  },
  {
    name: 'alert-webhook-secret-file',
    section: 'up',
    type: 'text',
    value: 'file',
    help: 'A file with the secret that webhooks are signed with, 16 characters or more; needed with --alert-webhook. Several lines are several secrets, and all of them sign. Without one, what namespaces send is signed with `webhook.secret` of the data directory.',
  },
]

/** What an agent may do as a runner of deployments. */
export const RUNNER_SETTINGS: readonly Setting[] = [
  {
    name: 'engine',
    section: 'agent',
    type: 'list',
    value: 'name',
    help: `One of ${ENGINES.join(', ')}: this agent plans and applies deployments with it, and has the keys of the cloud for that.`,
  },
  {
    name: 'argocd-allow',
    section: 'agent',
    type: 'list',
    value: 'rule',
    help: 'Such as "project=shop path=/shop", also with namespace= and destination=: this runner creates only the Argo CD Applications that a rule allows, and takes only offers with deliver. Without a rule an offer may name any project.',
  },
]
