import { spawn } from 'node:child_process'
import { dirname } from 'node:path'
import process from 'node:process'
import { visibleText } from '../../../lib/text/printable-text.ts'
import { numberIn, PROBE_BYTES_MAX, type ProbeResult, type ProbeSubject } from './probe.ts'

/** Maximum number of characters from the first output line that a finding shows. */
const LINE_SHOWN_MAX = 160

/**
 * Runs a program without a shell or arguments, until it exits or `ended` aborts. Writes the node names to its stdin.
 * Passes only `PATH` from central's environment, because other variables may hold secrets. Exit code 0 is `passed`, 1
 * is `failed`, and anything else is `unknown`. Kills the program's process group afterwards.
 */
export function runProgram(path: string, subject: ProbeSubject, ended: AbortSignal): Promise<ProbeResult> {
  const child = spawn(path, [], {
    cwd: dirname(path),
    env: {
      PATH: process.env['PATH'],
      KONOR_CHECK_GROUP: subject.group,
      KONOR_CHECK_REVISION: String(subject.revision),
    },
    stdio: ['pipe', 'pipe', 'ignore'],
    detached: true,
  })
  return new Promise(resolve => {
    const end = (answer: ProbeResult): void => {
      ended.removeEventListener('abort', giveUp)
      if (child.exitCode === null && child.signalCode === null) killGroup(child.pid)
      child.stdout?.destroy()
      resolve(answer)
    }
    const giveUp = (): void => end(unknown('was stopped'))
    ended.addEventListener('abort', giveUp)
    child.on('error', ({ code }: NodeJS.ErrnoException) => end(unknown(`could not be started (${code})`)))
    // The spawn failed. If the machine ran out of file descriptors, the child has no pipes either.
    if (child.pid === undefined) return
    const parts: Buffer[] = []
    let bytes = 0
    child.stdout.on('data', (part: Buffer) => {
      bytes += part.length
      if (bytes > PROBE_BYTES_MAX) end(unknown(`wrote more than ${PROBE_BYTES_MAX} bytes`))
      else parts.push(part)
    })
    // A leftover child process would hold stdout open.
    child.on('exit', () => killGroup(child.pid))
    child.on('close', (code, signal) => end(resultOf(code, signal, Buffer.concat(parts).toString('utf8'))))
    // Ignore EPIPE: a program does not have to read its input.
    child.stdin.on('error', () => undefined)
    child.stdin.end(subject.nodes.map(node => `${node}\n`).join(''))
  })
}

function resultOf(code: number | null, signal: string | null, output: string): ProbeResult {
  if (code === null) return unknown(`was killed by ${signal}`)
  const [line = ''] = output.trim().split(/\r?\n/, 1)
  const detail = line === '' ? '' : `: ${visibleText(line).slice(0, LINE_SHOWN_MAX).toWellFormed()}`
  const how = `exited with code ${code}${detail}`
  if (code === 0) return { verdict: 'passed', how, value: numberIn(output) }
  return { verdict: code === 1 ? 'failed' : 'unknown', how }
}

function unknown(how: string): ProbeResult {
  return { verdict: 'unknown', how }
}

function killGroup(pid: number | undefined): void {
  try {
    if (pid !== undefined) process.kill(-pid, 'SIGKILL')
  } catch {
    // The process group has already exited.
  }
}
