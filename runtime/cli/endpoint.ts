// Chooses the central of a command, and the credential that this central may receive.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { usageError } from './arguments.ts'
import { centralOf, SavedLogin } from './login/saved-login.ts'
import { type Context, contextNamed, type Contexts, readContexts } from './settings/contexts.ts'
import { contextsFile, defaultDataDir } from './settings/default-paths.ts'
import { isBesideFoundFile, isFound, isLocalUrl, realPath, unconfirmed } from './settings/found-file.ts'
import type { Settings } from './settings/resolve-settings.ts'
import { readSingleValue } from './text-file.ts'

/** An API key, or a function that returns a sign-in token. */
export type Credential = string | (() => Promise<string>) | undefined

export interface Endpoint {
  /** One URL, or several with commas. */
  readonly url: string
  readonly contexts: Contexts
  /** The selected context. */
  readonly name?: string | undefined
  /** Whether the context was selected explicitly instead of being the current one. */
  readonly isNamed?: boolean
  /** Whether a found file chose a central outside loopback that the command would not use without that file. */
  readonly isRedirected: boolean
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
  const origin = settings.origin('url')
  const isOfContext = context !== undefined && (origin === 'fallback' || (isNamed && origin !== 'flag'))
  const own = settings.text('url') ?? ''
  const url = checkedUrl(isOfContext ? context.url : own)
  const usual = origin === 'variable' ? own : contexts.contexts[contexts.current ?? '']?.url
  const isChosenByFile = isFound(settings, isOfContext ? 'context' : 'url')
  const isRedirected = isChosenByFile && !isLocalUrl(url) && sharedUrls(url, usual) !== url
  return { url, contexts, name, isNamed, isRedirected }
}

/** Returns the URL for a command that brings its own secret. Throws if only a found file vouches for that URL. */
export function confirmedUrl(settings: Settings, secret: string): string {
  const { url, contexts, isRedirected } = endpoint(settings)
  const isSaved = Object.values(contexts.contexts).some(one => sharedUrls(url, one.url) === url)
  if (isRedirected && !isSaved) throw redirection(settings, url, secret)
  return url
}

/** Returns the credential, and those of the chosen URLs that may receive it. Throws `KONOR_CLI_KEY_WITHHELD`. */
export function chosenAccess(settings: Settings): { url: string; credential: Credential } {
  const chosen = endpoint(settings)
  const { url, contexts, name = '', isNamed } = chosen
  const context = contexts.contexts[name]
  const own = context && contextAccess(url, context)
  const file = settings.text('api-key-file')
  const origin = settings.origin('api-key-file')
  if (isNamed && origin !== 'flag' && own !== undefined) return own()
  const key = origin === 'flag' ? undefined : settings.text('api-key')
  if (key !== undefined) {
    if (chosen.isRedirected) throw redirection(settings, url, 'the key in KONOR_API_KEY')
    return { url, credential: key }
  }
  if (file !== undefined) {
    refuseKeyFile(settings, chosen, file)
    const what = origin === 'variable' ? 'the API key (KONOR_API_KEY_FILE)' : 'the API key'
    return { url, credential: readSingleValue(file, what) }
  }
  const saved = new SavedLogin(url)
  const hasOwnKey = own !== undefined && centralOf(context?.url ?? '') === centralOf(url)
  if (saved.exists && !hasOwnKey) return { url, credential: () => saved.token() }
  if (own !== undefined) return own()
  if (context?.apiKeyFile === undefined) return { url, credential: localKey(url) }
  // The selected context has the key of another central.
  const [only, second] = Object.values(contexts.contexts).flatMap(one => contextAccess(url, one) ?? [])
  if (only !== undefined && second === undefined && !isNamed) return only()
  const credential = localKey(url)
  if (credential !== undefined) return { url, credential }
  const source = { flag: '--url', variable: 'KONOR_URL', file: settings.foundFile, fallback: undefined }
  throw new KonorError(
    'KONOR_CLI_KEY_WITHHELD',
    `${source[settings.origin('url') ?? 'fallback'] ?? 'the configuration file'} selects ${url}, but the key of context ${name} goes only to ${context.url}`,
    {
      help: `To use that context, pass --context ${name} without --url. For the other central, select its own context with --context, or save one: konor context set NAME --url URL --api-key-file FILE. Nothing was sent.`,
    },
  )
}

/** Throws if a found file would pair a key file with a central that the user did not choose for it. */
export function refuseKeyFile(
  settings: Settings,
  { url, contexts, isRedirected }: Endpoint,
  file: string,
): void {
  const owners = Object.values(contexts.contexts).filter(
    ({ apiKeyFile }) => apiKeyFile !== undefined && realPath(apiKeyFile) === realPath(file),
  )
  if (owners.some(one => sharedUrls(url, one.url) === url)) return
  const isMisdirected =
    owners.length > 0
      ? isRedirected || (isFound(settings, 'api-key-file') && !isLocalUrl(url))
      : isRedirected && !isBesideFoundFile(settings, file)
  if (isMisdirected) throw redirection(settings, url, `the key in ${file}`)
}

function redirection(settings: Settings, url: string, secret: string): KonorError {
  const other = isFound(settings, 'api-key-file') ? '' : ', or name the central with --url'
  return unconfirmed(settings, `send ${secret} to ${url}`, other)
}

/** Returns a reader of the context's key, if the context has a key and one of the URLs. */
function contextAccess(urls: string, { url: own, apiKeyFile }: Context) {
  const url = sharedUrls(urls, own)
  if (apiKeyFile === undefined || url === '') return undefined
  return () => ({ url, credential: readSingleValue(apiKeyFile, 'the API key') })
}

/** Returns those of `urls` that `others` has too. `localhost` is the same host as `127.0.0.1`. */
function sharedUrls(urls: string, others = ''): string {
  const normal = (one: string): string => centralOf(one).replace(/\/\/localhost(?=[:/]|$)/, '//127.0.0.1')
  const known = new Set(others.split(',').map(normal))
  return urls
    .split(',')
    .filter(one => known.has(normal(one)))
    .join(',')
}

function checkedUrl(url: string): string {
  if (/\/\/[^/,]*@/.test(url)) throw usageError('the central URL must not contain a user or password')
  if (url.split(',').every(one => URL.canParse(one.trim()) && /^\s*https?:/.test(one))) return url
  throw usageError(`invalid central URL ${JSON.stringify(url)}: expected http://HOST:PORT`)
}

/** Returns the root key of this user's local central. The key is only sent to loopback addresses. */
function localKey(url: string): string | undefined {
  if (!isLocalUrl(url)) return undefined
  // A pipeline whose secret is missing must not act as root.
  if (process.env['KONOR_API_KEY'] === '' || process.env['KONOR_API_KEY_FILE'] === '') return undefined
  try {
    const dataDir = process.env['KONOR_DATA'] || defaultDataDir(process.env)
    return readFileSync(join(dataDir, 'admin.key'), 'utf8').trim()
  } catch {
    // The file is missing or unreadable. Central then reports the missing key and how to provide it.
    return undefined
  }
}
