// Runs a file's tests one after another, so that they do not starve each other. AVA's option `serial` would also run
// only one file at a time. `KONOR_TEST_PART=2/4` declares every fourth test, which splits a file that takes long.
import { shardFilter } from './run-record.mjs'

// `import test from 'ava'` returns this reference. AVA has no public way to wrap it, and its version is pinned.
export const { refs } = await import(new URL('../lib/worker/state.js', import.meta.resolve('ava')).href)

const chain = refs.runnerChain
const isInPart = shardFilter(process.env.KONOR_TEST_PART ?? '1/1')
delete process.env.KONOR_TEST_PART
let declared = 0

function declare(...args) {
  if (isInPart(declared++)) chain.serial(...args)
}

refs.runnerChain = Object.assign(declare, chain, { serial: declare })
