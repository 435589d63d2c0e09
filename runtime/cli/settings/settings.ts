import {
  ALERT_SETTINGS,
  CHECK_SETTINGS,
  IDENTITY_SETTINGS,
  JOURNAL_SETTINGS,
  RUNNER_SETTINGS,
  TRACE_SETTINGS,
} from './service-declarations.ts'
import type { Setting, SettingDeclaration, SettingSection } from './setting.ts'

const OUTPUT_FORMATS = ['table', 'wide', 'json', 'jsonl', 'yaml', 'name', 'svg', 'xstate'] as const
export const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'silent'] as const

const DATA: SettingDeclaration = {
  name: 'data',
  value: 'dir',
  help: 'Data directory. Default: /var/lib/konor for root, otherwise ~/.local/share/konor.',
}

const SWARM_BOOTSTRAP: SettingDeclaration = {
  name: 'swarm-bootstrap',
  type: 'list',
  value: 'host:port',
  help: 'Bootstrap node of a private DHT to use instead of the public hyperswarm DHT. Requires --swarm. Repeatable.',
}

const LOG_LEVEL: SettingDeclaration = {
  name: 'log-level',
  type: 'choice',
  choices: LOG_LEVELS,
  fallback: 'info',
  help: 'Minimum level of the log on standard error.',
}

const CLIENT_SETTINGS: readonly SettingDeclaration[] = [
  {
    name: 'url',
    value: 'url',
    fallback: 'http://127.0.0.1:7600',
    help: 'URL of any central. Separate several URLs with commas to try them in order.',
  },
  {
    name: 'api-key-file',
    value: 'file',
    help: 'File that contains the API key. For a loopback URL, the default is admin.key in KONOR_DATA or in the default data directory.',
  },
  {
    name: 'api-key',
    hasFlag: false,
    inFile: false,
    help: 'API key. It has no flag, because flags are visible in the process list.',
  },
  {
    name: 'context',
    value: 'name',
    help: 'Saved context to use. See `konor context`.',
  },
  {
    name: 'output',
    type: 'choice',
    short: 'o',
    value: 'format',
    choices: OUTPUT_FORMATS,
    fallback: 'table',
    help: 'Output format. svg applies to statecharts and dependencies, and xstate to statecharts.',
  },
  {
    name: 'timeout',
    type: 'duration',
    value: 'duration',
    help: 'How long to wait, such as 90s or 10m. Default: 30s for a request, 5m for an engine plan, 15m for a rollout that needs a manual action, and no limit for other rollouts.',
  },
  {
    name: 'message',
    value: 'text',
    inFile: false,
    help: 'Reason for a change. The job, the audit log and the log of central record it. Tables show its first line.',
  },
  {
    name: 'no-color',
    type: 'switch',
    help: 'Disable colors. NO_COLOR has the same effect.',
  },
  {
    name: 'quiet',
    type: 'switch',
    short: 'q',
    help: 'Print only errors on standard error, without warnings, notes or progress.',
  },
  {
    name: 'verbose',
    type: 'switch',
    short: 'v',
    help: 'Also print API requests and the causes of errors.',
  },
  {
    name: 'config',
    value: 'file',
    inFile: false,
    help: 'Configuration file. Default: `konor.yaml` in the working directory, if it exists.',
  },
]

const CENTRAL_SETTINGS: readonly SettingDeclaration[] = [
  DATA,
  {
    name: 'http',
    value: 'host:port',
    fallback: '127.0.0.1:7600',
    help: 'Listen address for the API and the web UI.',
  },
  {
    name: 'link',
    value: 'host:port',
    fallback: '127.0.0.1:7601',
    help: 'Listen address for agent connections.',
  },
  {
    name: 'gossip',
    value: 'host:port',
    fallback: '127.0.0.1:7602',
    help: 'Listen address for gossip, UDP and TCP on one port. Port 0 selects a free port. A wildcard address requires --advertise.',
  },
  {
    name: 'gossip-preset',
    type: 'choice',
    choices: ['lan', 'safe', 'fast', 'wan'],
    fallback: 'lan',
    help: 'Failure detection timing for the whole cluster. Use lan for one site, safe for machines that pause, fast for quicker detection at twice the traffic, and wan for several sites.',
  },
  {
    name: 'advertise',
    value: 'host:port',
    help: 'Link address to put in join tokens. Agents also use its host for gossip. Required if --link or --gossip is a wildcard address.',
  },
  ...JOURNAL_SETTINGS,
  {
    name: 'swarm',
    type: 'switch',
    help: 'Let agents without a route to central connect through hyperswarm. Start those agents with --swarm too.',
  },
  SWARM_BOOTSTRAP,
  {
    name: 'keep-history',
    type: 'duration',
    value: 'duration',
    help: "Retention period for journal records and their audit entries, such as 400d. Older records remain only in backups. Set the same value on every central, because the leader's value applies. Default: keep all records.",
  },
  {
    name: 'tls-cert',
    value: 'file',
    help: 'TLS certificate chain for the API, in PEM format.',
  },
  {
    name: 'tls-key',
    value: 'file',
    help: 'TLS private key for the API, in PEM format.',
  },
  {
    name: 'insecure-http',
    type: 'switch',
    help: 'Allow the API to listen on a non-loopback address without TLS.',
  },
  {
    name: 'label',
    value: 'name[=color]',
    help: 'Environment name and color that the web UI displays, such as production=crimson or staging=#2a6f97.',
  },
  {
    name: 'rate-limit',
    type: 'count',
    value: 'count',
    fallback: '5000',
    help: 'Maximum requests per second for each API key. Central returns 429 above this rate.',
  },
  {
    name: 'analytics-keep-fine',
    type: 'duration',
    value: 'duration',
    fallback: '1h',
    help: 'Retention of node health data at 10-second resolution.',
  },
  {
    name: 'analytics-keep-minutes',
    type: 'duration',
    value: 'duration',
    fallback: '24h',
    help: 'Retention of node health data at 1-minute resolution.',
  },
  {
    name: 'analytics-keep-hours',
    type: 'duration',
    value: 'duration',
    fallback: '30d',
    help: 'Retention of node health data at 1-hour resolution.',
  },
  {
    name: 'strict-access',
    type: 'switch',
    help: 'In an upgraded cluster, end the exemption of earlier keys and Teams from strict access, for good. A new cluster is always strict.',
  },
  {
    name: 'operators',
    value: 'team',
    help: 'Team whose members have every permission of the root key, except to rotate it. Set the same value on every central.',
  },
  ...ALERT_SETTINGS,
  {
    name: 'notify-host',
    type: 'list',
    value: 'host',
    help: 'HOST or HOST:PORT that Namespaces may send change request notifications to. Repeatable. Default: any host.',
  },
  {
    name: 'cors-origin',
    type: 'list',
    value: 'url',
    help: 'Exact origin, such as https://portal.example, whose pages may call the API with a key or a bearer token. Repeatable. Default: none.',
  },
  {
    name: 'public-url',
    value: 'url',
    help: 'External URL of the web UI, such as https://konor.example or https://tools.example/konor. Notifications link to it, and central also serves requests under its path.',
  },
  ...IDENTITY_SETTINGS,
  ...CHECK_SETTINGS,
  ...TRACE_SETTINGS,
  LOG_LEVEL,
]

