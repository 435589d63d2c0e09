import type { Command } from 'commander'
import { ERROR_CODES, errorPage, errorPageName, EXIT_MEANINGS } from '../../core/contract/problem.ts'
import { generateOpenApi } from '../../server/api/generate-openapi.ts'
import { manifestSchema } from '../../core/manifest/manifest-schema.ts'
import { releaseVersion } from '../program-version.ts'
import { renderClient } from './render-client.ts'
import { renderProtectionReference } from './render-protection.ts'
import { capitalized, descriptionOf } from '../command-help.ts'
import { type Setting, type SettingSection, variableOf } from '../settings/setting.ts'
import { SETTINGS } from '../settings/settings.ts'
import { errors } from '../../../actors/domain/errors/index.ts'
import type { ErrorSpec } from '../../../actors/domain/errors/error-spec.ts'
import { AGENT_COUNTERS, AGENT_GAUGES } from '../../../agent/metrics/agent-metrics.ts'
import { COUNTERS, GAUGES, HISTOGRAMS } from '../../server/api/metrics/metric-table.ts'
import { KINDS } from '../../kinds.ts'
import type { CliCommand } from '../cli-command.ts'

/**
 * Returns every generated file, keyed by its path relative to `docs/reference`. `program` is the full `konor` command
 * tree.
 */
export async function renderReference(program: CliCommand): Promise<ReadonlyMap<string, string>> {
  const pages = ERROR_CODES.map(code => [`errors/${errorPageName(code)}.md`, errorPage(code)] as const)
  const openApi = await generateOpenApi(releaseVersion(), KINDS)
  return new Map([
    ['cli.md', renderCliReference(program)],
    ['config.md', renderConfigReference()],
    ['errors/README.md', renderErrorIndex()],
    ['metrics.md', renderMetricsReference()],
    ['protection.md', renderProtectionReference()],
    ['manifest.schema.json', `${JSON.stringify(manifestSchema(KINDS), null, 2)}\n`],
    ['openapi.json', openApi],
    ['../../runtime/client/api.generated.ts', renderClient(openApi)],
    ...pages,
  ])
}

/** `docs/reference/` in the checkout that built this file. */
export const REFERENCE_FOLDER = new URL('../../../../docs/reference/', import.meta.url)

function renderCliReference(program: CliCommand): string {
  const exits = Object.entries(EXIT_MEANINGS).map(([code, meaning]) => `| ${code} | ${meaning} |`)
  return [
    '# CLI reference',
    'This page is generated from the definitions of the `konor` commands. `konor COMMAND --help` prints the same information.',
    'Results go to standard output. Notes, progress and errors go to standard error. With `-o json`, standard output contains only JSON. Tables show ages such as `3m`, and `-o wide` shows timestamps. On a terminal, a table wraps cells to fit the width, and names any columns that it hides. Pipes and `-o wide` get whole rows.',
    '## Global options',
    optionsTable(program),
    'Each option is also a `KONOR_` environment variable, and most are keys in `konor.yaml`. See the [configuration reference](config.md).',
    '## Exit codes',
    ['| code | meaning |', '|---|---|', ...exits].join('\n'),
    'Read commands (`get`, `describe`, `job show`) exit with code 0 regardless of the state that they show. To check whether a change succeeded, ' +
      'use `--wait`, `konor wait` or `konor rollout status`.',
    ...program.commands.flatMap(subcommand => sections(subcommand, 2)),
    '',
  ]
    .join('\n\n')
    .trimEnd()
    .concat('\n')
}

function sections(command: CliCommand, depth: number): string[] {
  const examples = command.examples.map(([line, does]) => `# ${capitalized(does)}\n${line}`)
  const hasOptions = command.options.length > 0
  return [
    `${'#'.repeat(depth)} \`${usageOf(command)}\``,
    descriptionOf(command),
    ...(command.registeredArguments.length > 0 ? [argumentsTable(command)] : []),
    ...(hasOptions ? [optionsTable(command)] : []),
    ...(examples.length > 0 ? [`\`\`\`sh\n${examples.join('\n')}\n\`\`\``] : []),
    ...(command.nextStep === undefined ? [] : [`Next: ${command.nextStep}`]),
    ...command.commands.flatMap(subcommand => sections(subcommand, depth + 1)),
  ]
}

function usageOf(command: Command): string {
  const words: string[] = []
  for (let at: Command | null = command; at !== null; at = at.parent) words.unshift(at.name())
  const operands = command.registeredArguments.map(argument => {
    const name = argument.variadic ? `${argument.name()}...` : argument.name()
    return argument.required ? `<${name}>` : `[${name}]`
  })
  return [...words, ...operands].join(' ')
}

function argumentsTable(command: Command): string {
  const rows = command.registeredArguments.map(argument =>
    row(`\`${argument.name()}\``, argument.description),
  )
  return table('argument', rows)
}

function optionsTable(command: Command): string {
  return table(
    'flag',
    command.options.map(option => row(`\`${option.flags}\``, option.description)),
  )
}

function table(first: string, lines: readonly string[]): string {
  return [`| ${first} | description |`, '|---|---|', ...lines].join('\n')
}

function row(name: string, text: string): string {
  return `| ${name.replaceAll('|', '\\|')} | ${text.replaceAll('|', '\\|')} |`
}

const TITLES: Readonly<Record<SettingSection, string>> = {
  client: 'All commands',
  up: 'Central (`konor up`)',
  agent: 'Agent (`konor agent`)',
}

