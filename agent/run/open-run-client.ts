import { basename } from 'node:path'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { type ConnectInternals, connectClient, type SocketClient } from '../sdk/connect.ts'
import type { RunCommandOptions } from './run-command-options.ts'

/** The delay before printing that it is waiting for the agent. */
const WAIT_NOTICE_MS = 1_000

/** Connects the command of `konor run` to the agent, and prints a note if that takes long. */
export function openRunClient(
  { group, command, socket, secrets, outputMask, process = basename(command[0] ?? '') }: RunCommandOptions,
  wait: { readonly require: boolean; readonly connectTimeoutMs: number },
  internals: ConnectInternals & { readonly clock: Clock; readonly warn: (line: string) => void },
): Promise<SocketClient> {
  let why = ''
  const cancelNotice = internals.clock.startTimer(WAIT_NOTICE_MS, () =>
    internals.warn(`waiting for an agent that serves group ${group}${why}`),
  )
  return connectClient(
    { group, process, ...wait, ...(socket === undefined ? {} : { socket }) },
    {
      ...internals,
      onParted: ({ code, message }) => (why = code === 'KONOR_SOCKET_GROUP_UNKNOWN' ? `: ${message}` : ''),
      secrets,
      onSealed: value => outputMask?.add(value),
      onHello: cancelNotice,
    },
  ).finally(cancelNotice)
}
