import test from 'ava'
import * as fc from 'fast-check'
import { type Digest, digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import type { Disk } from '../../runtime/lib/ports/disk.ts'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { encodeSteps } from '../../runtime/network/links/bundle-delta.ts'
import { type AgentStore, openAgentStore } from './agent-store.ts'
import { BUNDLES_PER_FILE } from './generations.ts'
import type { HeldToken } from './node-state.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 5_000 : 40
const LIVES = 5
/** Tears occur within this many bytes, because a state is smaller than a block. */
const TORN_BYTES = 200

/** The outcome of a write. `torn` mixes old and new bytes in an overwrite, and leaves the old file otherwise. */
type WriteOutcome = 'done' | 'fails' | 'torn'

/**
 * An in-memory disk for one run of an agent. It provides only the guarantees of the `Disk` port: writes can fail, and
 * the machine can crash during one.
 */
class FaultyDisk implements Disk {
  readonly #random: SeededRandom
  readonly #files: Map<string, Uint8Array>
  isHealthy = true
  #isDead = false
  /** Writes in progress. */
  #underWay: { readonly end: () => void }[] = []

  constructor(random: SeededRandom, files: Map<string, Uint8Array>) {
    this.#random = random
    this.#files = files
  }

  /** Ends the writes in progress without reporting their outcome. */
  crash(): void {
    this.#isDead = true
    for (const { end } of this.#underWay.splice(0)) end()
  }

  async ensureDir(): Promise<void> {}

  async readFile(path: string): Promise<Uint8Array | undefined> {
    return this.#files.get(path)?.slice()
  }

  async list(path: string): Promise<readonly string[]> {
    const inside = [...this.#files.keys()].filter(one => one.startsWith(`${path}/`))
    return inside.map(one => one.slice(path.length + 1)).toSorted()
  }

  async mode(path: string): Promise<number | undefined> {
    return this.#files.has(path) ? 0o600 : undefined
  }

  async remove(path: string): Promise<void> {
    this.#files.delete(path)
  }

  writeFileAtomic(path: string, bytes: Uint8Array): Promise<void> {
    return this.#write(outcome => {
      if (outcome === 'done') this.#files.set(path, bytes.slice())
    })
  }

  overwriteFile(path: string, bytes: Uint8Array): Promise<void> {
    const before = this.#files.get(path)
    if (before === undefined) return this.writeFileAtomic(path, bytes)
    return this.#write(outcome => {
      const written = { done: bytes.length, fails: 0, torn: this.#random.integer(TORN_BYTES) }[outcome]
      this.#files.set(path, Buffer.concat([bytes.subarray(0, written), before.subarray(written)]))
    })
  }

  async #write(leave: (outcome: WriteOutcome) => void): Promise<void> {
    const outcome: WriteOutcome = this.isHealthy
      ? 'done'
      : ((['done', 'done', 'done', 'fails', 'torn'] as const)[this.#random.integer(5)] ?? 'done')
    const write = { end: () => leave(outcome) }
    if (!this.#isDead) this.#underWay.push(write)
    for (let turn = this.#random.integer(3); turn >= 0; turn--)
      await new Promise(resolve => setImmediate(resolve))
    if (this.#isDead) return new Promise(() => {})
    this.#underWay = this.#underWay.filter(one => one !== write)
    leave(outcome)
    if (outcome !== 'done') throw new Error('ENOSPC')
  }
}

const tokenOf = (id: string): HeldToken => ({ id, group: 'web', secret: null, state: 'redeemed' })

test('every durable change survives any crash, and no unrequested change appears', async t => {
  let kept = 0
  await fc.assert(
    fc.property(fc.integer(), async seed => {
      const random = new SeededRandom(seed)
      const files = new Map<string, Uint8Array>()
      const durable = new Set<string>()
      const bundles = new Set<Digest>()
      let asked = 0
      let boot = 0
      const open = async (disk: FaultyDisk): Promise<AgentStore> => {
        const store = await openAgentStore({ disk, dataDir: '/node', random })
        const found = store.state.tokens.map(({ id }) => id)
        for (const id of durable) t.true(found.includes(id), `${id} was durable`)
        t.true(
          found.every(id => Number(id) <= asked),
          'the store has a state that was never written',
        )
        t.true(
          store.state.boot >= boot,
          `boot ${boot} was issued, but the store resumes at ${store.state.boot}`,
        )
        for (const digest of bundles)
          t.is(digestOfBytes((await store.generations.get(digest)) ?? new Uint8Array()), digest)
        kept += durable.size
        return store
      }
      for (let life = 0; life < LIVES; life++) {
        const disk = new FaultyDisk(random, files)
        const store = await open(disk)
        disk.isHealthy = false
        let isOver = false
        for (let count = random.integer(12); count > 0; count--) {
          const id = String(++asked)
          const change = store.update(state => ({
            ...state,
            boot: state.boot + 1,
            tokens: [...state.tokens, tokenOf(id)],
          }))
          change.then(
            () => {
              if (isOver) return
              durable.add(id)
              boot = Math.max(boot, store.state.boot)
            },
            () => {},
          )
          const bytes = random.bytes(20)
          const digest = digestOfBytes(bytes)
          if (random.integer(4) === 0)
            store.generations.put(digest, bytes).then(
              () => isOver || void bundles.add(digest),
              () => {},
            )
          // The visible state is durable, even if it is read before the update resolves.
          if (random.integer(2) === 0) await new Promise(resolve => setImmediate(resolve))
          for (const token of store.state.tokens) durable.add(token.id)
        }
        isOver = true
        disk.crash()
      }
      await open(new FaultyDisk(random, files))
    }),
    { numRuns: RUNS, seed: 1 },
  )
  t.true(kept > 10 * RUNS, `only ${kept} were kept`)
})

const bundleAt = (n: string): Uint8Array => encodeCanonical({ ballast: 'x'.repeat(9_000), n })
const digestAt = (n: string): Digest => digestOfBytes(bundleAt(n))
/** The labels stand in for a group's record. */
const heldBy = ({ state }: AgentStore): readonly Digest[] => Object.values(state.labels).map(digestAt)
const bundleFiles = (files: Map<string, Uint8Array>): readonly string[] =>
  [...files.keys()].filter(path => path.includes('/generations/'))

/** Stores a bundle, records it and collects garbage, in the agent's order. */
async function activate(store: AgentStore, active: string): Promise<void> {
  const previous = store.state.labels['active'] ?? active
  const [bytes, target] = [bundleAt(active), digestAt(active)]
  const steps = encodeSteps(bundleAt(previous), bytes) ?? new Uint8Array()
  if ((await store.generations.get(target)) === undefined)
    await store.generations.putDelta({ base: digestAt(previous), target, steps }, bytes)
  await store.update(state => ({ ...state, labels: { active, previous } }))
  const held = heldBy(store)
  await store.collect(digest => held.includes(digest))
}

test('bundles that are stored as deltas survive failed writes and a power loss at any moment', async t => {
  let replayed = 0
  const law = fc.property(fc.integer(), async seed => {
    const random = new SeededRandom(seed)
    const files = new Map<string, Uint8Array>()
    // Values repeat, as they do in rollbacks. Long ones fill the room for deltas.
    const draw = (): string => String(random.integer(60)).padEnd(seed % 2 === 0 ? 0 : 2_000)
    for (let life = 0; life < LIVES; life++) {
      const disk = new FaultyDisk(random, files)
      const store = await openAgentStore({ disk, dataDir: '/node', random })
      for (const digest of heldBy(store)) {
        t.is(digestOfBytes((await store.generations.get(digest)) ?? new Uint8Array()), digest)
        if (store.generations.isInlined(digest)) replayed++
      }
      disk.isHealthy = false
      for (let left = random.integer(30); left > 0; left--) await activate(store, draw()).catch(() => {})
      void activate(store, draw()).catch(() => {})
      for (let turn = random.integer(6); turn >= 0; turn--)
        await new Promise(resolve => setImmediate(resolve))
      disk.crash()
    }
  })
  await fc.assert(law, { numRuns: RUNS / 4, seed: 1 })
  t.true(replayed > RUNS / 2, `only ${replayed} were replayed`)
})

test('deltas save most files, and no single damaged file loses the active bundle', async t => {
  const random = new SeededRandom(1)
  const open = (files: Map<string, Uint8Array>) =>
    openAgentStore({ disk: new FaultyDisk(random, files), dataDir: '/node', random })
  const files = new Map<string, Uint8Array>()
  const written = new Set<string>()
  const store = await open(files)
  await store.update(state => state)
  await activate(store, 'first')
  for (let n = 0; n < 3 * BUNDLES_PER_FILE; n++) {
    await activate(store, `${n}`)
    for (const path of bundleFiles(files)) {
      written.add(path)
      const { generations } = await open(new Map(files).set(path, Uint8Array.of(0)))
      t.truthy(await generations.get(digestAt(`${n}`)))
    }
  }
  t.is(written.size, 4)
  t.is(bundleFiles(files).length, 2)
  await store.collect(() => false)
  t.deepEqual([bundleFiles(files), store.generations.inlined], [[], { carried: [] }])
})

test('no single unreadable file loses both the active bundle and its fallback, also after undos', async t => {
  const random = new SeededRandom(1)
  const open = (disk: Disk) => openAgentStore({ disk, dataDir: '/node', random })
  const files = new Map<string, Uint8Array>()
  const store = await open(new FaultyDisk(random, files))
  await store.update(state => state)
  await activate(store, 'first')
  for (const n of [...Array.from({ length: BUNDLES_PER_FILE + 5 }).keys(), 10, 11, 10]) {
    await activate(store, `${n}`)
    for (const broken of bundleFiles(files)) {
      const disk = new FaultyDisk(random, new Map(files))
      disk.readFile = async path =>
        path === broken ? Promise.reject(new Error('EIO')) : files.get(path)?.slice()
      const { generations } = await open(disk)
      t.truthy(await Promise.any(heldBy(store).map(digest => generations.get(digest))))
    }
  }
})
