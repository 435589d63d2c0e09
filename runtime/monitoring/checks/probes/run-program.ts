import { spawn } from 'node:child_process'
import { dirname } from 'node:path'
import process from 'node:process'
import { visibleText } from '../../../lib/ports/printable-text.ts'
import { numberIn, PROBE_BYTES_MAX, type ProbeAnswer, type ProbeSubject } from './probe.ts'

/** Characters of the first line of its output that a finding shows. */
const LINE_SHOWN_MAX = 160

/**
 * Runs a program without a shell and without arguments, until `ended`. It gets the names of the nodes on its standard
 * input, and of the variables of central only `PATH`: the others may hold secrets. Exit code 0 is `passed`, 1 is
 * `failed`, and any other end is `unknown`. What it started ends with it.
 */
export function runProgram(path: string, subject: ProbeSubject, ended: AbortSignal): Promise<ProbeAnswer> {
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
    const end = (answer: ProbeAnswer): void => {
      ended.removeEventListener('abort', giveUp)
      if (child.exitCode === null && child.signalCode === null) killGroup(child.pid)
      child.stdout?.destroy()
      resolve(answer)
    }
    const giveUp = (): void => end(unknown('was stopped'))
    ended.addEventListener('abort', giveUp)
    child.on('error', ({ code }: NodeJS.ErrnoException) => end(unknown(`could not be started (${code})`)))
    // Without a process there are no pipes either, when the machine has run out of them.
    if (child.pid === undefined) return
    const parts: Buffer[] = []
    let bytes = 0
    child.stdout.on('data', (part: Buffer) => {
      bytes += part.length
      if (bytes > PROBE_BYTES_MAX) end(unknown(`wrote more than ${PROBE_BYTES_MAX} bytes`))
      else parts.push(part)
    })
    // A process that it left behind would keep the output open.
    child.on('exit', () => killGroup(child.pid))
    child.on('close', (code, signal) => end(answerOf(code, signal, Buffer.concat(parts).toString('utf8'))))
    // A program need not read its input.
    child.stdin.on('error', () => undefined)
    child.stdin.end(subject.nodes.map(node => `${node}\n`).join(''))
  })
}

function answerOf(code: number | null, signal: string | null, output: string): ProbeAnswer {
  if (code === null) return unknown(`was killed by ${signal}`)
  const [line = ''] = output.trim().split(/\r?\n/, 1)
  const said = line === '' ? '' : `: ${visibleText(line).slice(0, LINE_SHOWN_MAX).toWellFormed()}`
  const how = `exited with code ${code}${said}`
  if (code === 0) return { verdict: 'passed', how, value: numberIn(output) }
  return { verdict: code === 1 ? 'failed' : 'unknown', how }
}

function unknown(how: string): ProbeAnswer {
  return { verdict: 'unknown', how }
}

function killGroup(pid: number | undefined): void {
  try {
    if (pid !== undefined) process.kill(-pid, 'SIGKILL')
  } catch {
    // Nothing of it runs any more.
  }
}
