import { once } from 'node:events'
import { connect } from 'node:net'
import { parseLinkAddress } from '../../../network/links/link.ts'
import { unsentReasonOf } from '../../api/forward-to-leader.ts'
import { PROBE_TIMED_OUT, type ProbeFailure, type ProbePort } from './peer-probes.ts'

/** Probes the REST port with the request for liveness, and the link port with a connection that sends nothing. */
export const probePort: ProbePort = async (port, address, signal) => {
  try {
    return await (port === 'rest' ? probeRest(address, signal) : probeLink(address, signal))
  } catch (thrown) {
    if (signal.aborted) return PROBE_TIMED_OUT
    const { code = 'unknown', message: reason } = thrown as NodeJS.ErrnoException
    const unsent = unsentReasonOf(thrown, address)
    return unsent === undefined ? { code, reason } : { code: unsent.code, reason: unsent.reason }
  }
}

async function probeRest(url: string, signal: AbortSignal): Promise<ProbeFailure | undefined> {
  const response = await fetch(new URL('/health', url), { signal, redirect: 'manual' })
  await response.arrayBuffer()
  // A proxy in front of the central returns such a status.
  return response.status >= 500
    ? { code: `HTTP_${response.status}`, reason: 'it returns an error' }
    : undefined
}

async function probeLink(address: string, signal: AbortSignal): Promise<undefined> {
  const socket = connect(parseLinkAddress(address)).on('error', () => {})
  try {
    await once(socket, 'connect', { signal })
    return undefined
  } finally {
    socket.destroy()
  }
}
