import test from 'ava'
import { findings } from './change-history.test.kit.ts'
import { BEFORE, type Pipeline, pipelineOf, running } from './soak-history.test.kit.ts'
import { untestedKeys } from './untested-keys.ts'

const NAMED = { untested: ['limit'], warnings: ['no process runs limit'] }

function judge(given: Partial<Pipeline>): string {
  return findings(untestedKeys(pipelineOf({ startS: 30, lifetimes: [], ...given })))
}

test('a key that no upstream process saw must appear in the job and in a warning', t => {
  t.is(judge(NAMED), '')
  t.regex(judge({ ...NAMED, untested: [] }), /the job does not list it/)
  t.regex(judge({ ...NAMED, warnings: [] }), /the write did not warn/)
})

test('detects a group with `untested: pause` that starts automatically', t => {
  t.regex(judge({ ...NAMED, after: { untested: 'pause' } }), /no user skipped the wait/)
})

test('a key that an upstream process ran must not be listed', t => {
  const lifetimes = [BEFORE, running(10)]
  t.is(judge({ lifetimes }), '')
  t.regex(judge({ lifetimes, ...NAMED }), /listed as untested in prod, but staging ran it/)
})
