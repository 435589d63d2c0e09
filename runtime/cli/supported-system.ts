import type { Command } from 'commander'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'

/** The newest glibc that a native module requires. A test compares it with the binaries. */
export const GLIBC_MIN = '2.34'
const CAUSES_MAX = 4
const LIBRARIES_HELP =
  `The npm package needs glibc ${GLIBC_MIN} or later, or Alpine. The single executable and the packages bring their own ` +
  'libraries. Keep their folder `konor-lib`, which `konor agent copy PATH` writes.'

/** These commands and their subcommands use Unix sockets, or sync a directory. */
const NEEDS_UNIX =
  /^(?:konta|konor (?:up|demo|dev|agent|run|read|render|kube-sync|backup|restore|journal|replay))(?= |$)/

/** Throws `KONOR_CLI_SYSTEM_UNSUPPORTED` if the command cannot work on the platform. */
export function requirePlatform(command: Command, platform: NodeJS.Platform): void {
  const [name] = platform === 'win32' ? (NEEDS_UNIX.exec(fullName(command)) ?? []) : []
  if (name === undefined) return
  throw new KonorError('KONOR_CLI_SYSTEM_UNSUPPORTED', `${name} does not run on Windows`, {
    help: 'Run it in WSL 2. To install WSL, run `wsl --install`.',
  })
}

function fullName(command: Command): string {
  return command.parent === null ? command.name() : `${fullName(command.parent)} ${command.name()}`
}

/** Explains why a native module does not load on this system. Returns undefined for any other error. */
export function unsupportedSystem(thrown: unknown): KonorError | undefined {
  let error = thrown
  for (let depth = 0; depth < CAUSES_MAX && error instanceof Error; depth++, error = error.cause) {
    const problem = loadProblemOf(error)
    if (problem === undefined) continue
    return new KonorError('KONOR_CLI_SYSTEM_UNSUPPORTED', problem, { cause: thrown, help: LIBRARIES_HELP })
  }
  return undefined
}

/** Checks the code first, because the output of a user's program can contain the same text. */
function loadProblemOf({ code, message }: NodeJS.ErrnoException): string | undefined {
  if (code === 'ADDON_NOT_FOUND') return 'a native module has no binary for this system'
  if (code !== 'ERR_DLOPEN_FAILED') return undefined
  if (/GLIBC_[\d.]+' not found/.test(message)) return "this system's glibc is too old"
  if (/(?:GLIBCXX|CXXABI)_[\d.]+' not found/.test(message)) return "this system's libstdc++ is too old"
  return /Error relocating|Error loading shared library/.test(message)
    ? "a native module does not fit this system's musl"
    : undefined
}