function renderConfigReference(): string {
  const sections = (Object.keys(TITLES) as SettingSection[]).flatMap(section => {
    const settings = SETTINGS.filter(setting => setting.section === section)
    const place = section === 'client' ? 'at the top level' : `under \`${section}:\``
    return [
      `## ${TITLES[section]}`,
      `In \`konor.yaml\`, put these settings ${place}.`,
      settingsTable(settings),
    ]
  })
  return [
    '# Configuration reference',
    'This page is generated from the definitions of the settings.',
    'The order of precedence is flag, environment variable, `konor.yaml`, default. `konor` reads `konor.yaml` from the working directory, ' +
      'unless `--config` or `KONOR_CONFIG` specifies another file. It rejects unknown keys.',
    'For a list, repeat the flag, separate the items with commas in the variable, or use a YAML sequence in the file. ' +
      'Write a duration as `90s`, `1h30m` or `7d`. A plain number means seconds.',
    '```yaml\nurl: https://konor.example:7600\napi-key-file: ./admin.key\nup:\n  data: ./data\n  http: 127.0.0.1:7600\n' +
      'agent:\n  label: [zone=eu-1]\n```',
    ...sections,
    '## Contexts',
    '`konor context set NAME --url URL --api-key-file FILE` saves a URL and the path of its API key file in ' +
      '`~/.config/konor/contexts.json` (mode 0600). A context that you select with `--context` or `KONOR_CONTEXT` overrides ' +
      'other variables and the file. The current context (`konor context use`) applies only to settings that have no other source.',
    '## Where a key goes',
    'The key of a context goes only to the URLs of that context, so list every central in it. ' +
      'If `--url`, `KONOR_URL` or the file selects another central, `konor` uses your sign-in there, or the only context with a key for it. ' +
      'On loopback, it then tries the local `admin.key`, unless `KONOR_API_KEY` or `KONOR_API_KEY_FILE` is set and empty.',
    'Anyone can put a `konor.yaml` into a repository. Unless `--config` or `KONOR_CONFIG` names the file, or it is in `/etc/konor`, these limits apply:',
    '| the file sets | limit |\n|---|---|\n' +
      '| `url` or `context`, outside loopback and outside the current context | That central gets no `KONOR_API_KEY`, and no key file from outside the directory unless a context pairs the two. `konor login` and `konor context set` need `--url` for a new central. |\n' +
      '| `api-key-file`, to the key of a context | The key goes only to the URLs of that context, or to loopback. |\n' +
      '| `journal`, `oidc-issuer` or `otlp-endpoint`, outside loopback | That server gets no secret from a variable or from outside the directory. |\n' +
      '| `oidc-cli-client-secret-file` | The file must be in the directory, because central publishes it. |\n' +
      '| `token` or `token-file`, for a central outside loopback | The agent cannot have an `engine`. |',
    '## Other variables',
    '| variable | description |\n|---|---|\n| `NO_COLOR` | Disables colors when it is not empty. |\n' +
      '| `KONOR_FAULT_POINT`, `KONOR_FAULT_COUNT_FILE` | Enable a named fault point, for crash tests. |\n',
  ]
    .join('\n\n')
    .trimEnd()
    .concat('\n')
}

function settingsTable(settings: readonly Setting[]): string {
  const rows = settings.map(setting => {
    const flag = setting.hasFlag === false ? '' : `\`--${setting.name}\``
    const key = setting.inFile === false ? '' : `\`${setting.name}\``
    const choices = setting.choices === undefined ? '' : ` One of ${setting.choices.join(', ')}.`
    const fallback = setting.fallback === undefined ? '' : `\`${setting.fallback}\``
    return `| ${flag} | \`${variableOf(setting)}\` | ${key} | ${setting.type} | ${fallback} | ${setting.help}${choices} |`
  })
  return [
    '| flag | variable | key | type | default | description |',
    '|---|---|---|---|---|---|',
    ...rows,
  ].join('\n')
}

function renderErrorIndex(): string {
  const rows = ERROR_CODES.map(code => {
    const { status, exit, retryable, title }: ErrorSpec = errors[code]
    const link = `[\`${code}\`](${errorPageName(code)}.md)`
    return `| ${link} | ${status} | ${exit} | ${retryable ? 'yes' : 'no'} | ${title} |`
  })
  return `# Errors

This page is generated from the error table. Every error has a stable code. The API returns a problem document (RFC 9457) with the
HTTP status below. \`konor\` prints the error on standard error and exits with the exit code below. Retryable means that the same request may
succeed later, unchanged.

| code | status | exit | retryable | description |
|---|---|---|---|---|
${rows.join('\n')}
`
}

interface Declared {
  readonly help: string
  readonly labels: readonly string[]
}

function renderMetricsReference(): string {
  return `# Metrics

This page is generated from the definitions of the metrics. Central serves them at \`GET /metrics\` in the Prometheus text format.
The endpoint requires an API key.

\`\`\`yaml
scrape_configs:
  - job_name: konor
    authorization: { credentials_file: /etc/prometheus/konor.key }
    static_configs: [{ targets: ['konor:7600'] }]
\`\`\`

${section('Counters', COUNTERS)}
${section('Gauges', GAUGES)}
${section('Histograms', HISTOGRAMS)}
${section('Agent counters', AGENT_COUNTERS)}
${section('Agent gauges', AGENT_GAUGES)}
An agent serves its counters and gauges at \`GET /metrics\` only if you start it with \`--metrics HOST:PORT\`. The endpoint requires no API key. The gauges contain
group and process names, but no configuration values. The agent omits a series whose value is unknown.
`
}

function section(title: string, table: Readonly<Record<string, Declared>>): string {
  const rows = Object.entries(table).map(
    ([name, { help, labels }]) =>
      `| \`${name}\` | ${labels.map(label => `\`${label}\``).join(', ')} | ${help} |`,
  )
  return `## ${title}\n\n| metric | labels | description |\n|---|---|---|\n${rows.join('\n')}\n`
}
