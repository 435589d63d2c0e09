import { dirname } from 'node:path'
import type { FileSystem, OpenFile } from '../../runtime/lib/ports/disk-on-files.ts'
import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { Program } from './program.ts'
import type { World } from './world.ts'

/** The disk's unit of atomicity. */
const PAGE_BYTES = 4_096
/** Share of the machines that run Linux. */
const LINUX_SHARE = 0.8

/** The steps of a durable write. A machine may lose power at any of them. */
export const DISK_STEPS = ['write', 'sync', 'rename', 'sync-dir'] as const
export type DiskStep = (typeof DISK_STEPS)[number]

interface Node {
  /** The content in the page cache. */
  cached: Uint8Array
  /** The content on disk. Undefined if it was never synced. */
  durable: Uint8Array | undefined
  mode: number
}

interface Directory {
  readonly cached: Map<string, Node>
  durable: Map<string, Node>
}

/** A disk's current behaviour. Faults change it. */
export interface DiskConditions {
  /** Mean sync latency, exponentially distributed. */
  syncMs: number
  /** Error code of every write and sync (`ENOSPC`, `EIO`). Undefined if the disk works. */
  failsWith: string | undefined
  /** Reports syncs as successful without persisting anything. */
  fakesSync: boolean
}

export const HEALTHY_DISK: Readonly<DiskConditions> = { syncMs: 1, failsWith: undefined, fakesSync: false }

/**
 * A machine's file system, with a page cache. `sync` persists a file's bytes, and `syncDir` persists a directory's
 * entries. On a power loss, each unsynced page and entry survives at random, so writes can be lost, torn and reordered
 * in every way that the syncs allow.
 */
export class SimulatedFiles {
  readonly conditions: DiskConditions = { ...HEALTHY_DISK }
  /** Only Linux has `writeThrough`. */
  isLinux: boolean
  readonly #world: World
  readonly #machine: string
  readonly #directories = new Map<string, Directory>()
  /** Directories whose entry in their parent is not yet synced. */
  readonly #unsyncedDirectories = new Set<string>()
  readonly #random: SeededRandom
  /** Called at each step: after a write or rename reaches the cache, and before a sync persists anything. */
  onStep: (step: DiskStep) => void = () => {}

  constructor(world: World, machine: string) {
    this.#world = world
    this.#machine = machine
    this.#random = world.random(`disk ${machine}`)
    this.isLinux = world.uniformDelayMs(world.random(`platform ${machine}`), 1) < LINUX_SHARE
  }

