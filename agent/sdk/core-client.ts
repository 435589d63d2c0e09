import type { ClientCore } from './client-core.ts'
import type { KonorClient } from './konor-client.ts'

type CoreMembers = 'get' | 'onPrepare' | 'onChange' | 'onStale' | 'close' | typeof Symbol.asyncDispose

/** The members of a client that are the same whether a socket or a test carries its core. */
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

/** A value has another type than the code expects, or a listener failed. */
export const warnOfType = warningWith('KONOR_SDK_TYPE')
/** Something was reported that cannot be a measurement. */
export const warnOfReport = warningWith('KONOR_SDK_REPORT')
/** The program goes on without its agent. */
export const warnOfNoAgent = warningWith('KONOR_SDK_NO_AGENT')

function warningWith(code: string): (message: string) => void {
  return message => process.emitWarning(message, { type: 'KonorWarning', code })
}
