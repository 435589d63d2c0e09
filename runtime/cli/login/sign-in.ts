import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { TerminalClient } from '../../core/identity/identity-provider.ts'
import {
  oauthErrorOf,
  type TerminalSignInOptions,
  TerminalSignIn,
  type Tokens,
} from '../../core/identity/terminal-sign-in.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { hasBrowser, openBrowser } from '../open-inspector.ts'
import { usageError } from '../arguments.ts'

/** The errors with which providers deny `offline_access` to a user or client. Keycloak uses the first. */
const OFFLINE_REFUSALS: readonly unknown[] = ['not_allowed', 'invalid_scope']

export interface SignInOptions extends TerminalSignInOptions {
  /** Defaults to the browser if this machine has one, and otherwise to the device flow. */
  readonly flow: 'device' | 'browser' | undefined
  /** Loopback port for the browser's redirect. 0 picks a free port. */
  readonly port: number
  readonly timeoutMs: number
  /** Prints instructions for the user. */
  readonly print: (text: string) => void
}

/** Signs a user in at the provider. Throws the errors of `TerminalSignIn`, and `KONOR_CLI_TIMED_OUT`. */
export async function signIn(terminal: TerminalClient, options: SignInOptions): Promise<Tokens> {
  const provider = await TerminalSignIn.discover(terminal, nodeClock, options)
  try {
    return await signInOnce(provider, terminal, options)
  } catch (thrown) {
    if (!provider.requestsOfflineAccess || !OFFLINE_REFUSALS.includes(oauthErrorOf(thrown))) throw thrown
    options.print(
      'the provider denied offline access: sign in again without it (--no-offline-access skips this step)',
    )
    return signIn(terminal, { ...options, offlineAccess: false })
  }
}

async function signInOnce(
  provider: TerminalSignIn,
  terminal: TerminalClient,
  options: SignInOptions,
): Promise<Tokens> {
  const { flow = provider.hasDeviceFlow && !hasBrowser() ? 'device' : 'browser', print } = options
  const { host } = new URL(terminal.issuer)
  if (flow === 'device' && !provider.hasDeviceFlow)
    throw usageError(`${host} does not support the device flow: use --browser`)
  const signal = AbortSignal.timeout(options.timeoutMs)
  try {
    if (flow === 'browser') return await byBrowser(provider, options, signal)
    const { url, code, finish } = await provider.byDevice()
    print(`open this address on any device, and confirm the code ${code}:\n  ${url}`)
    return await finish(signal)
  } catch (thrown) {
    if (!signal.aborted) throw thrown
    throw new KonorError('KONOR_CLI_TIMED_OUT', `timed out waiting for sign-in at ${host}`)
  }
}

async function byBrowser(
  provider: TerminalSignIn,
  { port, print }: SignInOptions,
  signal: AbortSignal,
): Promise<Tokens> {
  const server = createServer()
  await once(server.listen(port, '127.0.0.1'), 'listening').catch((cause: unknown) => {
    throw usageError(`cannot listen on port ${port}: choose another --port`, { cause })
  })
  try {
    const returnTo = `http://127.0.0.1:${(server.address() as AddressInfo).port}/callback`
    const { url, state, finish } = await provider.byBrowser(returnTo)
    signal.throwIfAborted()
    const answer = waitForCallback(server, state, signal)
    print(`open this address in a browser on this machine:\n  ${url}`)
    void openBrowser(url)
    return await finish(await answer)
  } finally {
    server.close()
    server.closeAllConnections()
  }
}

/**
 * Waits for this sign-in's callback and returns its query. Any web page can call loopback, so other requests are
 * ignored.
 */
function waitForCallback(server: Server, state: string, signal: AbortSignal): Promise<string> {
  return new Promise((resolve, reject) => {
    signal.addEventListener('abort', () => reject(new Error('sign-in timed out')))
    server.on('request', (request, response) => {
      const url = URL.parse(request.url ?? '', 'http://127.0.0.1')
      const headers = { 'content-type': 'text/plain; charset=utf-8', 'cache-control': 'no-store' }
      if (url?.pathname !== '/callback' || url.searchParams.get('state') !== state)
        return void response
          .writeHead(404, headers)
          .end('This request does not match the pending konor sign-in.\n')
      response.once('close', () => resolve(url.search))
      response
        .writeHead(200, headers)
        .end('You can close this page. Return to the terminal for the result.\n')
    })
  })
}
