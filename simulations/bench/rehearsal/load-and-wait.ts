import { once } from 'node:events'
import { readdir } from 'node:fs/promises'
import { isMainThread } from 'node:worker_threads'

// node --import load-and-wait.js konor …
// Loads the code of `konor up` or `konor agent`, and lets it run when a line comes on the standard input. Loading takes
// seconds on a busy machine, and how many nobody knows beforehand: a fault would last longer or shorter than rehearsed.

if (isMainThread) {
  const bundle = new URL('../../../bundle/', import.meta.url)
  const wanted = process.argv[2] === 'up' ? /^(konor|start-central-\w+)\.js$/ : /^(konor|agent-\w+)\.js$/
  for (const file of await readdir(bundle)) if (wanted.test(file)) await import(new URL(file, bundle).href)
  console.log('loaded')
  await once(process.stdin, 'data')
}
