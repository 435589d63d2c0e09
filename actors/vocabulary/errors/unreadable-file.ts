import { KonorError } from './konor-error.ts'

/** Why a system does not open a file, and what its reader can do. */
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

/** `KONOR_CLI_FILE_UNREADABLE` for a file that the system did not open: `message` goes on with the reason. */
export function unreadableFile(message: string, cause: unknown): KonorError {
  const code = cause instanceof Error && 'code' in cause ? String(cause.code) : ''
  const [why, help] = REASONS[code] ?? [cause instanceof Error ? cause.message : String(cause)]
  const options = help === undefined ? { cause } : { cause, help }
  return new KonorError('KONOR_CLI_FILE_UNREADABLE', `${message}: ${why}`, options)
}