  /** Returns a program's view of the file system. No operation starts or completes after the program ends. */
  asSeenBy(program: Program): FileSystem {
    const at = <T>(work: () => T): Promise<T> => this.#operation(program, 0, work)
    const synced = (step: DiskStep, work: () => void): Promise<void> =>
      this.#operation(program, this.#syncDelayMs(), () => {
        this.onStep(step)
        if (!program.isAlive) return
        this.#mayFail()
        if (!this.conditions.fakesSync) work()
      })
    const open = (node: Node): OpenFile => ({
      size: () => at(() => node.cached.length),
      read: () => at(() => node.cached.slice()),
      write: bytes => at(() => this.#write(node, bytes)),
      sync: () => synced('sync', () => void (node.durable = node.cached.slice())),
      close: async () => {},
    })
    // As with `O_DSYNC`, the bytes pass through the cache, and the write persists only its own range.
    const writeThrough = async (path: string, bytes: Uint8Array): Promise<boolean> => {
      const node = await at(() => this.#find(path))
      if (node === undefined) return false
      await at(() => this.#write(node, bytes))
      await synced('sync', () => void (node.durable = overwritten(node.durable, bytes)))
      return true
    }
    return {
      ...(this.isLinux && { writeThrough }),
      makeDir: path => at(() => this.#makeDir(path)),
      changeMode: () => at(() => {}),
      open: path => at(() => this.#find(path)).then(node => node && open(node)),
      create: (path, mode) => at(() => this.#create(path, mode)).then(open),
      rename: (from, to) => at(() => this.#rename(from, to)),
      remove: path => at(() => void this.#directories.get(dirname(path))?.cached.delete(path)),
      list: path => at(() => this.#list(path)),
      mode: path => at(() => this.#find(path)?.mode ?? (this.#directories.has(path) ? 0o700 : undefined)),
      syncDir: path =>
        synced('sync-dir', () => {
          const directory = this.#directories.get(path)
          if (directory !== undefined) directory.durable = new Map(directory.cached)
          for (const below of this.#unsyncedDirectories)
            if (dirname(below) === path) this.#unsyncedDirectories.delete(below)
        }),
    }
  }

  /** Returns whether the whole file with this name would survive a power loss now. */
  isDurable(name: string): boolean {
    return [...this.#directories.values()].some(({ durable }) =>
      [...durable].some(
        ([path, { cached, durable: bytes }]) =>
          path.endsWith(`/${name}`) && bytes !== undefined && Buffer.compare(bytes, cached) === 0,
      ),
    )
  }

  /** Returns the last synced content of the file with this name. */
  durableBytes(name: string): Uint8Array | undefined {
    return this.#stored(path => path.endsWith(`/${name}`))[0]?.[1].durable
  }

  /** The synced bytes of all files. */
  get sizeBytes(): number {
    return this.#stored(() => true).reduce((sum, [, { durable }]) => sum + (durable?.length ?? 0), 0)
  }

  /** Randomly discards unsynced data. */
  losePower(): void {
    for (const lost of this.#unsyncedDirectories)
      if (this.#random.fraction() < 0.5)
        for (const path of this.#directories.keys())
          if (path === lost || path.startsWith(`${lost}/`)) this.#directories.delete(path)
    this.#unsyncedDirectories.clear()
    for (const directory of this.#directories.values()) {
      for (const path of new Set([...directory.cached.keys(), ...directory.durable.keys()])) {
        const [cached, durable] = [directory.cached.get(path), directory.durable.get(path)]
        const kept = cached === durable || this.#random.fraction() < 0.5 ? cached : durable
        if (kept === undefined) directory.durable.delete(path)
        else directory.durable.set(path, kept)
      }
      directory.cached.clear()
      for (const [path, node] of directory.durable) directory.cached.set(path, node)
    }
    const nodes = new Set([...this.#directories.values()].flatMap(({ durable }) => [...durable.values()]))
    for (const node of nodes) {
      node.durable = this.#afterPowerLoss(node)
      node.cached = node.durable.slice()
    }
  }

  /** Flips one bit in a random stored file, like a bad sector. Returns the file's path. */
  flipRandomBit(isVictim: (path: string) => boolean): string | undefined {
    const files = this.#stored(isVictim)
    const [path, node] = files[this.#random.integer(Math.max(1, files.length))] ?? []
    return this.#rot(path, node)
  }

  #stored(isVictim: (path: string) => boolean): readonly (readonly [string, Node])[] {
    return [...this.#directories.values()]
      .flatMap(({ durable }) => [...durable])
      .filter(([path, node]) => isVictim(path) && (node.durable?.length ?? 0) > 0)
  }

  #rot(path: string | undefined, node: Node | undefined): string | undefined {
    if (path === undefined || node?.durable === undefined) return undefined
    const at = this.#random.integer(node.durable.length)
    const bit = 1 << this.#random.integer(8)
    node.durable[at] = (node.durable[at] ?? 0) ^ bit
    if (at < node.cached.length) node.cached[at] = (node.cached[at] ?? 0) ^ bit
    return path
  }

  #operation<T>(program: Program, delayMs: number, work: () => T): Promise<T> {
    return new Promise((resolve, reject) => {
      if (!program.isAlive) return
      const settle = (): void => {
        try {
          resolve(work())
        } catch (error) {
          reject(error as Error)
        }
      }
      if (delayMs === 0) settle()
      else program.later(delayMs, settle)
    })
  }

  #syncDelayMs(): number {
    return 0.05 + this.#world.exponentialDelayMs(this.#random, this.conditions.syncMs)
  }

  #mayFail(): void {
    const { failsWith } = this.conditions
    if (failsWith === undefined) return
    throw Object.assign(new Error(`${failsWith}: the disk of ${this.#machine}`), { code: failsWith })
  }

  #write(node: Node, bytes: Uint8Array): void {
    const isFailing = this.conditions.failsWith !== undefined
    // A failing disk may accept the first pages before it reports the error.
    const pages = isFailing ? this.#random.integer(Math.ceil(bytes.length / PAGE_BYTES) || 1) : Infinity
    node.cached = overwritten(node.cached, bytes.subarray(0, pages * PAGE_BYTES))
    this.#mayFail()
    this.onStep('write')
    this.#world.trace.record(this.#world.nowMs, 'disk', this.#machine, bytes)
  }

  #afterPowerLoss({ cached, durable = new Uint8Array(0) }: Node): Uint8Array {
    const kept = new Uint8Array(
      cached.length === durable.length ? cached.length : this.#either(cached, durable),
    )
    for (let at = 0; at < kept.length; at += PAGE_BYTES) {
      const old = durable.subarray(at, at + PAGE_BYTES)
      const fresh = cached.subarray(at, at + PAGE_BYTES)
      const page = Buffer.compare(old, fresh) === 0 || this.#random.fraction() < 0.5 ? fresh : old
      kept.set(page.subarray(0, kept.length - at), at)
    }
    return kept
  }

  #either(one: Uint8Array, other: Uint8Array): number {
    return this.#random.fraction() < 0.5 ? one.length : other.length
  }

  #find(path: string): Node | undefined {
    return this.#directories.get(dirname(path))?.cached.get(path)
  }

  #create(path: string, mode: number): Node {
    this.#mayFail()
    const node: Node = { cached: new Uint8Array(0), durable: undefined, mode }
    this.#directoryOf(path).cached.set(path, node)
    return node
  }

  #rename(from: string, to: string): void {
    this.#mayFail()
    const node = this.#find(from)
    if (node === undefined) throw Object.assign(new Error(`ENOENT: ${from}`), { code: 'ENOENT' })
    this.#directoryOf(from).cached.delete(from)
    this.#directoryOf(to).cached.set(to, node)
    this.onStep('rename')
  }

  #list(path: string): string[] | undefined {
    const directory = this.#directories.get(path)
    return directory && [...directory.cached.keys()].map(file => file.slice(path.length + 1))
  }

  /** Creates a directory and its parents, with unsynced entries. Returns the topmost one that it created. */
  #makeDir(path: string): string | undefined {
    if (this.#directories.has(path)) return undefined
    let first = path
    for (let at = path; at !== dirname(at) && !this.#directories.has(at); at = dirname(at)) {
      this.#directories.set(at, { cached: new Map(), durable: new Map() })
      this.#unsyncedDirectories.add(at)
      first = at
    }
    return first
  }

  #directoryOf(path: string): Directory {
    const directory = this.#directories.get(dirname(path))
    if (directory === undefined)
      throw Object.assign(new Error(`ENOENT: ${dirname(path)}`), { code: 'ENOENT' })
    return directory
  }
}

/** Returns a file's content after a write at offset 0. A shorter write preserves the tail. */
function overwritten(content: Uint8Array | undefined, bytes: Uint8Array): Uint8Array {
  if (content === undefined || content.length <= bytes.length) return new Uint8Array(bytes)
  const next = new Uint8Array(content)
  next.set(bytes)
  return next
}
