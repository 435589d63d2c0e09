import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { runCommand } from '../lib/ports/node/run-command.ts'
import { hasExitedCleanly, isOurService, type ObservedContainer } from './observed-containers.ts'
import { writeAtomically } from './state-file.ts'

const LINES_MAX = 100
const CHARACTERS_MAX = 65_536

/**
 * Saves the last output of a failed release's containers, because the rollback removes them. The output can contain
 * secrets, so it goes to a private file and never to a log. Returns that file, unless no container printed anything.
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

async function outputOf({ id, service }: ObservedContainer): Promise<string> {
  const args = ['logs', '--timestamps', `--tail=${LINES_MAX}`, id]
  const { stdout, stderr } = await runCommand('docker', args, { outputMax: CHARACTERS_MAX })
  // Each line starts with its time, so sorting merges the two streams.
  const lines = `${stdout}\n${stderr}`.split('\n').filter(line => line !== '')
  return lines
    .toSorted()
    .map(line => `${service} | ${line}\n`)
    .join('')
}
