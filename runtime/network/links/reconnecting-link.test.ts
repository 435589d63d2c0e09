import test from 'ava'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { backoffMs } from '../../lib/io/backoff.ts'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { createReconnectingLink, type ReconnectingLink } from './reconnecting-link.ts'
import type { Link, LinkServer, LinkTransport } from './link.ts'
import { createMemoryTransport } from './memory-link.ts'
import { createKeyPair } from './secret-stream.ts'

const keyPair = createKeyPair(new Uint8Array(32).fill(3))
const BACKOFF = { minMs: 100, maxMs: 5_000 }

interface Kept {
  readonly clock: VirtualClock
  readonly downs: {
    readonly reason: Error | undefined
    readonly retryInMs: number
    readonly wasUp: boolean
  }[]
  readonly links: Link[]
  readonly kept: ReconnectingLink
  /** Runs the next attempt and lets it settle. */
  step(): Promise<void>
}

function keep(
  transport: LinkTransport,
  seed: number,
  remotePublicKey = keyPair.publicKey,
  address = 'central:7601',
): Kept {
  const clock = new VirtualClock()
  const downs: Kept['downs'] = []
  const links: Link[] = []
  const kept = createReconnectingLink({
    transport,
    dial: { address, keyPair, remotePublicKey, timeoutMs: 1_000 },
    clock,
    random: new SeededRandom(seed),
    backoff: BACKOFF,
    onLink(link) {
      links.push(link)
      return { onMessage() {} }
    },
    onDown: down => downs.push(down),
  })
  return { clock, downs, links, kept, step: () => settle().then(() => (clock.step(), settle())) }
}

/** The memory transport uses only microtasks, which all run within one event loop turn. */
function settle(): Promise<void> {
  return new Promise(resolve => setImmediate(resolve))
}

function listen(transport: LinkTransport, onLink: (link: Link) => void = () => {}): Promise<LinkServer> {
  return transport.listen({
    address: 'central:7601',
    keyPair,
    connectionsMax: 10,
    handshakeTimeoutMs: 1_000,
    onLink(link) {
      onLink(link)
      return { onMessage() {} }
    },
  })
}

test('backs off and never gives up', async t => {
  const { kept, downs, step } = keep(createMemoryTransport(), 1)
  for (let attempt = 0; attempt < 12; attempt++) await step()
  await kept.stop()
  const drawn = new SeededRandom(1)
  t.deepEqual(
    downs.map(({ retryInMs }) => retryInMs),
    downs.map((_, index) => backoffMs(BACKOFF, index + 1, drawn.fraction())),
  )
  t.is(downs.length, 13)
})

test('reconnects a lost link, and a long-lived link resets the backoff', async t => {
  const transport = createMemoryTransport()
  const { clock, kept, downs, links, step } = keep(transport, 1)
  for (let attempt = 0; attempt < 8; attempt++) await step()
  const server = await listen(transport)
  await step()
  t.is(links.length, 1)
  t.is(kept.link, links[0])
  clock.advanceBy(BACKOFF.maxMs)
  await server.close()
  await settle()
  t.is(kept.link, undefined)
  t.like(downs.at(-1), { wasUp: true, reason: undefined })
  t.true((downs.at(-1)?.retryInMs ?? Infinity) <= BACKOFF.minMs)
  await listen(transport)
  await step()
  t.is(links.length, 2)
  await kept.stop()
})

test('backs off from a server that accepts links and closes them immediately', async t => {
  const transport = createMemoryTransport()
  await listen(transport, link => link.close())
  const { kept, downs, step } = keep(transport, 5)
  for (let attempt = 0; attempt < 10; attempt++) await step()
  t.true(downs.every(({ wasUp }) => wasUp))
  t.true(downs.slice(6).some(({ retryInMs }) => retryInMs > BACKOFF.minMs * 8))
  await kept.stop()
})

test('a rejected identity is retried at the maximum backoff', async t => {
  const transport = createMemoryTransport()
  const server = await listen(transport)
  const wrong = keep(transport, 2, createKeyPair().publicKey)
  for (let attempt = 0; attempt < 20; attempt++) await wrong.step()
  t.is(wrong.downs.length, 21)
  t.true(wrong.downs.every(({ retryInMs }) => retryInMs >= BACKOFF.maxMs / 2 && retryInMs <= BACKOFF.maxMs))
  await wrong.kept.stop()

  const refused = keep(transport, 3)
  await settle()
  refused.links[0]?.close(new KonorError('KONOR_LINK_WRONG_PEER', 'a final refusal of this identity'))
  await settle()
  t.true((refused.downs[0]?.retryInMs ?? 0) >= BACKOFF.maxMs / 2)
  await refused.step()
  t.is(refused.links.length, 2)
  await refused.kept.stop()
  await server.close()
})

test('stop ends the link, wait or attempt, and no callback follows', async t => {
  const transport = createMemoryTransport()
  const waiting = keep(transport, 1)
  await settle()
  await waiting.kept.stop()
  t.is(waiting.clock.pending, 0)

  const server = await listen(transport)
  const up = keep(transport, 1)
  await settle()
  await up.kept.stop()
  t.is(up.kept.link, undefined)
  t.deepEqual(up.downs, [])

  const dialling = keep(transport, 1)
  await dialling.kept.stop()
  t.deepEqual(dialling.links, [])
  await settle()
  t.is(server.connections, 0)
})

test("tries each of a peer's addresses until one connects", async t => {
  const transport = createMemoryTransport()
  const server = await listen(transport)
  const { kept, step, downs } = keep(transport, 1, undefined, 'a:1,central:7601,b:2')
  for (let tries = 0; tries < 3 && kept.link === undefined; tries++) await step()
  t.not(kept.link, undefined)
  t.true(downs.length <= 2)
  await kept.stop()
  await server.close()
})

test('returns to a peer that closed a stable link, and avoids an address that timed out', async t => {
  const memory = createMemoryTransport()
  const dialed: string[] = []
  const dial: LinkTransport['dial'] = options => {
    dialed.push(options.address + (options.connectTimeoutMs === undefined ? '' : ' briefly'))
    if (options.address === 'paused:7601')
      return Promise.reject(new KonorError('KONOR_LINK_TIMEOUT', 'silent'))
    return memory.dial(options)
  }
  const server = await listen(memory)
  const { clock, kept, step } = keep({ ...memory, dial }, 1, keyPair.publicKey, 'central:7601,paused:7601')
  while (kept.link === undefined) await step()
  clock.advanceBy(BACKOFF.maxMs)
  dialed.length = 0
  await server.close()
  while (dialed.length < 4) await step()
  t.deepEqual(dialed, ['central:7601 briefly', 'paused:7601', 'central:7601', 'central:7601'])
  for (let attempt = 0; attempt < 10; attempt++) await step()
  t.true(dialed.slice(4).includes('paused:7601'), 'no address is avoided for ever')
  await kept.stop()
})
