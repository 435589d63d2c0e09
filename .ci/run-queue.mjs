// Runs test commands side by side, and prints the output of each as soon as it ends.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs'
import { availableParallelism, constants, tmpdir } from 'node:os'
import { join } from 'node:path'

/** Tests of real programs wait for a part of their time, so one more run than cores keeps all cores busy. */
export const PROGRAMS_AT_ONCE = Math.min(availableParallelism() + 1, 8)

/** The running children, each with the folder of its output. */
const running = new Map()

// An interrupted run gets no result, so `--resume` starts it again.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
  process.on(signal, () => {
    for (const [child, folder] of running) {
      child.kill('SIGTERM')
      rmSync(folder, { recursive: true })
    }
    console.log('Interrupted. Add --resume to continue.')
    process.exit(128 + constants.signals[signal])
  })

/**
 * Starts the runs in order, `atOnce` at a time.
 *
 * @param {readonly { name: string, command: readonly string[] }[]} runs
 * @param {number} atOnce
 * @param {(name: string, hasPassed: boolean, output: string) => void} onResult
 * @returns {Promise<void>}
 */
export async function runQueue(runs, atOnce, onResult) {
  const queue = [...runs]
  const work = async () => {
    for (let run = queue.shift(); run !== undefined; run = queue.shift()) {
      const { hasPassed, output } = await execute(run)
      onResult(run.name, hasPassed, output)
    }
  }
  await Promise.all(Array.from({ length: atOnce }, work))
}

/** Returns the command that runs one file, given relative to `build`. */
export function avaCommand(file, flags) {
  return [...wrappersOf(file), 'node_modules/.bin/ava', `build/${file}`, ...flags]
}

/** Returns the scripts that provide the Docker engine and the images that a file needs. */
export function wrappersOf(file) {
  if (file.includes('-containers.long.')) return ['.ci/with-images', '.ci/with-docker']
  return /^(?:runtime\/konta\/.*|simulations\/browser\/compose-app)\.long\./.test(file)
    ? ['.ci/with-docker']
    : []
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
 */
export function computingCommand(file) {
  return ['nice', '-n', '10', ...avaCommand(file, COMPUTING_FLAGS)]
}

async function execute({ name, command: [program, ...args] }) {
  // Use a file, because a process leaked by a broken test would hold a pipe open.
  const folder = mkdtempSync(join(tmpdir(), 'konor-test-log-'))
  const log = join(folder, 'log')
  const [file, begunMs] = [openSync(log, 'w'), performance.now()]
  const child = spawn(program, args, { stdio: ['ignore', file, file] })
  running.set(child, folder)
  const [code] = await once(child, 'exit')
  running.delete(child)
  closeSync(file)
  const seconds = Math.round((performance.now() - begunMs) / 1_000)
  const output = readFileSync(log, 'utf8')
  console.log(`== ${name} ${code === 0 ? 'passed' : 'FAILED'} in ${seconds} s\n${output}`)
  rmSync(folder, { recursive: true })
  return { hasPassed: code === 0, output }
}
