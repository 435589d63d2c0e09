import type { Caller } from '../contract/caller.ts'
import { authorizeCommand } from './commands/authorize.ts'
import { inputOf } from './input-of.ts'
import type { Preparation } from './preparation.ts'

/** Whether the caller may read the sealed values of a path. A result that depends on them needs the same right. */
export function mayReveal(preparation: Preparation, caller: Caller, path: string): boolean {
  const reveal = inputOf(caller, 'reveal', { path, keys: [] })
  return caller.scopes.includes('admin') && authorizeCommand(preparation, reveal) === undefined
}
