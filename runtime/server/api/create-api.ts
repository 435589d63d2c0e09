import { Server } from 'node:tls'
import type { FastifyInstance } from 'fastify'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { ApiDependencies } from './api-context.ts'
import { buildApp } from './build-app.ts'
import { createStreamLimits } from './event-stream.ts'
import { isLoopback } from '../../core/contract/rest-terms.ts'
import { type Connections, trackConnections } from '../../lib/ports/node/drain-connections.ts'
import { renewCertificate, type TlsFiles } from './renew-certificate.ts'
import { Sessions } from './sessions/sessions.ts'
import { Pacer } from '../../lib/pacer.ts'

/** How long a central that stops waits for pending requests. */
export const SHUTDOWN_MS_MAX = 9_000

export interface Api {
  /**
   * Listens on `host:port` and returns the base URL. Use `[::1]:port` for IPv6, and port 0 for a free port. Throws
   * `KONOR_API_INSECURE_BIND` for a non-loopback address without TLS, and `KONOR_API_LISTEN_FAILED` if the port is in
   * use.
   */
  listen(address: string, tls?: TlsFiles): Promise<string>
  /** Stops accepting requests, ends event streams, and gives pending responses `SHUTDOWN_MS_MAX` to finish. */
  close(): Promise<void>
  /** Closes all connections at once. */
  disconnect(): void
}

/** Creates central's REST API on top of `Control`. */
export async function createApi(dependencies: ApiDependencies): Promise<Api> {
  const closing = new AbortController()
  const context = {
    ...dependencies,
    pages: dependencies.pages ?? new Map(),
    sessions:
      dependencies.sessions ?? new Sessions({ ...dependencies, secret: dependencies.random.bytes(32) }),
    closing: closing.signal,
    streams: createStreamLimits(),
    pacer: dependencies.pacer ?? new Pacer(dependencies.clock),
  }
  const apps: FastifyInstance[] = []
  const listeners: Connections[] = []
  const renewals: (() => void)[] = []
  return {
    async listen(address, tls) {
      const { host, port } = parseAddress(address)
      if (tls === undefined && dependencies.options.insecureHttp !== true && !isLoopback(host))
        throw new KonorError(
          'KONOR_API_INSECURE_BIND',
          `${address} is not a loopback address: set --tls-cert and --tls-key, or use --insecure-http to send API keys unencrypted`,
        )
      const app = await buildApp(context, tls)
      apps.push(app)
      if (tls !== undefined && app.server instanceof Server)
        renewals.push(renewCertificate(app.server, tls, dependencies))
      try {
        const main = trackConnections(app.server)
        const url = await app.listen({ host, port })
        listeners.push(main, ...secondaryServers(app).map(trackConnections))
        return url
      } catch (cause) {
        throw new KonorError(
          'KONOR_API_LISTEN_FAILED',
          `cannot listen on ${address}: set a different address with --http`,
          {
            cause,
          },
        )
      }
    },
    async close() {
      closing.abort()
      for (const stop of renewals.splice(0)) stop()
      await Promise.all([
        ...apps.map(app => app.close()),
        ...listeners.map(one => one.drain(SHUTDOWN_MS_MAX)),
      ])
    },
    disconnect() {
      for (const connections of listeners) connections.destroy()
    },
  }
}

/** For `localhost`, Fastify opens one server per address. It offers no public access to the additional ones. */
function secondaryServers(app: FastifyInstance): readonly FastifyInstance['server'][] {
  const key = Object.getOwnPropertySymbols(app).find(one => one.description === 'fastify.serverBindings')
  return key === undefined ? [] : (Reflect.get(app, key) as FastifyInstance['server'][])
}

function parseAddress(address: string): { readonly host: string; readonly port: number } {
  const [, bracketed, plain, portText] = /^(?:\[([^\]]+)\]|([^:]+)):(\d{1,5})$/.exec(address) ?? []
  const host = bracketed ?? plain
  const port = Number(portText)
  if (host === undefined || port > 65_535)
    throw new KonorError('KONOR_API_LISTEN_FAILED', `${address}: expected HOST:PORT, such as 127.0.0.1:7600`)
  return { host, port }
}
