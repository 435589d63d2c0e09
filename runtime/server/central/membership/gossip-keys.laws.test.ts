import test from 'ava'
import * as fc from 'fast-check'
import type { KeyringPhase } from '../../../../actors/keyring/statechart.ts'
import { generationsOf, stageNumber } from './gossip-keys.ts'

const PHASES: readonly KeyringPhase[] = ['installing', 'using', 'removing', 'settled']
const ROTATIONS = 3

test("members in consecutive stages can decrypt each other's packets, and stage numbers increase", async t => {
  await fc.assert(
    fc.property(fc.integer({ min: 2, max: 1_000 }), first => {
      const stages = Array.from({ length: ROTATIONS }, (_, index) => first + index).flatMap(generation =>
        PHASES.map(phase => ({ generation, phase, sinceMs: 0, owed: false })),
      )
      for (const [index, after] of stages.slice(1).entries()) {
        const before = stages[index] ?? after
        const [held, heldThen] = [generationsOf(before), generationsOf(after)]
        t.true(heldThen.includes(held[0]) && held.includes(heldThen[0]), `${before.phase} to ${after.phase}`)
        t.true(stageNumber(after) > stageNumber(before))
      }
    }),
    { seed: 1 },
  )
})
