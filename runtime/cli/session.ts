import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import type { Command } from 'commander'
import { isLoopback } from '../core/contract/rest-terms.ts'
import { nodeClock } from '../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../lib/ports/node/node-random.ts'
import { type CliIo, createIo } from './cli-io.ts'
import { type Body, type Client, type ClientOptions, createClient } from './client/client.ts'
import { centralOf, SavedLogin } from './login/saved-login.ts'
import { STALL_MS_MAX } from './follow-timeout.ts'
import { type OutputFormat, print, type Printable } from './output/print.ts'
import { type Context, contextNamed, readContexts } from './settings/contexts.ts'
import { contextsFile, defaultDataDir } from './settings/default-paths.ts'
import { givenFlags, readConfigFile, resolveSettings, type Settings } from './settings/resolve-settings.ts'
import type { SettingSection } from './settings/setting.ts'
import { readSingleValue } from './text-file.ts'
import { usageError } from './arguments.ts'

const REQUEST_TIMEOUT_MS = 30_000
/** Central waits five minutes for an engine plan. */
const ENGINE_TIMEOUT_MS = 5 * 60_000 + REQUEST_TIMEOUT_MS

/** An API key, or a function that returns a sign-in token. */
type Credential = string | (() => Promise<string>) | undefined

/** A command's context: its settings, its terminal and a client factory. */
export interface Session {
  readonly io: CliIo
  readonly settings: Settings
  readonly format: OutputFormat
  /** The value of `--timeout`. */
  readonly timeoutMs?: number | undefined
  /** Time limit for waits that do not depend on a user's decision. */
  readonly followTimeoutMs: number
  /**
   * With `patient`, or with `manifests` that may contain a Deployment, the client's timeout allows for engine
   * planning.
   */
  client(manifests?: Body | 'patient'): Client
  /** Returns a client for a daemon, whose writes each have their own message and start. */
  clientFor(write: Pick<ClientOptions, 'message' | 'startedMs'>): Client
  /** Returns a client that sends only the given credential, never the configured key. */
  clientAt(url: string, credential?: Credential): Client
  /** Prints a response in the selected format. */
  print(printable: Printable): Promise<void>
}

export async function openSession(command: Command): Promise<Session> {
  const settings = await sectionSettings(command, 'client')
  const io = createIo(settings)
  const format = (settings.text('output') ?? 'table') as OutputFormat
  const timeoutMs = settings.durationMs('timeout')
  let hasWarnedOfStale = false
  const connect = (
    url: string,
    credential: Credential,
    waitMs = REQUEST_TIMEOUT_MS,
    write: Partial<ClientOptions> = {},
  ): Client =>
    createClient({
      url,
      apiKey: typeof credential === 'string' ? credential : undefined,
      bearer: typeof credential === 'function' ? credential : undefined,
      message: settings.text('message'),
      isForText: format === 'table' || format === 'wide',
      traceparent: process.env['TRACEPARENT'],
      timeoutMs: timeoutMs ?? waitMs,
      // A write begins with its command, which may first read files or wait for a user.
      startedMs: nodeClock.monotonicMs() - process.uptime() * 1_000,
      random: nodeRandom,
      trace: io.detail,
      onStale: seconds => {
        if (!hasWarnedOfStale)
          io.note(`central has had no contact with a leader for ${seconds} s: this output may be out of date`)
        hasWarnedOfStale = true
      },
      onRecoveryMode: () =>
        io.note(
          'central is in read-only recovery mode: node and rollout status comes from its stored data and may be out of date',
        ),
      ...write,
    })
  return {
    io,
    settings,
    format,
    timeoutMs,
    followTimeoutMs: timeoutMs ?? STALL_MS_MAX,
    client(manifests) {
      const chosen = endpoint(settings)
      const needsEngineTimeout = manifests === 'patient' || manifests?.text.includes('Deployment') === true
      return connect(
        chosen.url,
        chosenCredential(settings, chosen),
        needsEngineTimeout ? ENGINE_TIMEOUT_MS : undefined,
      )
    },
    clientFor(write) {
      const chosen = endpoint(settings)
      return connect(chosen.url, chosenCredential(settings, chosen), undefined, {
        ...write,
        isForText: false,
      })
    },
    clientAt: connect,
    print: printable => print(io, format, printable),
  }
}

/** Resolves a section's settings from flags, environment variables and the configuration file. */
export async function sectionSettings(command: Command, section: SettingSection): Promise<Settings> {
  const named = command.optsWithGlobals()['config'] ?? process.env['KONOR_CONFIG']
  const file = await readConfigFile(typeof named === 'string' && named !== '' ? named : undefined, section)
  return resolveSettings(section, { flags: givenFlags(command, section), environment: process.env, file })
}

interface Endpoint {
  readonly url: string
  readonly context: Context | undefined
  /** Whether the context was selected explicitly instead of being the current one. */
  readonly isNamed: boolean
}

/**
 * A context named by a flag overrides variables and the file. The current context only supplies values that are
 * otherwise unset.
 */
export function endpoint(settings: Settings): Endpoint {
  const contexts = readContexts(contextsFile(process.env))
  const name = settings.text('context') ?? contexts.current
  const context = name === undefined ? undefined : contextNamed(contexts, name)
  const isNamed = settings.origin('context') !== undefined
  return { url: chosenUrl(settings, context, isNamed), context, isNamed }
}

function chosenUrl(settings: Settings, context: Context | undefined, isNamed: boolean): string {
  const own = settings.text('url') ?? ''
  const origin = settings.origin('url')
  const isOverridden = origin === 'fallback' || (isNamed && origin !== 'flag')
  const url = context !== undefined && isOverridden ? context.url : own
  if (/\/\/[^/,]*@/.test(url)) throw usageError('the central URL must not contain a user or password')
  if (url.split(',').every(one => URL.canParse(one.trim()) && /^\s*https?:/.test(one))) return url
  throw usageError(`invalid central URL ${JSON.stringify(url)}: expected http://HOST:PORT`)
}

function chosenCredential(settings: Settings, { url, context, isNamed }: Endpoint): Credential {
  const saved = new SavedLogin(url)
  const login = saved.exists ? () => saved.token() : undefined
  const file = settings.text('api-key-file')
  if (settings.origin('api-key-file') === 'flag' && file !== undefined) return readKey(file)
  if (isNamed && context?.apiKeyFile !== undefined) return readKey(context.apiKeyFile)
  const key = settings.text('api-key')
  if (key !== undefined) return key
  if (file !== undefined)
    return readKey(
      file,
      settings.origin('api-key-file') === 'variable' ? 'the API key (KONOR_API_KEY_FILE)' : undefined,
    )
  const hasOwnKey = context?.apiKeyFile !== undefined && centralOf(context.url) === centralOf(url)
  if (login !== undefined && !hasOwnKey) return login
  if (context?.apiKeyFile !== undefined) return readKey(context.apiKeyFile)
  const isLocal = url.split(',').every(one => isLoopback(new URL(one).hostname.replace(/^\[|\]$/g, '')))
  return isLocal ? localKey() : undefined
}

function readKey(file: string, what = 'the API key'): string {
  return readSingleValue(file, what)
}

/** Returns the root key of this user's local central. The key is only sent to loopback addresses. */
function localKey(): string | undefined {
  try {
    const dataDir = process.env['KONOR_DATA'] || defaultDataDir(process.env)
    return readFileSync(join(dataDir, 'admin.key'), 'utf8').trim()
  } catch {
    // The file is missing or unreadable. Central then reports the missing key and how to provide it.
    return undefined
  }
}
