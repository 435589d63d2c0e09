// The flag that accepts a jump in size, and the error that asks for it.

import { Option } from 'commander'
import { RemoteError } from '../client/remote-error.ts'
import { shellWord } from '../lib/text/shell-word.ts'
import { repeated } from './arguments.ts'

export function allowJumpOption(): Option {
  return new Option(
    '--allow-jump <key>',
    "accept that this key becomes empty, stops parsing, or exceeds its schema's x-confman-max-change (repeatable)",
  ).argParser<readonly string[]>(repeated)
}

/** Returns the keys whose jumps central refused. It is empty for any other error. */
export function refusedJumps(thrown: unknown): readonly string[] {
  if (!(thrown instanceof RemoteError) || thrown.problem.code !== 'KONOR_ENGINE_SIZE_JUMP') return []
  const keys = thrown.problem.details?.['allowJump']
  return Array.isArray(keys) ? keys.map(String) : []
}

export function allowJumpFlags(keys: readonly string[]): readonly string[] {
  return keys.map(key => `--allow-jump ${shellWord(key)}`)
}
