import { contextAt } from '../../../core/kernel/actor-record.ts'
import { createHmac } from 'node:crypto'
import { join } from 'node:path'
import { FIRST_KEY_ROTATED } from '../../../../actors/cluster/chart.ts'
import { CLUSTER } from '../../../../actors/vocabulary/addresses.ts'
import type { Control } from '../../../core/contract/control.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import type { Random } from '../../../lib/ports/random.ts'
import type { ClusterKeys } from './cluster-keys.ts'
import { readIfThere, writeSecret } from './secret-file.ts'
import { apiKeyOf } from '../writes/token-mint.ts'

const FILE = 'admin.key'
/** The name of the first API key in the state of the cluster. */
export const FIRST_KEY = 'admin'

/**
 * The admin's API key as `DIR/admin.key` (0600) has it, or a new one, with which a cluster may be born: only its
 * digest enters the journal. Centrals that share a cluster key come to the same one by it. With `isFirst` it is written
 * down at once: a central that dies right after its first record must not take the only key with it.
 */
export async function adminKey(
  dataDir: string,
  {
    random,
    shared,
    isFirst,
  }: { readonly random: Random; readonly shared?: ClusterKeys; readonly isFirst: boolean },
): Promise<string> {
  const stored = readIfThere(join(dataDir, FILE))
  if (stored !== undefined) return Buffer.from(stored).toString('utf8').trim()
  const secret =
    shared === undefined
      ? random.bytes(32)
      : createHmac('sha256', shared.tokenSecret).update('konorkestra/admin-key/v1').digest()
  const key = `konor_${Buffer.from(secret).toString('base64url')}`
  if (isFirst) await writeKey(dataDir, key)
  return key
}

interface Keeping {
  readonly control: Pick<Control, 'authenticate'>
  /** The state, which says what the first key is since it was rotated; undefined between two roles. */
  readonly view: StateView | undefined
  readonly secret: Uint8Array
  readonly logger: Logger
}

/**
 * Writes down what `adminKey` answered if it opens this cluster, or else what the first key was rotated to; otherwise
 * says what is wrong with the file.
 */
export async function keepAdminKey(
  dataDir: string,
  key: string,
  { control, view, secret, logger }: Keeping,
): Promise<void> {
  const file = join(dataDir, FILE)
  const isThere = readIfThere(file) !== undefined
  if (control.authenticate(key) !== undefined) {
    if (!isThere) await writeKey(dataDir, key)
    return
  }
  const cluster = view && contextAt(view, CLUSTER)
  const serial = cluster?.keys.find(({ id }) => id === FIRST_KEY)?.serial
  if (serial !== undefined) {
    await writeKey(dataDir, apiKeyOf(secret, serial))
    logger.info({ file }, 'updated admin.key after root key rotation')
    return
  }
  const what = isThere ? `${file} is not a valid key for this cluster` : `${file} is missing`
  const mend = 'restore it from the old data directory or a backup, or save another admin key in that file'
  logger.warn({ file }, `${what}: ${mend}`)
}

/** Calls `keep` whenever the first key was rotated, once at a time. Answers how to stop. */
export function whenKeyRotated(
  folds: Pick<Leader, 'onFolded'>,
  keep: () => Promise<void>,
  logger: Logger,
): () => Promise<void> {
  let kept = Promise.resolve()
  const unsubscribe = folds.onFolded(({ outputs }) => {
    if (!outputs.some(({ type }) => type === FIRST_KEY_ROTATED)) return
    kept = kept
      .then(keep)
      .catch((cause: unknown) =>
        logger.warn({ err: cause }, `could not update ${FILE} after root key rotation`),
      )
  })
  return () => {
    unsubscribe()
    return kept
  }
}

function writeKey(dataDir: string, key: string): Promise<void> {
  return writeSecret(dataDir, FILE, Buffer.from(`${key}\n`))
}
