import { createRequire } from 'node:module'

export interface LoopbackDht {
  /** `HOST:PORT` of the bootstrap nodes. */
  readonly bootstrap: readonly string[]
  close(): Promise<void>
}

interface Testnet {
  readonly bootstrap: readonly { readonly host: string; readonly port: number }[]
  destroy(): Promise<void>
}

const createTestnet = createRequire(import.meta.url)('hyperdht/testnet') as (size: number) => Promise<Testnet>

/** Starts a private DHT for a test. It has only loopback nodes. */
export async function startLoopbackDht(): Promise<LoopbackDht> {
  const testnet = await createTestnet(3)
  return {
    bootstrap: testnet.bootstrap.map(({ host, port }) => `${host}:${port}`),
    close: () => testnet.destroy(),
  }
}