const AGENT_SETTINGS: readonly SettingDeclaration[] = [
  {
    name: 'token',
    type: 'list',
    value: 'token',
    help: 'Join token. Repeat the flag for several groups. The agent needs each token only once. Prefer --token-file, because flags are visible in the process list.',
  },
  {
    name: 'token-file',
    type: 'list',
    value: 'file',
    help: 'File that contains a join token. You can delete the file after the agent joins. Repeatable.',
  },
  DATA,
  {
    name: 'socket',
    value: 'path',
    help: 'Socket for local processes. Default: /run/konor/konor.sock for root, otherwise $XDG_RUNTIME_DIR/konor.sock.',
  },
  {
    name: 'socket-group',
    value: 'group',
    help: "Name or ID of the Unix group that may use the socket. Default: the agent's group.",
  },
  {
    name: 'socket-mode',
    value: 'mode',
    help: 'File mode of the socket. 0666 allows every user. Default: 0660 (owner and group).',
  },
  {
    name: 'group-socket',
    type: 'list',
    value: 'group=path',
    help: 'Serve a group only on its own socket, with mode 0660. Several groups may share a path.',
  },
  {
    name: 'group-socket-owner',
    type: 'list',
    value: 'group=unix-group',
    help: "Name or ID of the Unix group that owns a --group-socket. Default: the agent's group.",
  },
  {
    name: 'seal-key-file',
    value: 'file',
    help: "File with the key that encrypts the agent's data on disk. Default: a key file in the data directory.",
  },
  {
    name: 'name',
    value: 'name',
    help: 'Node name. Default: the host name.',
  },
  {
    name: 'label',
    type: 'list',
    value: 'key=value',
    help: 'Node label. Repeatable. Labels persist across restarts, and an empty value removes them all. Group selectors ignore these labels and match only labels from the join token.',
  },
  {
    name: 'gossip',
    value: 'ip:port',
    help: 'Listen address for gossip, UDP and TCP. Default: the local address that routes to central, on port 7602 or a free port.',
  },
  {
    name: 'metrics',
    value: 'host:port',
    help: 'Listen address for /metrics, /health and /health/ready. These endpoints require no API key. They expose group and process names, but no values. Default: disabled.',
  },
  ...RUNNER_SETTINGS,
  {
    name: 'apps',
    value: 'file',
    help: "konta configuration file. The agent deploys this server's Docker Compose applications from Git, and central can show and control them.",
  },
  {
    name: 'apps-data',
    value: 'dir',
    help: 'Directory for the releases and state of --apps. Default: /var/lib/konta.',
  },
  {
    name: 'swarm',
    type: 'switch',
    help: 'Connect to central through hyperswarm instead of the addresses in the token. Start central with --swarm too.',
  },
  SWARM_BOOTSTRAP,
  {
    name: 'cloud-metadata',
    type: 'switch',
    help: "Read the region, zone and instance type from the cloud's metadata service once at startup. The agent detects the cloud provider from the firmware.",
  },
  LOG_LEVEL,
]

/** The single source of all settings: flags, variables, `konor.yaml` and docs/reference/config.md. */
export const SETTINGS: readonly Setting[] = [
  ...inSection('client', CLIENT_SETTINGS),
  ...inSection('up', CENTRAL_SETTINGS),
  ...inSection('agent', AGENT_SETTINGS),
]

function inSection(section: SettingSection, declared: readonly SettingDeclaration[]): readonly Setting[] {
  return declared.map(setting => ({ type: 'text', ...setting, section }))
}
