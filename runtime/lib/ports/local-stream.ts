/**
 * A byte stream between two local processes, with the interface of a connected Unix socket (`net.Socket` implements
 * it). Bytes arrive in order and chunks are not split. No data arrives after `close` is emitted.
 */
export interface LocalStream {
  readonly destroyed: boolean
  /** Bytes that are buffered and not yet passed to the operating system. */
  readonly writableLength: number
  /** Returns false for backpressure: the bytes are accepted, but the caller should wait for `drain`. */
  write(bytes: Uint8Array): boolean
  /** Half-closes the stream after writing `last`. The stream closes when both directions have ended. */
  end(): void
  end(last: Uint8Array): void
  /** Like `end`, but closes the stream as soon as the buffered bytes are flushed. */
  destroySoon(): void
  /**
   * Closes both directions immediately and discards buffered bytes. `cause` is emitted as `error` on this side only.
   */
  destroy(cause?: Error): void
  pause(): void
  resume(): void
  on(event: 'data', listener: (chunk: Uint8Array) => void): void
  on(event: 'error', listener: (error: Error) => void): void
  on(event: 'drain', listener: () => void): void
  once(event: 'connect' | 'close', listener: () => void): void
  once(event: 'error', listener: (error: Error) => void): void
  off(event: 'error', listener: (error: Error) => void): void
}

/** Starts to connect to the server at `path`. The stream then emits `connect` or `error`. */
export type DialLocal = (path: string) => LocalStream

export interface LocalListener {
  /** The socket path that local processes connect to. */
  readonly path: string
  /** Called immediately for each new connection. */
  onStream(stream: LocalStream): void
  /** Called if the listener fails after it has started. */
  onError(error: Error): void
}

/**
 * Listens on a local path and resolves when processes can connect. The returned function stops listening, and resolves
 * when all accepted streams have closed.
 */
export type ListenLocal = (listener: LocalListener) => Promise<() => Promise<void>>
