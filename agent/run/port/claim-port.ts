import { once } from 'node:events'
import { createServer, type ListenOptions, type Server } from 'node:net'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Random } from '../../../runtime/lib/ports/random.ts'
import { healthUrlOf } from '../run-command-options.ts'
import { parsePortSpec, type PortSpec, portSpecText } from './port-spec.ts'

/** Below the ports that systems give to outgoing connections. Few servers have their default port here. */
const PICKED_PORTS = { first: 12_400, count: 1_800 }
const PICKS_MAX = 100

/** The argument of `--port`, with the program's port. */
export interface ClaimedPort extends PortSpec {
  readonly target: number
  /** Lets another `konor run` pick that port. */
  readonly release: () => void
}

/** Parses `--port`. Throws `KONOR_RUN_PORT_UNAVAILABLE` if a port that it names is taken. */
export async function requireFreePorts(text: string): Promise<PortSpec> {
  const spec = parsePortSpec(text)
  const { host, port, programPort } = spec
  const failure = await tryListening({ port, host })
  if (failure !== undefined) throw unavailable(spec, failure.message)
  // Another process there would get the requests. The program may have a right to bind it that we lack.
  if (programPort && (await tryListening({ port: programPort, host: '127.0.0.1' }))?.code === 'EADDRINUSE')
    throw unavailable(spec, `another process listens on ${programPort}, the port of the program`)
  return spec
}

/** Also picks the program's port, if `--port` names none. */
export async function claimPort(text: string, random: Random): Promise<ClaimedPort> {
  const spec = await requireFreePorts(text)
  if (spec.programPort !== undefined) return { ...spec, target: spec.programPort, release: () => undefined }
  for (let attempt = 0; attempt < PICKS_MAX; attempt++) {
    const target = PICKED_PORTS.first + Math.floor(random.fraction() * PICKED_PORTS.count)
    if (target === spec.port || (await tryListening({ port: target })) !== undefined) continue
    // A program that is down does not hold its port. Only Linux has these names, which end with their process.
    const lock =
      process.platform === 'linux' ? await listen({ path: `\0konor-run/port/${target}` }) : undefined
    if (!(lock instanceof Error)) return { ...spec, target, release: () => void lock?.close() }
    if (lock.code !== 'EADDRINUSE') return { ...spec, target, release: () => undefined }
  }
  throw unavailable(spec, 'found no free port for the program')
}

export function unavailable(spec: PortSpec, why: string): KonorError {
  return new KonorError('KONOR_RUN_PORT_UNAVAILABLE', `--port ${portSpecText(spec)}: ${why}`)
}

/** Returns `--health`. A URL of the public port goes to the program, because that port holds requests at a restart. */
export function healthBehind({ port, target }: ClaimedPort, health: string | undefined): string | undefined {
  const url = health === undefined ? undefined : healthUrlOf(health)
  if (url === undefined || Number(url.port || (url.protocol === 'https:' ? 443 : 80)) !== port) return health
  url.port = String(target)
  return url.href
}

function listen(address: ListenOptions): Promise<Server | NodeJS.ErrnoException> {
  const server = createServer(socket => socket.destroy())
  return once(server.listen(address), 'listening').then(
    () => server,
    (thrown: NodeJS.ErrnoException) => thrown,
  )
}

/** Resolves with the error that prevents listening there, or with undefined. */
async function tryListening(address: ListenOptions): Promise<NodeJS.ErrnoException | undefined> {
  const server = await listen(address)
  return server instanceof Error ? server : void (await once(server.close(), 'close'))
}
