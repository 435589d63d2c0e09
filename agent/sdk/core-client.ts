import type { ClientCore } from './client-core.ts'
import type { KonorClient } from './konor-client.ts'

type CoreMembers = 'get' | 'onPrepare' | 'onChange' | 'onStale' | 'close' | typeof Symbol.asyncDispose

/** The client members that the socket client and the test client share. */
export function coreMembers(core: ClientCore, close: () => Promise<void>): Pick<KonorClient, CoreMembers> {
  return {
    get: (key, fallback) => core.get(key, fallback),
    onPrepare: listener => core.onPrepare(listener),
    onChange: listener => core.onChange(listener),
    onStale: listener => core.onStale(listener),
    close,
    [Symbol.asyncDispose]: close,
  }
}

/** Warns that a value has an unexpected type, or that a listener failed. */
export const warnOfType = warningWith('KONOR_SDK_TYPE')
/** Warns of an invalid measurement. */
export const warnOfReport = warningWith('KONOR_SDK_REPORT')
/** Warns that a secret reference cannot be resolved. */
export const warnOfSecret = warningWith('KONOR_SDK_SECRET')
/** Warns that the process is continuing without its agent. */
export const warnOfNoAgent = warningWith('KONOR_SDK_NO_AGENT')

function warningWith(code: string): (message: string) => void {
  return message => process.emitWarning(message, { type: 'KonorWarning', code })
}

/** Converts the arguments of `reportHealth` to a reason, or to undefined for a healthy process. */
export function unhealthyReason(healthy: boolean, reason?: unknown): string | undefined {
  if (healthy) return undefined
  const text = reason instanceof Error ? reason.message : reason
  return typeof text === 'string' && text !== '' ? text : 'no reason given'
}
