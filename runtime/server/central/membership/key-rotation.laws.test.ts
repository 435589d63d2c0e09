import test from 'ava'
import * as fc from 'fast-check'
import { syncKeyring } from '../../../../agent/membership/gossip-host.ts'
import { digestOfBytes } from '../../../../actors/domain/canonical/digest.ts'
import { ADMIN, declare, TestCore } from '../../../core/leader/core.test.kit.ts'
import { createKeyring, type Keyring, peerKeysOf } from '../../../network/gossip/wire/keyring.ts'
import { memberIdOf } from '../../../network/gossip/wire/member-identity.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import type { CentralMember } from './central-member.ts'
import { ClusterGossip } from './cluster-gossip.ts'
import { groupKeys, keyStageOf } from './gossip-keys.ts'
import { KeyRotation } from './key-rotation.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 500 : 12
const NAMES = ['n1', 'n2', 'n3'] as const
const SECRET = new Uint8Array(32).fill(7)
const TICK_MS = 250
/** Longer than any disconnection in this test. */
const PHASE_MAX_MS = 30_000
const SETTLE_TICKS = 240

const step = fc.record({
  do: fc.constantFrom('rotate', 'rotate', 'remove', 'cut', 'cut', 'cut', 'replace'),
  who: fc.nat(NAMES.length - 1),
  ticks: fc.integer({ min: 0, max: 30 }),
})

/** A member with the keys that it last received and the stage that it acknowledged on its current link. */
interface Holder {
  readonly name: string
  readonly keyring: Keyring
  link: { readonly latencyMs: number } | undefined
  stage: number
}

type LastPacket = Parameters<typeof peerKeysOf>[1] extends Iterable<infer One> ? One : never

class RotationModel {
  readonly #engine: TestCore
  readonly #random: SeededRandom
  readonly #holders: readonly Holder[]
  #keyring!: Keyring
  #gossip!: ClusterGossip
  #rotation!: KeyRotation
  /** The last packet that central received from each member. Packets identify their keys. */
  #lastPackets = new Map<string, LastPacket>()
  readonly parted = new Set<string>()

