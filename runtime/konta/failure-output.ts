import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { runCommand } from '../lib/ports/node/run-command.ts'
import { hasExitedCleanly, isOurService, type ObservedContainer } from './observed-containers.ts'
import { writeAtomically } from './state-file.ts'

const LINES_MAX = 100
const CHARACTERS_MAX = 65_536
/** Docker keeps the last five health checks of a container, with 4 KiB of output each. Its log has none of them. */
const FAILED_CHECKS =
  '{{with .State.Health}}{{range .Log}}{{if .ExitCode}}health check exited with {{.ExitCode}}: {{println .Output}}{{end}}{{end}}{{end}}'

/**
 * Saves the last output of a failed release's containers and of their failed health checks, because the rollback
 * removes them. The output can contain secrets, so it goes to a private file and never to a log. Returns that file,
 * unless there is no output.
 */
export async function saveFailureOutput(
  dataDir: string,
  app: string,
  containers: readonly ObservedContainer[],
): Promise<string | undefined> {
  const own = containers.filter(one => (isOurService(one) || one.kind === 'hook') && one.status !== 'created')
  // A container in a restart loop can look healthy at any one moment.
  const suspects = own.filter(one => !one.isHealthy || one.restartCount > 0 || hasExitedCleanly(one))
  const text = (await Promise.all(suspects.map(outputOf))).join('')
  if (text === '') return undefined
  const folder = join(dataDir, 'failures')
  const file = join(folder, `${app}.log`)
  await mkdir(folder, { recursive: true, mode: 0o700 })
  await writeAtomically(file, text)
  return file
}

async function outputOf({ id, service, hasHealthCheck }: ObservedContainer): Promise<string> {
  const docker = (...args: readonly string[]) =>
    runCommand('docker', [...args, id], { outputMax: CHARACTERS_MAX })
  const { stdout, stderr } = await docker('logs', '--timestamps', `--tail=${LINES_MAX}`)
  const checks = hasHealthCheck
    ? (await docker('container', 'inspect', '--format', FAILED_CHECKS)).stdout
    : ''
  // Each line of the log starts with its time, so sorting merges the two streams.
  return [...`${stdout}\n${stderr}`.split('\n').toSorted(), ...checks.split('\n')]
    .filter(line => line !== '')
    .map(line => `${service} | ${line}\n`)
    .join('')
}
