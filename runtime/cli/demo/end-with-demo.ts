import type { Socket } from 'node:net'
import process from 'node:process'

// Preloaded in each child of the demo. The demo holds the other end of standard input, which the OS closes when the
// demo exits for any reason.

const GRACE_MS = 5_000

const demo = process.stdin as unknown as Socket
demo.on('error', end).on('close', end).resume()
// Watching the demo must not keep a finished process running.
demo.unref()

function end(): void {
  process.kill(process.pid, 'SIGTERM')
  setTimeout(() => process.exit(1), GRACE_MS).unref()
}
