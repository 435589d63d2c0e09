import { createHash } from 'node:crypto'
import { copyFileSync, existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { newClusterKey } from '../../runtime/server/central/keys/cluster-keys.ts'
import { nodeRandom } from '../../runtime/lib/ports/node/node-random.ts'

/** `KONOR_TEST_JOURNAL=nats://HOST:PORT`: the centrals of all tests keep their journals there, and not in files. */
const URL_VARIABLE = 'KONOR_TEST_JOURNAL'

/** Runs a verb of `konor` to its end. */
type Run = (args: readonly string[]) => Promise<{ readonly code: number | null }>

/** What a test of a journal in the data directory asks first. */
export function isJournalInFiles(): boolean {
  return process.env[URL_VARIABLE] === undefined
}

/** The variables by which `konor up` finds the journal that belongs to its data directory. Nothing for other verbs. */
export function journalVariables(args: readonly string[], cwd = '.'): Readonly<Record<string, string>> {
  const url = process.env[URL_VARIABLE]
  const dataDir = args[args.indexOf('--data') + 1]
  if (url === undefined || dataDir === undefined || args[0] !== 'up' || args.includes('--journal')) return {}
  const directory = resolve(cwd, dataDir)
  const keyFile = join(directory, 'cluster.key')
  if (!existsSync(keyFile)) {
    mkdirSync(directory, { recursive: true, mode: 0o700 })
    writeFileSync(keyFile, newClusterKey(nodeRandom), { mode: 0o600 })
  }
  return { KONOR_JOURNAL: url, KONOR_JOURNAL_NAME: nameOf(directory), KONOR_CLUSTER_KEY: keyFile }
}

/** A data directory with the journal of a central that is stopped: its own, or a copy. */
export async function journalDirectory(run: Run, dataDir: string): Promise<string> {
  const url = process.env[URL_VARIABLE]
  if (url === undefined) return dataDir
  const copy = `${dataDir}-copy-${nodeRandom.fraction()}`
  await mustRun(run, ['journal', 'copy', url, copy, '--journal-name', nameOf(dataDir)])
  // A central knows its agents by these, and a backup takes them along.
  for (const key of ['admin.key', 'cluster.key']) copyFileSync(join(dataDir, key), join(copy, key))
  return copy
}

/** Puts the journal of a data directory to where a central that begins with this directory looks for it. */
export async function placeJournal(run: Run, dataDir: string): Promise<void> {
  const url = process.env[URL_VARIABLE]
  if (url !== undefined)
    await mustRun(run, ['journal', 'copy', dataDir, url, '--journal-name', nameOf(dataDir)])
}

async function mustRun(run: Run, args: readonly string[]): Promise<void> {
  const ran = await run(args)
  if (ran.code !== 0) throw new Error(`konor ${args.join(' ')}: ${JSON.stringify(ran)}`)
}

function nameOf(directory: string): string {
  return createHash('sha256').update(resolve(directory)).digest('hex').slice(0, 16)
}
