// Runs test commands side by side, and prints the output of each as soon as it ends.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/**
 * Starts the runs in order, `atOnce` at a time. Returns the names of those that failed.
 *
 * @param {readonly { name: string, command: readonly string[] }[]} runs
 * @param {number} atOnce
 * @param {(name: string, hasPassed: boolean) => void} [onResult]
 * @returns {Promise<string[]>}
 */
export async function runQueue(runs, atOnce, onResult) {
  const queue = [...runs]
  const failed = []
  const work = async () => {
    for (let run = queue.shift(); run !== undefined; run = queue.shift()) {
      const hasPassed = await passes(run)
      if (!hasPassed) failed.push(run.name)
      onResult?.(run.name, hasPassed)
    }
  }
  await Promise.all(Array.from({ length: atOnce }, work))
  return failed
}

/** Returns the command that runs one file, given relative to `build`. */
export function avaCommand(file, flags) {
  const ava = ['node_modules/.bin/ava', `build/${file}`, ...flags]
  return /^runtime\/konta\/.*\.long\./.test(file) ? ['.ci/with-docker', ...ava] : ava
}

/**
 * Simulations allocate many short-lived objects, and no core is free for a parallel collector. A mass join of 2,000
 * members fills the default heap of 4 GB.
 */
const COMPUTING_FLAGS = [
  '--timeout=3h',
  '--node-arguments=--max-semi-space-size=64 --single-threaded-gc --max-old-space-size=12288',
]

/**
 * Returns the command for a file that only computes, at a lower priority.
 *
 * @param {string} file
 * @param {number} niceness
 */
export function computingCommand(file, niceness) {
  return ['nice', '-n', String(niceness), ...avaCommand(file, COMPUTING_FLAGS)]
}

async function passes({ name, command: [program, ...args] }) {
  // Use a file, because a process leaked by a broken test would hold a pipe open.
  const folder = mkdtempSync(join(tmpdir(), 'konor-test-log-'))
  const log = join(folder, 'log')
  const [output, begunMs] = [openSync(log, 'w'), performance.now()]
  const [code] = await once(spawn(program, args, { stdio: ['ignore', output, output] }), 'exit')
  closeSync(output)
  const seconds = Math.round((performance.now() - begunMs) / 1_000)
  console.log(`== ${name} ${code === 0 ? 'passed' : 'FAILED'} in ${seconds} s\n${readFileSync(log, 'utf8')}`)
  rmSync(folder, { recursive: true })
  return code === 0
}
