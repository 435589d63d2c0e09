import { existsSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import {
  HOOK_NAMES,
  type HookName,
  type KontaSettings,
  LOG_FORMATS,
  LOG_LEVELS,
  type Receiver,
  type RepositorySettings,
} from '../../konta/settings.ts'
import type { Reloads } from '../../lib/ports/reloads.ts'
import { WEBHOOK_SECRET_LENGTH_MIN, webhookOf, WEBHOOKS_MAX, webhookUrl } from '../../lib/webhook/webhook.ts'
import { readText } from '../text-file.ts'
import { durationMs, parseDuration } from '../../../actors/domain/duration.ts'
import { findMisleadingSpace } from '../../lib/text/no-break-spaces.ts'
import { withLineFeeds } from '../../lib/text/line-feeds.ts'

const REPOSITORY = ['name', 'url', 'branch', 'path', 'interval', 'token', 'token_file', 'commit_from']
const KNOWN = {
  root: [
    'version',
    'repository',
    'repositories',
    'deploy',
    'hooks',
    'logging',
    'webhook',
    'secrets',
    'notify',
  ],
  deploy: [
    'atomic',
    'remove_orphans',
    'health_timeout',
    'build_timeout',
    'job_timeout',
    'heal',
    'follow_tags',
  ],
  logging: ['level', 'format'],
}

export type Environment = Readonly<Record<string, string | undefined>>

/** Reads the settings and reports all problems at once. */
export async function readSettings(file: string, env: Environment): Promise<KontaSettings> {
  const { Lexer, parse } = await import('yaml')
  if (!existsSync(file))
    throw new KonorError('KONOR_CLI_FILE_UNREADABLE', `configuration file ${file} not found`, {
      help: 'Create it as described in `docs/guides/konta/compose-apps.md`, or specify another file with `--config FILE`.',
    })
  const text = withLineFeeds(readText(file, 'the configuration'))
  const space = findMisleadingSpace(text, Lexer)
  if (space !== undefined) throw invalid(file, [`line ${space.line}: ${space.message}`])
  let found: unknown
  try {
    found = parse(text)
  } catch (cause) {
    throw invalid(file, [`invalid YAML: ${(cause as Error).message}`])
  }
  const reader = new FieldReader()
  const root = reader.map(found, '', KNOWN.root)
  const deploy = reader.map(root['deploy'] ?? {}, 'deploy', KNOWN.deploy)
  const secrets = reader.map(root['secrets'] ?? {}, 'secrets', ['age_key_file'])
  const webhook = reader.map(root['webhook'] ?? {}, 'webhook', ['secret_file'])
  const logging = reader.map(root['logging'] ?? {}, 'logging', KNOWN.logging)
  if (!reader.flag(deploy, 'deploy', 'atomic'))
    reader.problems.push('deploy.atomic: releases are always atomic; remove this setting')
  if ((root['version'] ?? 'v1') !== 'v1') reader.problems.push('version: expected v1')
  const several = readRepositories(root, reader)
  const settings = {
    repositories: several.map(([fields, place]) => readRepository(fields, place, reader, env)),
    intervalMs: Math.min(...several.map(([fields, place]) => reader.time(fields, place, 'interval', '2m'))),
    healthTimeoutMs: reader.time(deploy, 'deploy', 'health_timeout', '2m'),
    buildTimeoutMs: reader.time(deploy, 'deploy', 'build_timeout', '1h'),
    jobTimeoutMs: reader.time(deploy, 'deploy', 'job_timeout', '1h'),
    followTags: reader.flag({ follow_tags: deploy['follow_tags'] ?? false }, 'deploy', 'follow_tags'),
    notify: readReceivers(root['notify'] ?? [], reader),
    heal: reader.flag(deploy, 'deploy', 'heal'),
    removeOrphans: reader.flag(deploy, 'deploy', 'remove_orphans'),
    logging: {
      level: reader.choice({ level: 'info', ...logging }, 'logging', 'level', LOG_LEVELS),
      format: reader.choice(logging, 'logging', 'format', LOG_FORMATS),
    },
    hooks: readHooks(reader.map(root['hooks'] ?? {}, 'hooks', HOOK_NAMES), reader),
  }
  refuseDuplicateNames(settings.repositories, reader)
  const ageKeyFile = reader.text(secrets, 'secrets', 'age_key_file')
  if (reader.problems.length > 0) throw invalid(file, reader.problems)
  const secret = env['KONTA_WEBHOOK_SECRET'] ?? readSecret(webhook, 'secret_file')
  return {
    ...settings,
    ...(secret === undefined ? {} : { webhookSecret: secret }),
    ...(ageKeyFile === '' ? {} : { ageKeyFile }),
  }
}

/**
 * Returns a getter for the settings from startup or the last valid reload. A reload that changes them calls
 * `onChanged`. The getter re-reads token files on each call.
 */
export async function reloadedSettings(
  file: string,
  env: Environment,
  reloads: Reloads,
  onChanged: () => void,
): Promise<() => KontaSettings> {
  let settings = await readSettings(file, env)
  reloads.add('the application settings', async () => {
    const before = settings
    settings = await readSettings(file, env)
    if (isDeepStrictEqual(settings, before)) return false
    onChanged()
    return true
  })
  return () => {
    settings = { ...settings, repositories: settings.repositories.map(withRenewedToken) }
    return settings
  }
}

/** Retains the previous token if the file is missing or empty, because a write may be in progress. */
function withRenewedToken(repository: RepositorySettings): RepositorySettings {
  try {
    const token = readSecret({ token_file: repository.tokenFile }, 'token_file') ?? ''
    return token === '' ? repository : { ...repository, token }
  } catch {
    return repository
  }
}

function readRepositories(root: Fields, reader: FieldReader): readonly (readonly [Fields, string])[] {
  const several = root['repositories']
  if (several === undefined)
    return [[reader.map(root['repository'] ?? {}, 'repository', REPOSITORY), 'repository']]
  if (root['repository'] !== undefined)
    reader.problems.push('repository: cannot be combined with repositories; move it into that list')
  if (!Array.isArray(several) || several.length === 0) {
    reader.problems.push('repositories: expected a list')
    return []
  }
  return several.map((one: unknown, index) => {
    const place = `repositories[${index}]`
    return [reader.map(one, place, REPOSITORY), place]
  })
}

function readRepository(
  fields: Fields,
  place: string,
  reader: FieldReader,
  env: Environment,
): RepositorySettings {
  const { problems } = reader
  const { url, ...own } = withoutPassword(reader.text(fields, place, 'url'))
  if (url === '') problems.push(`${place}.url: expected a Git repository URL`)
  // Git would parse a leading dash as an option.
  if (url.startsWith('-')) problems.push(`${place}.url: must not start with -`)
  const branch = reader.text(fields, place, 'branch', 'main')
  if (!/^[\w][\w./-]*$/.test(branch) || branch.includes('..'))
    problems.push(`${place}.branch: expected a branch name`)
  const path = reader.text(fields, place, 'path').replace(/^[/.]+|\/+$/g, '')
  if (path.split('/').includes('..')) problems.push(`${place}.path: expected a folder in the repository`)
  const from = fields['commit_from']
  const entry = reader.map(from ?? {}, `${place}.commit_from`, ['group', 'key'])
  const commitFrom = {
    group: reader.text(entry, `${place}.commit_from`, 'group'),
    key: reader.text(entry, `${place}.commit_from`, 'key', 'commit'),
  }
  if (from !== undefined && commitFrom.group === '')
    problems.push(`${place}.commit_from.group: expected a group name`)
  // A token is valid for one host, so with several repositories each needs its own.
  const given = place === 'repository' ? env['KONTA_TOKEN'] : undefined
  const token =
    given ??
    (problems.length > 0 ? undefined : readSecret(fields, 'token_file')) ??
    reader.text(fields, place, 'token')
  const tokenFile = fields['token_file']
  return {
    name: reader.text(fields, place, 'name', place === 'repository' ? '' : `${url} ${path}`.trim()),
    url,
    branch,
    path,
    ...own,
    ...(token === '' ? {} : { token }),
    ...(given === undefined && typeof tokenFile === 'string' ? { tokenFile } : {}),
    ...(from === undefined ? {} : { commitFrom }),
  }
}

/** Moves credentials out of the URL, because URLs appear in process lists, names and errors. */
function withoutPassword(text: string): Pick<RepositorySettings, 'url' | 'user' | 'token'> {
  if (!/^https?:/i.test(text) || !URL.canParse(text)) return { url: text }
  const url = new URL(text)
  const [user = '', token = ''] = [url.username, url.password].map(decoded)
  if (user === '' && token === '') return { url: text }
  url.username = ''
  url.password = ''
  return { url: url.href, ...(user === '' ? {} : { user }), ...(token === '' ? {} : { token }) }
}

/** Git accepts a password with a bare `%` literally. */
function decoded(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}

function refuseDuplicateNames(repositories: readonly RepositorySettings[], { problems }: FieldReader): void {
  const names = repositories.map(({ name }) => name)
  const duplicate = names.find((name, index) => names.indexOf(name) !== index)
  if (duplicate !== undefined) problems.push(`repositories: duplicate name ${duplicate}`)
}

function readHooks(hooks: Fields, { problems }: FieldReader): KontaSettings['hooks'] {
  const named: Partial<Record<HookName, string>> = {}
  for (const name of HOOK_NAMES) {
    const file = hooks[name]
    if (file === undefined) continue
    if (typeof file === 'string' && /^[\w][\w.-]*$/.test(file)) named[name] = file
    else problems.push(`hooks.${name}: expected the name of a file in the hooks folder`)
  }
  return named
}

function readReceivers(list: unknown, reader: FieldReader): readonly Receiver[] {
  const { problems } = reader
  if (!Array.isArray(list) || list.length > WEBHOOKS_MAX) {
    problems.push(`notify: expected a list of at most ${WEBHOOKS_MAX} webhooks`)
    return []
  }
  return list.flatMap((one: unknown, index) => {
    const place = `notify[${index}]`
    const fields = reader.map(one, place, ['url', 'url_file', 'form', 'secret_file'])
    const form = reader.choice(fields, place, 'form', ['json', 'slack', 'teams'] as const)
    const secrets = readSecret(fields, 'secret_file')?.split(/\s*\n\s*/) ?? []
    if (secrets.some(({ length }) => length < WEBHOOK_SECRET_LENGTH_MIN))
      problems.push(`${place}.secret_file: expected ${WEBHOOK_SECRET_LENGTH_MIN} characters or more`)
    const url = webhookUrl(readSecret(fields, 'url_file') ?? reader.text(fields, place, 'url'))
    if (typeof url !== 'string') return [{ id: webhookOf(url.href).id, url: url.href, form, secrets }]
    problems.push(`${place}.url: ${url}`)
    return []
  })
}

function readSecret(fields: Fields, name: string): string | undefined {
  const file = fields[name]
  return typeof file === 'string' ? readText(file, `the secret (${name})`).trim() : undefined
}

function invalid(file: string, problems: readonly string[]): KonorError {
  return new KonorError('KONOR_CLI_CONFIG_INVALID', `${file}: ${problems[0]}`, {
    errors: problems.map(message => ({ file, message })),
    help: 'Nothing was changed. See docs/guides/konta/compose-apps.md for the settings.',
  })
}

const DAY_MS = 86_400_000

export type Fields = Readonly<Record<string, unknown>>

/** Reads user-written fields and collects the problems, so that all are reported at once. */
class FieldReader {
  readonly problems: string[] = []

  /** Returns the fields of a map. An unknown field is a problem, because it may be a typo. */
  map(value: unknown, place: string, known: readonly string[]): Fields {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) {
      this.problems.push(`${place === '' ? 'the file' : place}: expected a map`)
      return {}
    }
    for (const name of Object.keys(value))
      if (!known.includes(name))
        this.problems.push(
          `${place === '' ? '' : `${place}.`}${name}: unknown setting; expected ${known.join(', ')}`,
        )
    return value as Fields
  }

  text(fields: Fields, place: string, name: string, fallback = ''): string {
    const value = fields[name] ?? fallback
    if (typeof value === 'string') return value
    this.problems.push(`${place}.${name}: expected a string`)
    return fallback
  }

  /** Reads one of several values. Defaults to the first. */
  choice<Word extends string>(fields: Fields, place: string, name: string, words: readonly Word[]): Word {
    const value = fields[name] ?? words[0]
    if (words.every(word => word !== value))
      this.problems.push(`${place}.${name}: expected ${words.join(', ')}`)
    return value as Word
  }

  /** Defaults to true. */
  flag(fields: Fields, place: string, name: string): boolean {
    const value = fields[name] ?? true
    if (typeof value !== 'boolean') this.problems.push(`${place}.${name}: expected true or false`)
    return value !== false
  }

  /** Reads a duration or a number of seconds, and returns milliseconds. */
  time(fields: Fields, place: string, name: string, fallback: string): number {
    const value = fields[name] ?? fallback
    const ms = typeof value === 'number' ? value * 1_000 : parseDuration(String(value))
    if (ms !== undefined && ms >= 1_000 && ms <= DAY_MS) return ms
    this.problems.push(
      `${place}.${name}: expected 1s to 1d, such as 90s, 2m or 1h30m; a plain number means seconds`,
    )
    return durationMs(fallback)
  }
}
