import { isLoopback } from '../core/contract/rest-terms.ts'
import type { NewToken } from '../core/contract/views.ts'

/** Whether the token's addresses work only on central's machine. */
export function isLocalToken({ address }: NewToken): boolean {
  const hosts = address?.split(',').map(one => one.replace(/:\d+$/, '').replace(/^\[|\]$/g, ''))
  return hosts?.every(isLoopback) === true
}
