import { KonorError } from './konor-error.ts'

/** The explanation and help text for each system error code. */
const REASONS: Readonly<Record<string, readonly [why: string, help: string]>> = {
  ENOENT: ['no such file or directory', 'Check the path. A relative path starts from the current directory.'],
  ENOTDIR: ['a component of the path is not a directory', 'Check the path.'],
  EISDIR: ['it is a directory', 'Specify a file inside the directory.'],
  EACCES: [
    'permission denied',
    'Check the permissions with `ls -l`. You also need access to every parent directory.',
  ],
  EPERM: [
    'permission denied',
    'Check the permissions with `ls -l`. You also need access to every parent directory.',
  ],
}

/** Returns a `KONOR_CLI_FILE_UNREADABLE` error. The reason is appended to `message`. */
export function unreadableFile(message: string, cause: unknown): KonorError {
  const code = cause instanceof Error && 'code' in cause ? String(cause.code) : ''
  const [why, help] = REASONS[code] ?? [cause instanceof Error ? cause.message : String(cause)]
  const options = help === undefined ? { cause } : { cause, help }
  return new KonorError('KONOR_CLI_FILE_UNREADABLE', `${message}: ${why}`, options)
}
