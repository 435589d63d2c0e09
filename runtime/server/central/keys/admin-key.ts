import { contextAt } from '../../../core/kernel/actor-record.ts'
import { createHmac } from 'node:crypto'
import { join } from 'node:path'
import { ROOT_KEY_ROTATED } from '../../../../actors/cluster/statechart.ts'
import { CLUSTER } from '../../../../actors/domain/addresses.ts'
import type { Control } from '../../../core/contract/control.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import type { Random } from '../../../lib/ports/random.ts'
import type { ClusterKeys } from './cluster-keys.ts'
import { readIfExists, writeSecret } from './secret-file.ts'
import { apiKeyOf } from '../writes/token-mint.ts'

const FILE = 'admin.key'
/** The name of the root key in the cluster state. */
export const ROOT_KEY_NAME = 'admin'

/**
 * Returns the root key from `DIR/admin.key` (0600), or a new one for bootstrapping a cluster. Only its digest enters
 * the journal. Centrals with a shared cluster key derive the same root key. With `isFirst`, writes the file
 * immediately, so that a crash right after the first record cannot lose the only key.
 */
export async function adminKey(
  dataDir: string,
  {
    random,
    shared,
    isFirst,
  }: { readonly random: Random; readonly shared?: ClusterKeys; readonly isFirst: boolean },
): Promise<string> {
  const stored = readIfExists(join(dataDir, FILE))
  if (stored !== undefined) return Buffer.from(stored).toString('utf8').trim()
  const secret =
    shared === undefined
      ? random.bytes(32)
      : createHmac('sha256', shared.tokenSecret).update('konorkestra/admin-key/v1').digest()
  const key = `konor_${Buffer.from(secret).toString('base64url')}`
  if (isFirst) await writeKey(dataDir, key)
  return key
}

interface KeepAdminKeyOptions {
  readonly control: Pick<Control, 'authenticate'>
  /** The state, which identifies the root key after a rotation. Undefined between roles. */
  readonly view: StateView | undefined
  readonly secret: Uint8Array
  readonly logger: Logger
}

/**
 * Stores the key from `adminKey` if it authenticates, or else the rotated root key. Otherwise logs what is wrong with
 * the file.
 */
export async function keepAdminKey(
  dataDir: string,
  key: string,
  { control, view, secret, logger }: KeepAdminKeyOptions,
): Promise<void> {
  const file = join(dataDir, FILE)
  const isThere = readIfExists(file) !== undefined
  if (control.authenticate(key) !== undefined) {
    if (!isThere) await writeKey(dataDir, key)
    return
  }
  const cluster = view && contextAt(view, CLUSTER)
  const serial = cluster?.keys.find(({ id }) => id === ROOT_KEY_NAME)?.serial
  if (serial !== undefined) {
    await writeKey(dataDir, apiKeyOf(secret, serial))
    logger.info({ file }, 'updated admin.key after root key rotation')
    return
  }
  const what = isThere ? `${file} is not a valid key for this cluster` : `${file} is missing`
  const advice = 'restore it from the old data directory or a backup, or save another admin key in that file'
  logger.warn({ file }, `${what}: ${advice}`)
}

/** Calls `keep` serially after each root key rotation. Returns a function that unsubscribes. */
export function whenKeyRotated(
  folds: Pick<Leader, 'onFolded'>,
  keep: () => Promise<void>,
  logger: Logger,
): () => Promise<void> {
  let kept = Promise.resolve()
  const unsubscribe = folds.onFolded(({ outputs }) => {
    if (!outputs.some(({ type }) => type === ROOT_KEY_ROTATED)) return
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
