// Central records where its journal and keys are, so that `konor backup` needs only the data directory.
import { rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { isMap } from '../../../../actors/domain/is-map.ts'
import type { NatsAddress } from '../../../journal/jetstream/nats-address.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { readIfExists, writeSecret } from '../keys/secret-file.ts'

const FILE = 'locations.json'

/** What a central stores outside its data directory. It contains absolute paths, and no secret. */
export interface DataLocations {
  readonly clusterKeyFile?: string | undefined
  readonly valueKeysFile?: string | undefined
  readonly log?: Omit<NatsAddress, 'password'> | undefined
  /** The NATS URL has credentials, which are not recorded. */
  readonly needsLogin?: true | undefined
}

interface CentralFiles extends Pick<DataLocations, 'clusterKeyFile' | 'valueKeysFile'> {
  readonly dataDir: string
  readonly log?: NatsAddress
  readonly logger: Logger
}

/** Central must also start on a full disk. Its next start writes the file again. */
export async function recordLocations(central: CentralFiles): Promise<void> {
  const { dataDir, clusterKeyFile, valueKeysFile, log, logger } = central
  const text = JSON.stringify(
    { clusterKeyFile, valueKeysFile, log, needsLogin: log?.password && true } satisfies DataLocations,
    (name, value: unknown) => (name.endsWith('File') && typeof value === 'string' ? resolve(value) : value),
  )
  await (
    text === '{}'
      ? rm(join(dataDir, FILE), { force: true })
      : writeSecret(dataDir, FILE, Buffer.from(`${text}\n`))
  ).catch((err: unknown) => logger.warn({ err }, `cannot update ${FILE}, which konor backup relies on`))
}

/** Throws `KONOR_CLI_FILE_UNREADABLE`. */
export function locationsOf(dataDir: string): DataLocations {
  const file = join(dataDir, FILE)
  const bytes = readIfExists(file)
  if (bytes === undefined) return {}
  let cause: unknown
  try {
    const locations: unknown = JSON.parse(new TextDecoder().decode(bytes))
    if (isMap(locations)) return locations as DataLocations
  } catch (thrown) {
    cause = thrown
  }
  throw new KonorError('KONOR_CLI_FILE_UNREADABLE', `${file} is damaged`, {
    cause,
    help: 'Restart central, which writes the file again.',
  })
}
