import process from 'node:process'
import { type Command, CommanderError } from 'commander'
import { visibleText } from '../lib/text/printable-text.ts'
import { type ErrorDetail, KonorError } from '../../actors/domain/errors/konor-error.ts'
import { RemoteError } from '../client/remote-error.ts'
import { singleLine } from './client/free-text.ts'
import { requirePlatform, unsupportedSystem } from './supported-system.ts'

/** Runs the program with this process's arguments. Converts errors to a message and an exit code. */
export async function runProgram(program: Command): Promise<void> {
  // EPIPE is not an error: the pipe's reader, such as `head`, has read enough.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') process.exit(0)
    throw error
  })
  program.hook('preAction', (_, command) => requirePlatform(command, process.platform))
  // The agent loads libsodium in the background, after its start.
  process.on('uncaughtExceptionMonitor', thrown => {
    if (unsupportedSystem(thrown) === undefined) return
    const { exitCode, text } = reportError(thrown, program.opts()['verbose'] === true)
    process.stderr.write(text)
    process.exit(exitCode)
  })
  try {
    await program.parseAsync(process.argv)
  } catch (thrown) {
    const { exitCode, text } = reportError(thrown, program.opts()['verbose'] === true)
    process.stderr.write(visibleText(redactNatsLogins(text)))
    // Set the code instead of exiting, so that pending writes to a pipe are flushed.
    process.exitCode = exitCode
  }
}

/** An error may quote a misplaced argument. A URL that was resolved as a path has only one slash. */
export function redactNatsLogins(text: string): string {
  return text
    .replace(/\b((?:nats|tls):\/+)\S*@/gi, '$1***@')
    .replace(/(--[\w-]*(?:pass|password|token)=).*'/g, "$1***'")
}

/** Exits the command with a code and no message, because its output is already printed. */
export class ExitWith extends Error {
  readonly exitCode: number

  constructor(exitCode: number) {
    super(`exit ${exitCode}`)
    this.name = 'ExitWith'
    this.exitCode = exitCode
  }
}

export interface ErrorReport {
  readonly exitCode: number
  /** Text for standard error. Empty if everything is already printed. */
  readonly text: string
}

/**
 * Converts a thrown value to an exit code and a message with the error code, description, location, next step and
 * trace ID. `verbose` adds causes.
 */
export function reportError(caught: unknown, verbose: boolean): ErrorReport {
  const thrown = unsupportedSystem(caught) ?? caught
  if (thrown instanceof ExitWith) return { exitCode: thrown.exitCode, text: '' }
  // Commander has already printed its message. Requested help or version exits with 0. Anything else is a usage error.
  if (thrown instanceof CommanderError) return { exitCode: thrown.exitCode === 0 ? 0 : 2, text: '' }
  if (thrown instanceof RemoteError) {
    const { code, detail, traceId, details } = thrown.problem
    // A failed job's reason can quote process output.
    const summary = code === 'KONOR_API_JOB_FAILED' ? singleLine(detail) : detail
    const lines = [...describe(code, summary, thrown.errors, thrown.help), `  trace: ${traceId}`]
    return { exitCode: thrown.exitCode, text: join(withDetails(lines, details, verbose)) }
  }
  if (thrown instanceof KonorError) {
    const lines = describe(thrown.code, thrown.message, thrown.errors, thrown.help)
    const causes = verbose ? causesOf(thrown.cause) : []
    return {
      exitCode: thrown.spec.exit,
      text: join([...withDetails(lines, thrown.details, verbose), ...causes]),
    }
  }
  const internal = new KonorError(
    'KONOR_CLI_INTERNAL',
    thrown instanceof Error ? thrown.message : String(thrown),
  )
  const causes = verbose ? causesOf(thrown) : []
  return {
    exitCode: internal.spec.exit,
    text: join([...describe(internal.code, internal.message, [], internal.spec.help), ...causes]),
  }
}

function describe(
  code: string,
  message: string,
  errors: readonly ErrorDetail[],
  help: string | undefined,
): readonly string[] {
  const detailLines = errors.map(error => `${locationOf(error)}${error.message}`)
  return [
    `error ${code}: ${message}`,
    // Omit a single detail that the first line already contains.
    ...detailLines.filter(line => detailLines.length > 1 || !message.endsWith(line)).map(line => `  ${line}`),
    ...(help === undefined ? [] : [`  next: ${help}`]),
  ]
}

/** Formats the known parts of a location: `payments.yaml:12 /spec/sets/0: `. */
function locationOf({ file, line, pointer }: ErrorDetail): string {
  const place = file === undefined ? undefined : line === undefined ? file : `${file}:${line}`
  const parts = [place, pointer].filter(part => part !== undefined && part !== '')
  return parts.length === 0 ? '' : `${parts.join(' ')}: `
}

function withDetails(
  lines: readonly string[],
  details: Readonly<Record<string, unknown>> | undefined,
  verbose: boolean,
): readonly string[] {
  const isConflict = lines[0]?.includes('_MOVED') === true
  if (details === undefined || Object.keys(details).length === 0 || !(verbose || isConflict)) return lines
  return [...lines, `  details: ${JSON.stringify(details)}`]
}

function causesOf(cause: unknown): readonly string[] {
  if (!(cause instanceof Error)) return []
  return [`  cause: ${cause.stack ?? cause.message}`, ...causesOf(cause.cause)]
}

function join(lines: readonly string[]): string {
  return `${lines.join('\n')}\n`
}
