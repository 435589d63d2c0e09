import type { Command } from 'commander'
import { ERROR_CODES, errorPage, errorPageName, EXIT_MEANINGS } from '../../control/problem.ts'
import { generateOpenApi } from '../../api/generate-openapi.ts'
import { KINDS } from '../../kinds/kinds.ts'
import { manifestSchema } from '../../manifest/manifest-schema.ts'
import { releaseVersion } from '../program-version.ts'
import { renderClient } from './render-client.ts'
import { lessonOf } from '../verb.ts'
import { type Setting, type SettingSection, variableOf } from '../settings/setting.ts'
import { SETTINGS } from '../settings/settings.ts'
import { errors } from '../../../actors/vocabulary/errors/index.ts'
import type { ErrorSpec } from '../../../actors/vocabulary/errors/error-spec.ts'
import { AGENT_GAUGES } from '../../../agent/metrics/agent-metrics.ts'
import { COUNTERS, GAUGES, HISTOGRAMS } from '../../api/metrics/metric-table.ts'

/** Every generated file, by its path from `docs/reference`; `program` is the whole of `konor`. */
export async function renderReference(program: Command): Promise<ReadonlyMap<string, string>> {
  const pages = ERROR_CODES.map(code => [`errors/${errorPageName(code)}.md`, errorPage(code)] as const)
  const openApi = await generateOpenApi(releaseVersion())
  return new Map([
    ['cli.md', renderCliReference(program)],
    ['config.md', renderConfigReference()],
    ['errors/README.md', renderErrorIndex()],
    ['metrics.md', renderMetricsReference()],
    ['manifest.schema.json', `${JSON.stringify(manifestSchema(KINDS), null, 2)}\n`],
    ['openapi.json', openApi],
    ['../../runtime/client/api.generated.ts', renderClient(openApi)],
    ...pages,
  ])
}

/** `docs/reference/` of the project that this file was built in. */
export const REFERENCE_FOLDER = new URL('../../../../docs/reference/', import.meta.url)

/** The reference of the command line, from the command tree. */
function renderCliReference(program: Command): string {
  const exits = Object.entries(EXIT_MEANINGS).map(([code, meaning]) => `| ${code} | ${meaning} |`)
  return [
    '# `konor`: the command line',
    'Generated from the verbs themselves; see `konor VERB --help`.',
    'Answers go to standard output, everything else to standard error. With `-o json` standard output is JSON alone.',
    '## Global flags',
    optionsTable(program),
    'Each is also a `KONOR_` variable and a key of `konor.yaml`: see [the configuration reference](config.md).',
    '## Exit codes',
    ['| code | meaning |', '|---|---|', ...exits].join('\n'),
    'What only shows something (`get`, `describe`, `job show`) ends with 0, whatever it shows. Whether a change is through ' +
      'say `--wait`, `konor wait` and `konor rollout status`.',
    ...program.commands.flatMap(verb => sections(verb, 2)),
    '',
  ]
    .join('\n\n')
    .trimEnd()
    .concat('\n')
}

function sections(command: Command, depth: number): string[] {
  const lesson = lessonOf(command)
  const examples = lesson?.examples.map(([line, does]) => (does === '' ? line : `${line}   # ${does}`)) ?? []
  const hasOptions = command.options.length > 0
  return [
    `${'#'.repeat(depth)} \`${usageOf(command)}\``,
    command.description() || `${capital(command.summary())}.`,
    ...(command.registeredArguments.length > 0 ? [argumentsTable(command)] : []),
    ...(hasOptions ? [optionsTable(command)] : []),
    ...(examples.length > 0 ? [`\`\`\`sh\n${examples.join('\n')}\n\`\`\``] : []),
    ...(lesson === undefined ? [] : [`Next: ${lesson.next}`]),
    ...command.commands.flatMap(verb => sections(verb, depth + 1)),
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
  return [`| ${first} | |`, '|---|---|', ...lines].join('\n')
}

function row(name: string, text: string): string {
  return `| ${name.replaceAll('|', '\\|')} | ${text.replaceAll('|', '\\|')} |`
}

function capital(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1)
}

