import { unescape } from 'node:querystring'
import { type Dispatcher, errors, fetch, Pool, ProxyAgent } from 'undici'

/** At most one agent per proxy variable. */
const agents = new Map<string, ProxyAgent>()

/**
 * Sends a request through a proxy. If the proxy rejects the tunnel or the login, the error's `cause.code` starts with
 * `PROXY_`.
 */
export async function fetchThrough(proxy: URL, url: URL | string, init: object): Promise<Response> {
  const dispatcher = agents.get(proxy.href) ?? newAgent(proxy)
  agents.set(proxy.href, dispatcher)
  try {
    return (await fetch(url, { ...init, dispatcher })) as unknown as Response
  } catch (thrown) {
    // For plain HTTP, undici reports a 407 from the proxy as an invalid argument.
    const { cause } = thrown as Error
    if (!(cause instanceof errors.InvalidArgumentError) || !cause.message.includes('407')) throw thrown
    throw Object.assign(thrown as Error, { cause: proxyFailure(407) })
  }
}

function newAgent({ origin, username, password }: URL): ProxyAgent {
  const credentials = Buffer.from(`${unescape(username)}:${unescape(password)}`).toString('base64')
  return new ProxyAgent({
    uri: origin,
    ...(username !== '' && { token: `Basic ${credentials}` }),
    // Proxies usually allow CONNECT only to port 443, so plain HTTP is forwarded instead.
    proxyTunnel: false,
    clientFactory: (url, options) => new TunnelPool(url, options),
  })
}

/** Reports failed tunnels. Otherwise, undici reconnects forever to a proxy that closes the connection. */
class TunnelPool extends Pool {
  override async connect(options: Dispatcher.ConnectOptions): Promise<Dispatcher.ConnectData> {
    const tunnel = await super.connect(options).catch((cause: NodeJS.ErrnoException) => {
      throw proxyFailure(cause.code ?? 'FAILED')
    })
    if (tunnel.statusCode === 200) return tunnel
    tunnel.socket.on('error', () => {}).destroy()
    throw proxyFailure(tunnel.statusCode)
  }
}

function proxyFailure(reason: string | number): Error {
  return Object.assign(new Error(`the request failed at the proxy (${reason})`), { code: `PROXY_${reason}` })
}
