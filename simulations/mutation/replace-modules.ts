import type { InitializeHook, LoadHook } from 'node:module'

// Module hooks that replace the text of modules in memory, so files on disk never change.

let sources: Readonly<Record<string, string>> = {}

export const initialize: InitializeHook<typeof sources> = byUrl => {
  sources = byUrl
}

export const load: LoadHook = (url, context, next) => {
  const source = sources[url]
  return source === undefined ? next(url, context) : { format: 'module', shortCircuit: true, source }
}
