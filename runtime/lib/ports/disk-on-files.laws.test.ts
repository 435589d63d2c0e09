import test from 'ava'
import * as fc from 'fast-check'
import { Machine } from '../../../simulations/world/machine.ts'
import { Program } from '../../../simulations/world/program.ts'
import { World } from '../../../simulations/world/world.ts'
import { createDisk } from './disk-on-files.ts'
import { SeededRandom } from './seeded-random.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 3_000 : 40
const PATHS = ['/data/one', '/data/two', '/data/bundles/one', '/data/bundles/two']
const MODE = 0o600
/** Larger than a page, so that an unsynced write can be torn. */
const BYTES = 9_000

/** The byte value that fills a file, 0 if the file is missing, or `torn` for a mix. */
type Content = number | 'torn'

test('an acknowledged write survives a power failure intact', async t => {
  let kept = 0
  await fc.assert(
    fc.property(fc.integer(), async seed => {
      const random = new SeededRandom(seed)
      const world = new World(`files ${seed}`)
      const machine = new Machine(world, 'n1')
      /** Per path: the last acknowledged content, and any content that may have replaced it since. */
      const possible = new Map<string, readonly Content[]>(PATHS.map(path => [path, [0]]))
      let number = 0
      for (let life = 1; life <= 6; life++) {
        const disk = createDisk(machine.files.asSeenBy(new Program(machine, 'agent', life)))
        const write = async (): Promise<void> => {
          await disk.ensureDir('/data', 0o700)
          await disk.ensureDir('/data/bundles', 0o700)
          for (let writes = random.integer(6); writes > 0; writes--) {
            const path = PATHS[random.integer(PATHS.length)] ?? ''
            const value = (++number % 255) + 1
            const isInPlace = random.integer(3) === 0
            possible.set(path, [
              ...(possible.get(path) ?? []),
              value,
              ...(isInPlace ? ['torn' as const] : []),
            ])
            const bytes = new Uint8Array(BYTES).fill(value)
            await (isInPlace
              ? disk.overwriteFile(path, bytes, MODE)
              : disk.writeFileAtomic(path, bytes, MODE))
            possible.set(path, [value])
            kept++
          }
        }
        void write()
        // The power fails in the middle of a write, or some time after it.
        await world.run(random.integer(random.integer(2) === 0 ? 4 : 100))
        machine.powerOff()
        machine.powerOn()
        const after = createDisk(machine.files.asSeenBy(new Program(machine, 'look', life)))
        for (const [path, contents] of possible) {
          let found: Content = 'torn'
          void after.readFile(path, 2 * BYTES).then(bytes => (found = contentOf(bytes)))
          await world.run(1)
          t.true(contents.includes(found), `${path} holds ${found}, not ${contents.join(' or ')}`)
          possible.set(path, [found])
        }
      }
    }),
    { numRuns: RUNS, seed: 1 },
  )
  t.true(kept > RUNS)
})

function contentOf(bytes: Uint8Array | undefined): Content {
  const [first = 0] = bytes ?? []
  return bytes === undefined || (bytes.length === BYTES && bytes.every(byte => byte === first))
    ? first
    : 'torn'
}
