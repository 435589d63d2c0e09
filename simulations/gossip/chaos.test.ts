import test from 'ava'
import { runChaos } from './chaos-run.test.kit.ts'

const runs = process.env.KONOR_TEST === 'full' ? 600 : 12

for (const sealed of [true, false]) {
  test(`random faults violate no invariant, and views converge afterwards (${sealed ? 'signed' : 'unsigned'})`, t => {
    t.timeout(3_600_000)
    for (let run = 0; run < runs; run++) {
      const seed = `chaos/${run}`
      try {
        const { disagreements, steps } = runChaos({ seed, sealed })
        t.deepEqual(disagreements, [], seed)
        t.true(steps > 1_000)
      } catch (cause) {
        throw new Error(`${seed}: ${cause instanceof Error ? cause.message : String(cause)}`, { cause })
      }
    }
  })
}

test('the same seed reproduces every event, and another seed does not', t => {
  const first = runChaos({ seed: 'again' })
  t.is(runChaos({ seed: 'again' }).eventHash, first.eventHash)
  t.not(runChaos({ seed: 'other' }).eventHash, first.eventHash)
})

test("a machine's clock offset has no effect", t => {
  const hourMs = 2 ** 22
  t.is(
    runChaos({ seed: 'clock', originMs: hourMs }).eventHash,
    runChaos({ seed: 'clock', originMs: -hourMs }).eventHash,
  )
})
