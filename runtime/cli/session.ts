import process from 'node:process'
import type { Command } from 'commander'
import { nodeClock } from '../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../lib/ports/node/node-random.ts'
import { type CliIo, createIo } from './cli-io.ts'
import { type Body, type Client, type ClientOptions, createClient } from './client/client.ts'
import { chosenAccess, type Credential } from './endpoint.ts'
import { STALL_MS_MAX } from './follow-timeout.ts'
import { type OutputFormat, print, type Printable } from './output/print.ts'
import { foundFile } from './settings/found-file.ts'
import { givenFlags, readConfigFile, resolveSettings, type Settings } from './settings/resolve-settings.ts'
import type { SettingSection } from './settings/setting.ts'

const REQUEST_TIMEOUT_MS = 30_000
/** Central waits five minutes for an engine plan. */
const ENGINE_TIMEOUT_MS = 5 * 60_000 + REQUEST_TIMEOUT_MS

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
  const io = createIo(settings, command.opts()['reveal'] === true)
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
      const { url, credential } = chosenAccess(settings)
      const needsEngineTimeout = manifests === 'patient' || manifests?.text.includes('Deployment') === true
      return connect(url, credential, needsEngineTimeout ? ENGINE_TIMEOUT_MS : undefined)
    },
    clientFor(write) {
      const { url, credential } = chosenAccess(settings)
      return connect(url, credential, undefined, {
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
  const given = command.optsWithGlobals()['config'] ?? process.env['KONOR_CONFIG']
  const named = typeof given === 'string' && given !== '' ? given : undefined
  const file = await readConfigFile(named, section)
  const flags = givenFlags(command, section)
  return resolveSettings(section, { flags, environment: process.env, file, foundFile: foundFile(named) })
}
