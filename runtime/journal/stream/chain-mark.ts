import type { LogService, LogValue } from './log-service.ts'
import type { StreamValues } from './stream-values.ts'

/**
 * Key prefix for delta chains (ADR 55). `chain.ID.DIGEST` is an immutable part, and `chain.ID` is the chain's mark.
 *
 * An append does not rewrite the parts that it depends on. It renews the mark instead, so the mark's revision shows
 * when the chain was last referenced. The sweep replaces an old mark with a tombstone before it removes any part. Both
 * use compare-and-swap, so only one of them succeeds, whatever their reads return.
 */
export const CHAIN_PREFIX = 'chain'

/** A mark holds the number of appends that used its chain. A tombstone holds 0. */
const TOMBSTONE = 0
const MARK_BYTES = 4

/** Returns the key of a chain's mark, which is also the prefix of its parts. */
export function chainKey(chainId: string): string {
  return `${CHAIN_PREFIX}.${chainId}`
}

/** Creates the mark of a chain whose ID was never used. */
export async function createMark(values: StreamValues, chainId: string): Promise<void> {
  await values.update(chainKey(chainId), async () => encodeMark(1))
}

/**
 * Protects a chain for as long as the current append is retained. Returns the number of appends that have used it, or
 * undefined if it may have been collected.
 */
export async function renewMark(values: StreamValues, chainId: string): Promise<number | undefined> {
  let uses: number | undefined
  await values.update(chainKey(chainId), async mark => {
    const before = usesIn(mark)
    uses = before === undefined || before === TOMBSTONE ? undefined : before + 1
    return uses === undefined ? undefined : encodeMark(uses)
  })
  return uses
}

/**
 * Ends a chain unless its mark was renewed after `upToRevision`. Returns true only if no append can use it again. A
 * later sweep removes the tombstone.
 */
export async function retireChain(
  service: LogService,
  chainId: string,
  upToRevision: number,
): Promise<boolean> {
  await service.remove(chainKey(chainId), upToRevision)
  // A removal does not report whether it spared a renewed mark, and a read may be stale.
  const { kind } = await service.put(chainKey(chainId), encodeMark(TOMBSTONE), 0)
  return kind === 'stored' || (await isRetired(service, chainId))
}

export async function isRetired(service: LogService, chainId: string): Promise<boolean> {
  return usesIn(await service.get(chainKey(chainId), 'leader')) === TOMBSTONE
}

function encodeMark(uses: number): Uint8Array {
  const bytes = Buffer.alloc(MARK_BYTES)
  bytes.writeUInt32BE(uses)
  return bytes
}

function usesIn(mark: LogValue | undefined): number | undefined {
  return mark?.bytes.length === MARK_BYTES ? Buffer.from(mark.bytes).readUInt32BE() : undefined
}