const TITLES: Readonly<Record<SettingSection, string>> = {
  client: 'All verbs',
  up: '`konor up`: a central',
  agent: '`konor agent`: the agent of a node',
}

/** The reference of every setting, from their one declaration. */
function renderConfigReference(): string {
  const sections = (Object.keys(TITLES) as SettingSection[]).flatMap(section => {
    const settings = SETTINGS.filter(setting => setting.section === section)
    const place = section === 'client' ? 'at the top' : `under \`${section}:\``
    return [`## ${TITLES[section]}`, `In \`konor.yaml\` they stand ${place}.`, settingsTable(settings)]
  })
  return [
    '# Configuration of the programs',
    'Generated from the declaration of the settings.',
    'A flag beats a variable, a variable beats `konor.yaml` (of the working directory, or named by `--config` or ' +
      '`KONOR_CONFIG`), the file beats the value that holds otherwise. Unknown keys are refused. A list is repeated as ' +
      'flag, separated by commas as variable, and a sequence in the file. A duration is written as `90s`, `1h30m` or ' +
      '`7d`; a number alone is seconds.',
    '```yaml\nurl: https://konor.example:7600\napi-key-file: ./admin.key\nup:\n  data: ./data\n  http: 127.0.0.1:7600\n' +
      'agent:\n  label: [zone=eu-1]\n```',
    ...sections,
    '## Contexts',
    '`konor context set NAME --url URL --api-key-file FILE` saves an address and the place of its key in ' +
      '`~/.config/konor/contexts.json` (mode 0600). A context that is named with `--context` or `KONOR_CONTEXT` beats ' +
      'other variables and the file; the current one (`konor context use`) fills only what nothing else says.',
    '## Other variables',
    '| variable | |\n|---|---|\n| `NO_COLOR` | no colours, when it is not empty |\n' +
      '| `KONOR_FAULT_POINT`, `KONOR_FAULT_COUNT_FILE` | arm a named fault point: for tests that crash a program |\n',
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
  return ['| flag | variable | key | type | otherwise | |', '|---|---|---|---|---|---|', ...rows].join('\n')
}

/** The list of all error codes, from the error table. */
function renderErrorIndex(): string {
  const rows = ERROR_CODES.map(code => {
    const { status, exit, retryable, title }: ErrorSpec = errors[code]
    const link = `[\`${code}\`](${errorPageName(code)}.md)`
    return `| ${link} | ${status} | ${exit} | ${retryable ? 'yes' : 'no'} | ${title} |`
  })
  return `# Errors

Generated from the error table. Every error has a stable code. REST answers it as a problem document (RFC 9457) with the
status below; \`konor\` prints it on standard error and ends with the exit code. Retryable means that the same request may
succeed later, unchanged.

| code | status | exit | retryable | |
|---|---|---|---|---|
${rows.join('\n')}
`
}

interface Declared {
  readonly help: string
  readonly labels: readonly string[]
}

/** The reference of all metrics, from their one declaration. */
function renderMetricsReference(): string {
  return `# Metrics

Generated from the declaration of the metrics. A central serves them at \`GET /metrics\` in the Prometheus text format; like
every route that tells of the cluster it needs an API key.

\`\`\`yaml
scrape_configs:
  - job_name: konor
    authorization: { credentials_file: /etc/prometheus/konor.key }
    static_configs: [{ targets: ['konor:7600'] }]
\`\`\`

${section('Counters', COUNTERS)}
${section('Gauges', GAUGES)}
${section('Histograms', HISTOGRAMS)}
${section('Gauges of an agent', AGENT_GAUGES)}
An agent serves them only with \`--metrics HOST:PORT\`, at \`GET /metrics\` and without a key. They name groups and programs and hold no
value. What the agent does not know has no series.
`
}

function section(title: string, table: Readonly<Record<string, Declared>>): string {
  const rows = Object.entries(table).map(
    ([name, { help, labels }]) =>
      `| \`${name}\` | ${labels.map(label => `\`${label}\``).join(', ')} | ${help} |`,
  )
  return `## ${title}\n\n| metric | labels | |\n|---|---|---|\n${rows.join('\n')}\n`
}
