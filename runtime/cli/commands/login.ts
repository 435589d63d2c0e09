import process from 'node:process'
import { Option } from 'commander'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { WhoView } from '../../core/contract/request-views.ts'
import { isSecureUrl } from '../../core/contract/rest-terms.ts'
import type { TerminalClient } from '../../core/identity/identity-provider.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { proxyWarnings } from '../../lib/ports/node/proxy-rules.ts'
import { visibleText } from '../../lib/text/printable-text.ts'
import type { Client } from '../client/client.ts'
import { centralOf, type Login, loginOf, SavedLogin } from '../login/saved-login.ts'
import { confirmedUrl, endpoint } from '../endpoint.ts'
import type { Session } from '../session.ts'
import { readContexts, writeContexts } from '../settings/contexts.ts'
import { contextsFile } from '../settings/default-paths.ts'
import type { CliCommand } from '../cli-command.ts'
import { invalidValue, usageError } from '../arguments.ts'

/** Time limit for a sign-in, unless `--timeout` is set. */
const SIGN_IN_MS_MAX = 10 * 60_000

interface LoginFlags {
  readonly device?: true
  readonly browser?: true
  readonly port?: string
  readonly consent?: true
  readonly offlineAccess: boolean
}

export function declareLogin(program: CliCommand): void {
  program
    .command('login')
    .summary('sign in with SSO')
    .description(
      "Sign in through central's identity provider. The tokens are stored for the current OS user and this central, and are refreshed automatically.",
    )
    .argument('[name]', "context to save (default: the context with this URL, or central's host name)")
    .addOption(
      new Option(
        '--device',
        'show a code to confirm on any device (the default without a desktop)',
      ).conflicts(['browser', 'port', 'consent']),
    )
    .option('--browser', 'sign in with a browser on this machine')
    .option('--port <port>', 'local callback port, for a provider that requires a fixed redirect URI')
    .option(
      '--consent',
      'prompt for consent in the browser, for a provider that requires it to issue a refresh token',
    )
    .option('--no-offline-access', 'do not request the scope offline_access')
    .example('konor login prod --url https://konor.example:7600', 'Sign in and save the context prod')
    .example('konor login --device', 'Sign in on a machine without a browser')
    .next('konor whoami.')
    .run((session, name: string | undefined, flags: LoginFlags) => logIn(session, name, flags))
}

async function logIn(session: Session, name: string | undefined, flags: LoginFlags): Promise<void> {
  const { io, settings, timeoutMs = SIGN_IN_MS_MAX } = session
  const port = Number(flags.port ?? 0)
  if (!Number.isInteger(port) || port < 0 || port > 65_535)
    throw invalidValue('--port', '1 to 65535', flags.port)
  const { contexts } = readContexts(contextsFile(process.env))
  if (name !== undefined && contexts[name]?.apiKeyFile !== undefined)
    throw usageError(`context ${name} has a key file that scripts may rely on`, {
      help: `Sign in under another name, or remove that context first: konor context rm ${name}`,
    })
  const named = name !== undefined && settings.origin('url') !== 'flag' ? contexts[name]?.url : undefined
  const url = named ?? confirmedUrl(settings, 'your sign-in token')
  if (!url.split(',').every(one => isSecureUrl(new URL(one))))
    io.note(
      `warning: ${url} does not use TLS: an attacker on the network can read your token or substitute another provider`,
    )
  for (const warning of proxyWarnings(process.env)) io.note(`warning: ${warning}`)
  const provider = await providerOf(session.clientAt(url))
  io.note(`signing in to ${url} through ${provider.issuer} with client ID ${provider.clientId}`)
  const { signIn } = await import('../login/sign-in.ts')
  const flow = flags.device ? 'device' : flags.browser || flags.consent || port !== 0 ? 'browser' : undefined
  // Print even with `-q`, because the user needs the URL to sign in.
  const print = (text: string): void => void process.stderr.write(`${visibleText(text)}\n`)
  const { consent, offlineAccess } = flags
  const tokens = await signIn(provider, { flow, port, timeoutMs, print, consent, offlineAccess })
  const login = loginOf(url, provider, tokens)
  if (login.token === '') throw new KonorError('KONOR_CLI_LOGIN', `${provider.issuer} returned no ID token`)
  // Verify before saving, so that a sign-in that central rejects does not replace a working one.
  const who = await session.clientAt(url, async () => login.token).get<WhoView>('/api/v1/whoami')
  await new SavedLogin(url).save(login)
  const teams = who.teams.length === 0 ? '' : ` (teams: ${who.teams.join(', ')})`
  await session.print({
    data: who,
    names: [`${who.kind}/${who.name}`],
    text: () => `signed in as ${who.name}${teams}\n`,
  })
  if (login.refreshToken === undefined)
    io.note(
      `note: the provider returned no refresh token, so this session expires at ${expiryText(login)}${consent ? '' : '; some providers issue one with konor login --consent'}`,
    )
  saveContext(session, url, name)
}

