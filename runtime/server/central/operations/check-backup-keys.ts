import { CLUSTER } from '../../../../actors/domain/addresses.ts'
import { isKonorError, KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { apiKeyDigest } from '../../../core/contract/access-views.ts'
import { contextAt, contextOf } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { Journal } from '../../../journal/journal.ts'
import { decodeKeys } from '../keys/cluster-keys.ts'
import { apiKeyOf } from '../writes/token-mint.ts'
import type { BackupKeys } from './backup-stream.ts'
import { derivedSecret, type RingSecret } from '../../../lib/sealing/key-ring.ts'
import { Seals } from '../../../lib/sealing/seals.ts'
import { parseRing, RING_FILE } from '../keys/ring-file.ts'
import { sealedInUse } from '../reads/sealed-in-use.ts'

/**
 * Throws if a backup's cluster key is malformed, or if its keys belong to another journal. A journal does not record
 * its cluster key, which an admin may replace, so only `admin.key` can show a mismatch.
 */
export function checkBackupKeys(state: StateView, keys: BackupKeys): void {
  const { 'cluster.key': clusterKey, 'admin.key': adminKey, sha256 } = keys
  const secret =
    clusterKey === undefined
      ? undefined
      : decodeKeys("the backup's cluster.key", Buffer.from(clusterKey, 'base64')).tokenSecret
  // A stream's checksum already ties its keys to its journal.
  if (adminKey === undefined || sha256 !== undefined) return
  const cluster = contextAt(state, CLUSTER)
  if (cluster === undefined) return
  // Central derives a rotated root key from the cluster key, and then replaces an outdated admin.key.
  const rotated = cluster.keys.flatMap(({ serial }) => (secret && serial ? [apiKeyOf(secret, serial)] : []))
  const candidates = [Buffer.from(adminKey, 'base64').toString('utf8').trim(), ...rotated]
  // An expired or revoked key also identifies its cluster.
  const known = [...cluster.keys, ...Array.from(state.list('key'), record => contextOf(record))]
  if (candidates.map(apiKeyDigest).some(digest => known.some(key => key.digest === digest))) return
  throw new KonorError(
    'KONOR_JOURNAL_OTHER_CLUSTER',
    `the backup's keys do not belong to its journal: admin.key is not a key of cluster ${cluster.id}`,
    {
      help: 'Use the `.keys` file that was written with this backup. If you are sure that its `cluster.key` is correct, remove the `admin.key` entry from that file.',
    },
  )
}

/** Counts the sealed values in use that a central with only these keys cannot decrypt. */
export async function countSealedWithoutKeys(
  view: StateView,
  journal: Journal,
  keys: BackupKeys,
): Promise<number> {
  const secrets = valueKeysIn(keys)
  const seals = new Seals({ secrets: () => secrets, refresh: () => false })
  return (await sealedInUse({ view, getBlob: digest => journal.getBlob(digest) }, seals)).lost
}

/** Without a ring file, central derives a key from the cluster key. A malformed file provides no keys. */
function valueKeysIn({ [RING_FILE]: ring, 'cluster.key': clusterKey }: BackupKeys): readonly RingSecret[] {
  try {
    if (ring !== undefined) return parseRing(RING_FILE, Buffer.from(ring, 'base64').toString('utf8'))
    if (clusterKey === undefined) return []
    return [derivedSecret(decodeKeys('cluster.key', Buffer.from(clusterKey, 'base64')).tokenSecret)]
  } catch (thrown) {
    if (isKonorError(thrown)) return []
    throw thrown
  }
}
