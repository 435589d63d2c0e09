import { existsSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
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
import { durationMs, parseDuration } from '../../../actors/vocabulary/duration.ts'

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

/** Reads the settings; everything that is wrong is named at once. */
export async function readSettings(file: string, env: Environment): Promise<KontaSettings> {
  const { parse } = await import('yaml')
  if (!existsSync(file))
    throw new KonorError('KONOR_CLI_FILE_UNREADABLE', `configuration file ${file} not found`, {
      help: 'Create it as described in `docs/guides/konta/compose-apps.md`, or specify another file with `--config FILE`.',
    })
  const text = readText(file, 'the configuration')
  let found: unknown
  try {
    found = parse(text)
  } catch (cause) {
    throw invalid(file, [`invalid YAML: ${(cause as Error).message}`])
  }
  const reading = new Reading()
  const root = reading.map(found, '', KNOWN.root)
  const deploy = reading.map(root['deploy'] ?? {}, 'deploy', KNOWN.deploy)
  const secrets = reading.map(root['secrets'] ?? {}, 'secrets', ['age_key_file'])
  const webhook = reading.map(root['webhook'] ?? {}, 'webhook', ['secret_file'])
  const logging = reading.map(root['logging'] ?? {}, 'logging', KNOWN.logging)
  if (!reading.flag(deploy, 'deploy', 'atomic'))
    reading.problems.push('deploy.atomic: releases are always atomic; remove this setting')
  if ((root['version'] ?? 'v1') !== 'v1') reading.problems.push('version: expected v1')
  const several = repositoriesIn(root, reading)
  const settings = {
    repositories: several.map(([fields, place]) => repositoryIn(fields, place, reading, env)),
    intervalMs: Math.min(...several.map(([fields, place]) => reading.time(fields, place, 'interval', '2m'))),
    healthTimeoutMs: reading.time(deploy, 'deploy', 'health_timeout', '2m'),
    buildTimeoutMs: reading.time(deploy, 'deploy', 'build_timeout', '1h'),
    jobTimeoutMs: reading.time(deploy, 'deploy', 'job_timeout', '1h'),
    followTags: reading.flag({ follow_tags: deploy['follow_tags'] ?? false }, 'deploy', 'follow_tags'),
    notify: receiversIn(root['notify'] ?? [], reading),
    heal: reading.flag(deploy, 'deploy', 'heal'),
    removeOrphans: reading.flag(deploy, 'deploy', 'remove_orphans'),
    logging: {
      level: reading.choice({ level: 'info', ...logging }, 'logging', 'level', LOG_LEVELS),
      format: reading.choice(logging, 'logging', 'format', LOG_FORMATS),
    },
    hooks: hooksIn(reading.map(root['hooks'] ?? {}, 'hooks', HOOK_NAMES), reading),
  }
  refuseTwins(settings.repositories, reading)
  const ageKeyFile = reading.text(secrets, 'secrets', 'age_key_file')
  if (reading.problems.length > 0) throw invalid(file, reading.problems)
  const secret = env['KONTA_WEBHOOK_SECRET'] ?? secretIn(webhook, 'secret_file')
  return {
    ...settings,
    ...(secret === undefined ? {} : { webhookSecret: secret }),
    ...(ageKeyFile === '' ? {} : { ageKeyFile }),
  }
}

/**
 * The settings as they were at the start, or at the last reload that found them good. New ones call `onChanged`.
 * Tokens are as their files have them now.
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

/** A file that is missing or empty is being written, perhaps: the token of until now stays. */
function withRenewedToken(repository: RepositorySettings): RepositorySettings {
  try {
    const token = secretIn({ token_file: repository.tokenFile }, 'token_file') ?? ''
    return token === '' ? repository : { ...repository, token }
  } catch {
    return repository
  }
}

function repositoriesIn(root: Fields, reading: Reading): readonly (readonly [Fields, string])[] {
  const several = root['repositories']
  if (several === undefined)
    return [[reading.map(root['repository'] ?? {}, 'repository', REPOSITORY), 'repository']]
  if (root['repository'] !== undefined)
    reading.problems.push('repository: cannot be combined with repositories; move it into that list')
  if (!Array.isArray(several) || several.length === 0) {
    reading.problems.push('repositories: expected a list')
    return []
  }
  return several.map((one: unknown, index) => {
    const place = `repositories[${index}]`
    return [reading.map(one, place, REPOSITORY), place]
  })
}

function repositoryIn(fields: Fields, place: string, reading: Reading, env: Environment): RepositorySettings {
  const { problems } = reading
  const { url, ...own } = withoutPassword(reading.text(fields, place, 'url'))
  if (url === '') problems.push(`${place}.url: expected a Git repository URL`)
  // What begins with a dash would be taken for an option by git.
  if (url.startsWith('-')) problems.push(`${place}.url: must not start with -`)
  const branch = reading.text(fields, place, 'branch', 'main')
  if (!/^[\w][\w./-]*$/.test(branch) || branch.includes('..'))
    problems.push(`${place}.branch: expected a branch name`)
  const path = reading.text(fields, place, 'path').replace(/^[/.]+|\/+$/g, '')
  if (path.split('/').includes('..')) problems.push(`${place}.path: expected a folder in the repository`)
  const from = fields['commit_from']
  const entry = reading.map(from ?? {}, `${place}.commit_from`, ['group', 'key'])
  const commitFrom = {
    group: reading.text(entry, `${place}.commit_from`, 'group'),
    key: reading.text(entry, `${place}.commit_from`, 'key', 'commit'),
  }
  if (from !== undefined && commitFrom.group === '')
    problems.push(`${place}.commit_from.group: expected a group name`)
  // With several repositories each has its own: a token is for one host.
  const given = place === 'repository' ? env['KONTA_TOKEN'] : undefined
  const token =
    given ??
    (problems.length > 0 ? undefined : secretIn(fields, 'token_file')) ??
    reading.text(fields, place, 'token')
  const tokenFile = fields['token_file']
  return {
    name: reading.text(fields, place, 'name', place === 'repository' ? '' : `${url} ${path}`.trim()),
    url,
    branch,
    path,
    ...own,
    ...(token === '' ? {} : { token }),
    ...(given === undefined && typeof tokenFile === 'string' ? { tokenFile } : {}),
    ...(from === undefined ? {} : { commitFrom }),
  }
}

/** An address is in process lists, names and errors; what opens it must not be. */
function withoutPassword(text: string): Pick<RepositorySettings, 'url' | 'user' | 'token'> {
  if (!/^https?:/i.test(text) || !URL.canParse(text)) return { url: text }
  const url = new URL(text)
  const [user = '', token = ''] = [url.username, url.password].map(decoded)
  if (user === '' && token === '') return { url: text }
  url.username = ''
  url.password = ''
  return { url: url.href, ...(user === '' ? {} : { user }), ...(token === '' ? {} : { token }) }
}

/** Git takes a password with a bare `%` as it is. */
function decoded(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}

function refuseTwins(repositories: readonly RepositorySettings[], { problems }: Reading): void {
  const names = repositories.map(({ name }) => name)
  const twin = names.find((name, index) => names.indexOf(name) !== index)
  if (twin !== undefined) problems.push(`repositories: duplicate name ${twin}`)
}

function hooksIn(hooks: Fields, { problems }: Reading): KontaSettings['hooks'] {
  const named: Partial<Record<HookName, string>> = {}
  for (const name of HOOK_NAMES) {
    const file = hooks[name]
    if (file === undefined) continue
    if (typeof file === 'string' && /^[\w][\w.-]*$/.test(file)) named[name] = file
    else problems.push(`hooks.${name}: expected the name of a file in the hooks folder`)
  }
  return named
}

function receiversIn(list: unknown, reading: Reading): readonly Receiver[] {
  const { problems } = reading
  if (!Array.isArray(list) || list.length > WEBHOOKS_MAX) {
    problems.push(`notify: expected a list of at most ${WEBHOOKS_MAX} webhooks`)
    return []
  }
  return list.flatMap((one: unknown, index) => {
    const place = `notify[${index}]`
    const fields = reading.map(one, place, ['url', 'url_file', 'form', 'secret_file'])
    const form = reading.choice(fields, place, 'form', ['json', 'slack', 'teams'] as const)
    const secrets = secretIn(fields, 'secret_file')?.split(/\s*\n\s*/) ?? []
    if (secrets.some(({ length }) => length < WEBHOOK_SECRET_LENGTH_MIN))
      problems.push(`${place}.secret_file: expected ${WEBHOOK_SECRET_LENGTH_MIN} characters or more`)
    const url = webhookUrl(secretIn(fields, 'url_file') ?? reading.text(fields, place, 'url'))
    if (typeof url !== 'string') return [{ id: webhookOf(url.href).id, url: url.href, form, secrets }]
    problems.push(`${place}.url: ${url}`)
    return []
  })
}

function secretIn(fields: Fields, name: string): string | undefined {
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

/** Reads fields that a person wrote. What is wrong is collected, so that all of it is told at once. */
export class Reading {
  readonly problems: string[] = []

  /** The fields of a map; one that nobody knows may be misspelt, so it is a problem. */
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

  /** One of several words; the first of them where nothing is said. */
  choice<Word extends string>(fields: Fields, place: string, name: string, words: readonly Word[]): Word {
    const value = fields[name] ?? words[0]
    if (words.every(word => word !== value))
      this.problems.push(`${place}.${name}: expected ${words.join(', ')}`)
    return value as Word
  }

  /** True where nothing is said. */
  flag(fields: Fields, place: string, name: string): boolean {
    const value = fields[name] ?? true
    if (typeof value !== 'boolean') this.problems.push(`${place}.${name}: expected true or false`)
    return value !== false
  }

  /** Milliseconds of a duration, or of a number of seconds. */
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
