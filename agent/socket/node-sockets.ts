import type { ListenLocal } from '../../runtime/lib/ports/local-stream.ts'
import { type SocketServer, type SocketServerOptions, startSocketServer } from './socket-server.ts'

/** A socket that serves only these groups. No other socket of the node serves them. */
export interface GroupSocket {
  readonly path: string
  readonly groups: readonly string[]
  /** Sets the socket's file permissions. It does not inherit those of the main socket. */
  readonly listen: ListenLocal
}

/** Starts the main socket and the group sockets. If one fails to start, the others are closed. */
export async function startNodeSockets(
  main: SocketServerOptions,
  groupSockets: readonly GroupSocket[] = [],
): Promise<Pick<SocketServer, 'close'>> {
  const reserved = new Set(groupSockets.flatMap(({ groups }) => groups))
  const servers: SocketServer[] = []
  const close = async (): Promise<void> => void (await Promise.all(servers.map(server => server.close())))
  try {
    servers.push(await startSocketServer({ ...main, serves: group => !reserved.has(group) }))
    for (const { path, groups, listen } of groupSockets)
      servers.push(
        await startSocketServer({ ...main, path, listen, serves: group => groups.includes(group) }),
      )
  } catch (error) {
    await close()
    throw error
  }
  return { close }
}
