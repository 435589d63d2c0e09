import { type Address, kindOf, pathAfterKind } from '../../../../actors/domain/address.ts'
import type { Digest } from '../../../../actors/domain/canonical/digest.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { webhooksOf } from '../../../core/governance/webhooks.ts'
import { contextOf, isDone, isInState } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { lostKeyAdvice } from '../../../lib/sealing/key-ring.ts'
import { isSealedAddress, secretOfAddress } from '../../../lib/sealing/sealed-address.ts'
import { keyIdsIn } from '../../../lib/sealing/sealed-value.ts'
import { type Seals, stateScope } from '../../../lib/sealing/seals.ts'

/** Counts sealed values by the ID of their encryption key. `lost` counts values that no key in the ring decrypts. */
export interface SealedInUse {
  readonly byKey: ReadonlyMap<string, number>
  /** Open change requests that contain sealed values, by key ID. */
  readonly requests: ReadonlyMap<string, ReadonlySet<string>>
  readonly lost: number
}

/**
 * Counts sealed values that are declared, running or in open change requests. A group's past revisions do not count.
 */
export async function sealedInUse(
  leader: Pick<Leader, 'view' | 'getBlob'>,
  seals: Seals,
): Promise<SealedInUse> {
  const requests = new Map<string, Set<string>>()
  const byKey = new Map<string, number>()
  let lost = 0
  const count = (secret: string | undefined): void => {
    if (secret === undefined) lost++
    else byKey.set(secret, (byKey.get(secret) ?? 0) + 1)
  }
  for (const address of addressesIn(leader.view)) count(secretOfAddress(seals, address)?.id)
  for (const { path, state, kept, order, next, task, plan } of leader.view.list('stack').map(contextOf)) {
    const keys = seals.keysOf(stateScope(path))
    for (const copy of [state, kept, ...[order, next].map(one => one?.to === 'push' && one.state)])
      if (copy) count(keys.find(({ id }) => id === copy.keyId)?.from.id)
    // A pending plan may hold unmasked addresses, which rules read again before the apply.
    if (order !== null && plan?.keyId) count(keys.find(({ id }) => id === plan.keyId)?.from.id)
    // A runner encrypts with the key that was the newest when it received its task.
    if (task?.isAssigned === true) for (const { from } of keys.slice(0, -1)) count(from.id)
  }
  for (const { digest, paths, requests: holding } of blobsInUse(leader.view).values()) {
    const ids = keyIdsIn((await leader.getBlob(digest)) ?? new Uint8Array(0))
    if (ids.length === 0) continue
    const secrets = new Map(
      [...paths].flatMap(path => seals.keysOf(path)).map(({ id, from }) => [id, from.id]),
    )
    for (const id of ids) {
      const secret = secrets.get(id)
      count(secret)
      if (secret === undefined) continue
      requests.set(secret, new Set([...(requests.get(secret) ?? []), ...holding]))
    }
  }
  for (const secret of await keysOfManifests(leader, seals)) if (!byKey.has(secret)) count(secret)
  return { byKey, requests, lost }
}

/** A merge decrypts the last manifest of a ConfigSet, so its keys are in use even if no other value needs them. */
async function keysOfManifests(
  leader: Pick<Leader, 'view' | 'getBlob'>,
  seals: Seals,
): Promise<ReadonlySet<string>> {
  const secrets = new Set<string>()
  for (const { path, head, manifest } of leader.view.list('configset').map(contextOf)) {
    if (manifest === undefined || (manifest === head.digest && !head.deleted)) continue
    const ids = keyIdsIn((await leader.getBlob(manifest)) ?? new Uint8Array(0))
    for (const { id, from } of ids.length === 0 ? [] : seals.keysOf(path))
      if (ids.includes(id)) secrets.add(from.id)
  }
  return secrets
}

/** Returns the sealed webhook URLs of all Namespaces. */
function addressesIn(view: StateView): readonly string[] {
  return view
    .list('namespace')
    .filter(record => !isInState(record, 'deleted'))
    .flatMap(record => webhooksOf('namespace', contextOf(record).spec))
    .map(({ url }) => url)
    .filter(isSealedAddress)
}

interface BlobInUse {
  readonly digest: Digest
  readonly paths: Set<string>
  readonly requests: Set<string>
}

function blobsInUse(view: StateView): ReadonlyMap<Digest, BlobInUse> {
  const found = new Map<Digest, BlobInUse>()
  const use = (digest: string, paths: readonly string[], request?: string): void => {
    const one = found.get(digest as Digest) ?? {
      digest: digest as Digest,
      paths: new Set(),
      requests: new Set(),
    }
    for (const path of paths) one.paths.add(path)
    if (request !== undefined) one.requests.add(request)
    found.set(one.digest, one)
  }
  for (const record of view.list('configset')) {
    const { head, path } = contextOf(record)
    if (!head.deleted) use(head.digest, [path])
  }
  for (const record of view.list('group')) {
    if (isDone(record)) continue
    const { committed, candidate } = contextOf(record)
    for (const content of [committed, candidate])
      for (const [path, pin] of Object.entries(content?.pins ?? {})) use(pin.digest, [path])
  }
  for (const record of view.list('proposal')) {
    if (isDone(record)) continue
    const { id, content, base } = contextOf(record)
    const sets = Object.keys(base).filter(address => kindOf(address as Address) === 'configset')
    use(
      content,
      sets.map(address => `/${pathAfterKind(address as Address)}`),
      id,
    )
  }
  return found
}

/** Logs how many sealed values in use cannot be decrypted. It reads all of them, so callers do not await it. */
export async function warnOfUndecryptable(
  leader: Pick<Leader, 'view' | 'getBlob'>,
  seals: Seals,
  logger: Logger,
): Promise<void> {
  try {
    const { lost } = await sealedInUse(leader, seals)
    const { file } = seals.ring
    if (lost > 0)
      logger.warn(
        { lost, file },
        `sealed values that cannot be decrypted: ${lost}; ${lostKeyAdvice(seals.ring)}`,
      )
  } catch (err) {
    logger.debug({ err }, 'could not count sealed values')
  }
}