  constructor(core: TestCore, seed: number) {
    this.#engine = core
    this.#random = new SeededRandom(seed)
    this.#holders = NAMES.map(name => ({
      name,
      keyring: createKeyring(groupKeys(SECRET, [1])),
      link: undefined,
      stage: 0,
    }))
    this.lead()
  }

  /** Starts a new leader, which has the journal but no links. */
  lead(): void {
    this.#rotation?.stop()
    this.#gossip?.stop()
    this.#lastPackets = new Map()
    const { leader, clock } = this.#engine
    const keyring = createKeyring(groupKeys(SECRET, [1]))
    const host = {
      address: 'central:1',
      keyring,
      member: {
        self: { id: 'central' },
        records: () => [],
        sampleAddresses: () => [],
        get: (id: string) => ({ id, status: 'alive' }),
      },
      peerKeys: (withinMs: number) => {
        const sinceMs = clock.monotonicMs() - withinMs
        return peerKeysOf(
          keyring.state,
          [...this.#lastPackets.values()].filter(({ lastSeenAtMs }) => lastSeenAtMs >= sinceMs),
        )
      },
    }
    const member = {
      preset: 'lan',
      host,
      onEvent: () => () => {},
      followLeader: () => false,
    } as unknown as CentralMember
    const logger = silentLogger
    const gossip = new ClusterGossip({ leader, member, secret: SECRET, random: this.#random, logger })
    gossip.onKeysChanged(() => this.#holders.forEach(holder => this.#sendKeys(holder)))
    const linked = () =>
      new Map(this.#holders.flatMap(({ link, name, stage }) => (link ? [[name, stage] as const] : [])))
    this.#keyring = keyring
    this.#gossip = gossip
    this.#rotation = new KeyRotation({ leader, gossip, linked, clock, logger, phaseMaxMs: PHASE_MAX_MS })
    for (const holder of this.#holders) this.#cut(holder)
  }

  #cut(holder: Holder): void {
    holder.link = undefined
    this.#engine.clock.startTimer(this.#random.integer(10_000), () => {
      if (holder.link !== undefined) return
      Object.assign(holder, { link: { latencyMs: this.#random.integer(700) }, stage: 0 })
      this.#sendKeys(holder)
    })
  }

  /** Central sends the keys. The member installs and acknowledges them. */
  #sendKeys(holder: Holder): void {
    const { link } = holder
    const { clock } = this.#engine
    const { keyStage: stage } = this.#gossip
    const [first, ...others] = this.#gossip.invitation().keys
    if (link === undefined || first === undefined) return
    clock.startTimer(link.latencyMs, () => {
      if (holder.link !== link) return
      syncKeyring(holder.keyring, [first, ...others])
      clock.startTimer(link.latencyMs, () => {
        if (holder.link === link) holder.stage = Math.max(holder.stage, stage)
      })
    })
  }

  async take(what: string, who: number): Promise<void> {
    const holder = this.#holders[who] as Holder
    if (what === 'cut') return this.#cut(holder)
    if (what === 'replace') return this.lead()
    // A concurrent rotation is rejected. Removing a node requires a new key.
    if (what === 'rotate') return this.#rotation.rotate(ADMIN).catch(() => {})
    await this.#engine.submit(ADMIN, 'remove-node', { node: 'gone', rotate: true }).catch(() => {})
  }

  /** Sends packets to central with some loss, and checks that all members can decrypt each other's packets. */
  async tick(): Promise<void> {
    this.#engine.clock.advanceBy(TICK_MS)
    await new Promise(resolve => setImmediate(resolve))
    const lastSeenAtMs = this.#engine.clock.monotonicMs()
    for (const { name, keyring } of this.#holders) {
      const { primary: keyId, digest: keyringDigest } = keyring.state
      const id = memberOf(name)
      if (this.#random.integer(4) > 0 && this.#keyring.find(keyId) !== undefined)
        this.#lastPackets.set(id, { id, keyId, keyringDigest, lastSeenAtMs } as LastPacket)
    }
    const all = [{ name: 'central', keyring: this.#keyring }, ...this.#holders]
    for (const one of all)
      for (const other of all)
        if (other.keyring.find(one.keyring.state.primary) === undefined)
          this.parted.add(`${other.name} cannot read ${one.name}`)
  }

  /** Whether all members hold only the newest key. */
  get isSettled(): boolean {
    const { phase, owed } = keyStageOf(this.#engine.leader.view)
    const { digest, keyIds } = this.#keyring.state
    const isSame = this.#holders.every(({ keyring }) => keyring.state.digest === digest)
    return phase === 'settled' && !owed && keyIds.length === 1 && isSame
  }

  stop(): Promise<void> {
    this.#rotation.stop()
    return this.#engine.stop()
  }
}

function memberOf(node: string): string {
  return memberIdOf(Buffer.from(digestOfBytes(Buffer.from(node)), 'hex'))
}

test("members can decrypt each other's packets throughout a rotation, and end with only the newest key", async t => {
  await fc.assert(
    fc.property(fc.integer(), fc.array(step, { maxLength: 15 }), async (seed, steps) => {
      const core = await TestCore.start()
      await core.apply(declare('one'))
      await core.join('web', ...NAMES, 'gone')
      const model = new RotationModel(core, seed)
      for (const { do: what, who, ticks } of steps) {
        await model.take(what, who)
        for (let tick = 0; tick < ticks; tick++) await model.tick()
      }
      await model.take('remove', 0)
      for (let tick = 0; tick < SETTLE_TICKS; tick++) await model.tick()
      t.deepEqual([...model.parted], [])
      t.true(model.isSettled, 'a rotation does not end')
      await model.stop()
    }),
    { numRuns: RUNS, seed: 1 },
  )
})