async function providerOf(client: Client): Promise<TerminalClient> {
  const { provider } = await client.get<{ readonly provider?: { readonly terminal?: TerminalClient } }>(
    '/api/v1/sign-in',
  )
  const refuse = (why: string): KonorError => usageError(`${client.url} ${why}`)
  if (provider === undefined)
    throw refuse('has no identity provider: use an API key, or start central with --oidc-issuer')
  if (provider.terminal === undefined)
    throw refuse(
      'has no OIDC client for the CLI: start central with --oidc-cli-client-id and a public client',
    )
  const { issuer, clientId, scopes, clientSecret } = provider.terminal
  if (!URL.canParse(issuer) || !isSecureUrl(new URL(issuer)))
    throw refuse(`uses an identity provider without TLS: ${JSON.stringify(issuer)}`)
  return { issuer, clientId, scopes, clientSecret }
}

/** Saves the URL as a context if none has it, and warns about settings that would override this sign-in. */
function saveContext({ io, settings }: Session, url: string, given: string | undefined): void {
  const file = contextsFile(process.env)
  const before = readContexts(file)
  const [known] =
    Object.entries(before.contexts).find(
      ([, one]) => one.apiKeyFile === undefined && centralOf(one.url) === centralOf(url),
    ) ?? []
  let name = given ?? known ?? new URL(url.split(',')[0] ?? '').host
  if (given === undefined && known === undefined)
    while (Object.hasOwn(before.contexts, name)) name = `${name}-login`
  const { current = name } = before
  writeContexts(file, { current, contexts: { ...before.contexts, [name]: { url } } })
  if (current !== name) io.note(`next: konor context use ${name}`)
  if (settings.text('api-key') !== undefined || settings.text('api-key-file') !== undefined)
    io.note('note: KONOR_API_KEY or a key file is set and overrides this sign-in: unset it')
}

function expiryText({ endsAtMs }: Login): string {
  return new Date(endsAtMs).toISOString().replace(/\.\d+/, '')
}

export function declareLogout(program: CliCommand): void {
  program
    .command('logout')
    .summary('sign out of a central')
    .description(
      'Sign out of a central. The command deletes the tokens from `konor login` and revokes the refresh token at the provider.',
    )
    .example('konor logout', 'Sign out of the current context')
    .next('konor login.')
    .run(async ({ io, settings }) => {
      const { url } = endpoint(settings)
      const saved = new SavedLogin(url)
      if (!saved.exists) return io.note(`you are not signed in to ${url}`)
      const login = await saved.remove()
      io.note(`signed out of ${url}`)
      const why = login && (await whyNotRevoked(login))
      if (why !== undefined) io.note(`warning: the refresh token was deleted locally but not revoked: ${why}`)
    })
}

async function whyNotRevoked({ provider, refreshToken }: Login): Promise<string | undefined> {
  if (refreshToken === undefined) return undefined
  const { TerminalSignIn } = await import('../../core/identity/terminal-sign-in.ts')
  try {
    const isRevoked = await (await TerminalSignIn.discover(provider, nodeClock)).revoke(refreshToken)
    return isRevoked ? undefined : 'the provider does not support revocation'
  } catch (thrown) {
    if (thrown instanceof KonorError) return thrown.message
    throw thrown
  }
}
