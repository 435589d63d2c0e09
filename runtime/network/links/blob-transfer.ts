// Chunked blob transfer over a link: first the fetching side, then the serving side.

import { createHash } from 'node:crypto'
import { type Digest, digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { LINK_CHUNK_BYTES, type Link } from './link.ts'
import { encodeAgentMessage, encodeCentralMessage } from './link-codec.ts'
import { LINK_BLOB_BYTES_MAX } from '../../../actors/domain/message-bounds.ts'
import type { CentralMessage, ChunkMessage, FetchMessage, Refused } from './protocol.ts'

/** Flow control window: the chunks in flight per transfer. Other messages wait behind at most 256 KiB. */
export const BLOB_WINDOW_CHUNKS = 4
/** Maximum concurrent transfers, each of which holds its blob in memory. Others are queued. */
export const BLOB_TRANSFERS_MAX = 2
/** Maximum queued transfers. Further ones fail with `KONOR_LINK_BLOB_BUSY`. */
export const BLOB_TRANSFERS_WAITING_MAX = 1_024

/** Maximum number of unsolicited blobs retained for a later `fetch`. The oldest is evicted first. */
export const BLOBS_OFFERED_MAX = 64

interface Transfer {
  readonly digest: Digest
  readonly sizeBytes: number
  readonly result: Promise<Uint8Array>
  readonly resolve: (bytes: Uint8Array) => void
  readonly reject: (error: Error) => void
  /** Allocated when the transfer starts. */
  bytes: Uint8Array | undefined
  readonly hash: ReturnType<typeof createHash>
  /** Chunks arrive in order. Bytes before `receivedBytes` have arrived, and bytes before `askedBytes` are requested. */
  receivedBytes: number
  askedBytes: number
}

/** The fetching side of blob transfers, for an agent's single current link. */
export class BlobFetcher {
  /** In `fetch` order. The first `BLOB_TRANSFERS_MAX` are active. */
  readonly #transfers = new Map<Digest, Transfer>()
  readonly #offered = new Map<Digest, Uint8Array>()
  #link: Pick<Link, 'send' | 'drained'> | undefined
  #isWaitingForDrain = false

  /**
   * Fetches a blob and verifies its digest. Waits for a link, resumes when the link is replaced, and joins a running
   * transfer of the same blob. Rejects with `KONOR_LINK_BLOB_REFUSED`, `…_DAMAGED`, `…_BUSY` or `…_ABORTED`.
   */
  fetch(digest: Digest, sizeBytes: number): Promise<Uint8Array> {
    const offered = this.#offered.get(digest)
    this.#offered.delete(digest)
    if (offered?.length === sizeBytes) return Promise.resolve(offered)
    const running = this.#transfers.get(digest)
    if (running !== undefined && running.sizeBytes === sizeBytes) return running.result
    const refusal = refuseFetch(digest, sizeBytes, running !== undefined, this.#transfers.size)
    if (refusal !== undefined) return Promise.reject(refusal)
    const transfer = createTransfer(digest, sizeBytes)
    this.#transfers.set(digest, transfer)
    this.#requestChunks()
    return transfer.result
  }

  /** Stores a small unsolicited blob, so that its next `fetch` needs no transfer. */
  offer(bytes: Uint8Array): void {
    // Copy, to avoid retaining the buffer of the whole message.
    this.#offered.set(digestOfBytes(bytes), new Uint8Array(bytes))
    const [oldest] = this.#offered.keys()
    if (oldest !== undefined && this.#offered.size > BLOBS_OFFERED_MAX) this.#offered.delete(oldest)
  }

  /** Cancels the transfer of a blob that is no longer needed. */
  abort(digest: Digest): void {
    const transfer = this.#transfers.get(digest)
    if (transfer === undefined) return
    this.#end(transfer, new KonorError('KONOR_LINK_BLOB_ABORTED', `the transfer of ${digest} was stopped`))
  }

  /** Requests the missing chunks over a new link. */
  linkUp(link: Pick<Link, 'send' | 'drained'>): void {
    this.#link = link
    this.#isWaitingForDrain = false
    for (const transfer of this.#transfers.values()) transfer.askedBytes = transfer.receivedBytes
    this.#requestChunks()
  }

  linkDown(): void {
    this.#link = undefined
  }

  onChunk(message: ChunkMessage): void {
    const transfer = this.#transfers.get(message.digest)
    // An unexpected chunk is a late response to an aborted transfer.
    if (transfer === undefined || message.offset !== transfer.receivedBytes) return
    if (transfer.askedBytes <= message.offset) return
    const expectedBytes = Math.min(LINK_CHUNK_BYTES, transfer.sizeBytes - message.offset)
    if (message.sizeBytes !== transfer.sizeBytes || message.bytes.length !== expectedBytes)
      return this.#end(transfer, corruptBlobError(transfer, 'size mismatch'))
    transfer.bytes ??= new Uint8Array(transfer.sizeBytes)
    transfer.bytes.set(message.bytes, message.offset)
    transfer.hash.update(message.bytes)
    transfer.receivedBytes += message.bytes.length
    if (transfer.receivedBytes < transfer.sizeBytes) return this.#requestChunks()
    const isWhole = transfer.hash.digest('hex') === transfer.digest
    this.#end(transfer, isWhole ? undefined : corruptBlobError(transfer, 'digest mismatch'))
  }

  /** Returns true if the rejection concerns a transfer of this fetcher. */
  onRefused(message: Refused): boolean {
    const transfer = message.about === undefined ? undefined : this.#transfers.get(message.about as Digest)
    if (transfer === undefined) return false
    const text = `the peer did not send blob ${transfer.digest}: ${message.message}`
    const details = { code: message.code }
    this.#end(transfer, new KonorError('KONOR_LINK_BLOB_REFUSED', text, { details }))
    return true
  }

  #requestChunks(): void {
    let running = 0
    for (const transfer of this.#transfers.values()) {
      if (this.#link === undefined || this.#isWaitingForDrain || ++running > BLOB_TRANSFERS_MAX) return
      this.#requestChunksOf(transfer, this.#link)
    }
  }

  #requestChunksOf(transfer: Transfer, link: Pick<Link, 'send' | 'drained'>): void {
    const untilBytes = transfer.receivedBytes + BLOB_WINDOW_CHUNKS * LINK_CHUNK_BYTES
    // An empty blob still needs one chunk, to confirm that the peer has it.
    while (transfer.askedBytes < Math.min(untilBytes, Math.max(1, transfer.sizeBytes))) {
      const message = { t: 'fetch', digest: transfer.digest, offset: transfer.askedBytes } as const
      if (!link.send(encodeAgentMessage(message))) return this.#waitForDrain(link)
      transfer.askedBytes += LINK_CHUNK_BYTES
    }
  }

  #waitForDrain(link: Pick<Link, 'send' | 'drained'>): void {
    this.#isWaitingForDrain = true
    void link.drained().then(() => {
      if (this.#link !== link) return
      this.#isWaitingForDrain = false
      this.#requestChunks()
    })
  }

  #end(transfer: Transfer, error: Error | undefined): void {
    this.#transfers.delete(transfer.digest)
    if (error === undefined) transfer.resolve(transfer.bytes ?? new Uint8Array(0))
    else transfer.reject(error)
    this.#requestChunks()
  }
}

function createTransfer(digest: Digest, sizeBytes: number): Transfer {
  const { promise, resolve, reject } = deferred<Uint8Array>()
  return {
    digest,
    sizeBytes,
    result: promise,
    resolve,
    reject,
    bytes: undefined,
    hash: createHash('sha256'),
    receivedBytes: 0,
    askedBytes: 0,
  }
}

function refuseFetch(
  digest: Digest,
  sizeBytes: number,
  isOther: boolean,
  count: number,
): KonorError | undefined {
  if (isOther || sizeBytes > LINK_BLOB_BYTES_MAX)
    return new KonorError('KONOR_LINK_BLOB_DAMAGED', `invalid size for blob ${digest}: ${sizeBytes} bytes`)
  if (count >= BLOB_TRANSFERS_MAX + BLOB_TRANSFERS_WAITING_MAX)
    return new KonorError('KONOR_LINK_BLOB_BUSY', `${count} blob transfers are already running or queued`)
  return undefined
}

function corruptBlobError({ digest }: Transfer, why: string): KonorError {
  return new KonorError('KONOR_LINK_BLOB_DAMAGED', `the blob ${digest} arrived damaged: ${why}`)
}

function deferred<T>() {
  let resolve: (value: T) => void = () => {}
  let reject: (error: Error) => void = () => {}
  const promise = new Promise<T>((onResolve, onReject) => {
    resolve = onResolve
    reject = onReject
  })
  return { promise, resolve, reject }
}

/** Maximum pending fetches per link. Further ones are rejected. */
export const LINK_FETCHES_MAX = 16

export interface BlobServerOptions {
  /**
   * Returns the blob, or undefined if it does not exist. It is called for each chunk, so it should cache the last
   * result.
   */
  readonly getBlob: (digest: Digest) => Promise<Uint8Array | undefined>
  /** Called for each failed `getBlob`. The peer learns only that the blob cannot be read. */
  readonly onError: (error: unknown, digest: Digest) => void
}

export interface BlobServer {
  /** Responds to one `fetch` with a `chunk`, or with a `refused` about the digest. Resolves when that is queued. */
  serve(link: Pick<Link, 'send' | 'drained'>, message: FetchMessage): Promise<void>
}

/**
 * Creates the serving side of blob transfers, shared by all links. It is stateless: each fetch includes its offset, so
 * a transfer can resume over another link or with another central.
 */
export function createBlobServer(options: BlobServerOptions): BlobServer {
  const queues = new WeakMap<object, { waiting: number; last: Promise<void> }>()

  async function respond(link: Pick<Link, 'send' | 'drained'>, message: FetchMessage): Promise<void> {
    const reply = encodeCentralMessage(await replyTo(message))
    while (!link.send(reply)) await link.drained()
  }

  async function replyTo({ digest, offset }: FetchMessage): Promise<CentralMessage> {
    try {
      const blob = await options.getBlob(digest)
      if (blob === undefined) return refusalMessage('KONOR_LINK_BLOB_REFUSED', 'blob not found', digest)
      if (offset > blob.length)
        return refusalMessage('KONOR_LINK_BLOB_REFUSED', 'the offset is past the end', digest)
      const bytes = blob.subarray(offset, offset + LINK_CHUNK_BYTES)
      return { t: 'chunk', digest, offset, sizeBytes: blob.length, bytes }
    } catch (error) {
      options.onError(error, digest)
      const code = isKonorError(error) ? error.code : 'KONOR_LINK_BLOB_REFUSED'
      return refusalMessage(code, 'cannot read the blob', digest)
    }
  }

  return {
    async serve(link, message) {
      const queue = queues.get(link) ?? { waiting: 0, last: Promise.resolve() }
      queues.set(link, queue)
      if (queue.waiting >= LINK_FETCHES_MAX) {
        link.send(
          encodeCentralMessage(
            refusalMessage('KONOR_LINK_BLOB_BUSY', 'too many concurrent fetches', message.digest),
          ),
        )
        return
      }
      queue.waiting++
      // Respond sequentially, so that chunks leave in request order and respect the queue's backpressure.
      const queuedResponse = queue.last.then(() => respond(link, message))
      queue.last = queuedResponse.then(
        () => void queue.waiting--,
        () => void queue.waiting--,
      )
      await queuedResponse
    },
  }
}

function refusalMessage(code: string, message: string, about: Digest): CentralMessage {
  return { t: 'refused', code, message, final: false, about }
}
