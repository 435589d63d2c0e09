// Starts commands in order while a core is idle, and prints the output of each as soon as it ends.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { availableParallelism, constants, cpus, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

/**
 * @typedef {object} Run
 * @property {string} name
 * @property {readonly string[]} command
 * @property {boolean} [isAlone] No other run overlaps it.
 * @property {number} [limitMinutes] A run that hangs is interrupted then. AVA's own timeout never fires if it expires
 *   within the `t.timeout` of any test, even a finished one.
 *
 * @typedef {{ hasPassed: boolean, hasHung: boolean, output: string, seconds: number }} Result
 */

const CORES = availableParallelism()
/** Once each core has a run, a short pause must not admit another. The runs would starve when they all continue. */
const SAMPLE_MS = { belowCores: 300, fromCores: 3_000 }
/** The share of one core that must be idle during a sample. */
const IDLE_SHARE = 0.7
/** Waiting runs need memory, and may all wake at once. Under a CPU quota, the machine's idle cores are not ours. */
const RUNS_MAX = CORES * (CORES < cpus().length ? 1 : 3)
const INTERRUPT_GRACE_MS = 30_000

/** `times` prints the CPU time of the shell, and then that of all processes that ended before their parents. */
const MEASURED = `trap 'times >"$0"' EXIT; "$@"`

const temporary = mkdtempSync(join(tmpdir(), 'konor-queue-'))
/** `.ci/with-packages` builds them once for all runs. */
export const PACKAGES_FOLDER = join(temporary, 'packages')

/** Each running child leads its own process group. */
const children = new Set()

process.on('exit', () => {
  for (const child of children) signalGroup(child, 'SIGTERM')
  rmSync(temporary, { recursive: true, force: true })
})

// An interrupted run gets no result, so `--resume` starts it again.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
  process.on(signal, () => {
    console.log('Interrupted. Add --resume to continue.')
    process.exit(128 + constants.signals[signal])
  })

/**
 * Starts the runs in order. The next one starts when nothing runs, or when a core is idle. Tests that wait therefore
 * overlap, and tests that compute do not starve each other.
 *
 * @template {Run} R
 * @param {readonly R[]} runs
 * @param {(run: R, result: Result) => void} onResult
 * @param {{ mayStart?: (run: R) => boolean, isCoreIdle?: (sampleMs: number) => Promise<boolean> }} options
 * @returns {Promise<R[]>} The runs that `mayStart` refused at their turn.
 */
export async function runQueue(runs, onResult, { mayStart = () => true, isCoreIdle = sampleCores } = {}) {
  const running = new Set()
  const refused = []
  for (const run of runs) {
    if (run.isAlone) await Promise.all(running)
    while (running.size > 0 && mayStart(run)) {
      const sampleMs = running.size < CORES ? SAMPLE_MS.belowCores : SAMPLE_MS.fromCores
      const hasRoom = await Promise.race([isCoreIdle(sampleMs), ...running])
      if (hasRoom && running.size < RUNS_MAX) break
    }
    if (!mayStart(run)) {
      refused.push(run)
      continue
    }
    const ended = execute(run).then(result => {
      running.delete(ended)
      onResult(run, result)
    })
    running.add(ended)
    if (run.isAlone) await ended
  }
  await Promise.all(running)
  return refused
}

/** Measures the whole machine, so that other programs count too. */
async function sampleCores(sampleMs) {
  const idleMs = () => cpus().reduce((sum, { times }) => sum + times.idle, 0)
  const [before, begunMs] = [idleMs(), performance.now()]
  await sleep(sampleMs)
  return idleMs() - before >= IDLE_SHARE * (performance.now() - begunMs)
}

/**
 * @param {Run} run
 * @returns {Promise<Result>}
 */
async function execute({ name, command, limitMinutes }) {
  // Use a file, because a process leaked by a broken test would hold a pipe open.
  const folder = mkdtempSync(join(temporary, 'run-'))
  const [log, times] = [join(folder, 'log'), join(folder, 'times')]
  writeFileSync(times, '')
  const [file, begunMs] = [openSync(log, 'a'), performance.now()]
  const child = spawn('bash', ['-c', MEASURED, times, ...command], {
    env: { ...process.env, KONOR_TEST_PACKAGES: PACKAGES_FOLDER },
    stdio: ['ignore', file, file],
    detached: true,
  })
  children.add(child)
  let timer
  let hasHung = false
  const interrupt = () => {
    hasHung = true
    writeFileSync(file, `  ✘ Interrupted at the limit of ${limitMinutes} minutes\n`)
    // On SIGINT, AVA names the pending tests.
    signalGroup(child, 'SIGINT')
    timer = setTimeout(() => signalGroup(child, 'SIGKILL'), INTERRUPT_GRACE_MS)
  }
  if (limitMinutes !== undefined) timer = setTimeout(interrupt, limitMinutes * 60_000)
  const [code] = await once(child, 'exit')
  clearTimeout(timer)
  // A leaked process would keep a core busy for all later runs.
  signalGroup(child, 'SIGKILL')
  children.delete(child)
  closeSync(file)
  const [output, hasPassed] = [readFileSync(log, 'utf8'), code === 0 && !hasHung]
  const seconds = (performance.now() - begunMs) / 1_000
  const cpuSeconds = [...readFileSync(times, 'utf8').matchAll(/(\d+)m(\d+)[.,](\d+)s/g)].reduce(
    (sum, [, minutes, whole, fraction]) => sum + 60 * Number(minutes) + Number(`${whole}.${fraction}`),
    0,
  )
  const took = `${seconds.toFixed(0)} s, with ${cpuSeconds.toFixed(1)} s of CPU time`
  console.log(`== ${name} ${hasPassed ? 'passed' : 'FAILED'} in ${took}\n${output}`)
  rmSync(folder, { recursive: true })
  return { hasPassed, hasHung, output, seconds }
}

function signalGroup({ pid }, signal) {
  try {
    process.kill(-pid, signal)
  } catch (error) {
    if (error.code !== 'ESRCH') throw error
  }
}
