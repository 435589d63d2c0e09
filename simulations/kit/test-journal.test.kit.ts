import { createHash } from 'node:crypto'
import { copyFileSync, existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { newClusterKey } from '../../runtime/server/central/keys/cluster-keys.ts'
import { nodeRandom } from '../../runtime/lib/ports/node/node-random.ts'

/**
 * With `KONOR_TEST_JOURNAL=nats://HOST:PORT`, the centrals of all tests store their journals in NATS instead of files.
 */
const URL_VARIABLE = 'KONOR_TEST_JOURNAL'

/** Runs a `konor` command to completion. */
type Run = (args: readonly string[]) => Promise<{ readonly code: number | null }>

/** Returns whether journals are in the data directory. Tests that depend on that must check it first. */
export function isJournalInFiles(): boolean {
  return process.env[URL_VARIABLE] === undefined
}

/** Returns the variables that point `konor up` to its data directory's journal. Empty for other commands. */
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

/** Returns a data directory with a stopped central's journal: its own, or a copy from NATS. */
export async function journalDirectory(run: Run, dataDir: string): Promise<string> {
  const url = process.env[URL_VARIABLE]
  if (url === undefined) return dataDir
  const copy = `${dataDir}-copy-${nodeRandom.fraction()}`
  await mustRun(run, ['journal', 'copy', url, copy, '--journal-name', nameOf(dataDir)])
  // A central needs these keys to recognize its agents, and a backup includes them.
  for (const key of ['admin.key', 'cluster.key']) copyFileSync(join(dataDir, key), join(copy, key))
  return copy
}

/** Copies a data directory's journal to where a central with that directory expects it. */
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
