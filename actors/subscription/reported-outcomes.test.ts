import test from 'ava'
import type { GroupReport } from '../domain/report.ts'
import { outcomesOf } from './reported-outcomes.ts'

const RUNNING = { instance: '1', revision: 1, state: 'running', sinceMs: 0 } as const

function codesOf(reason: string, fields: Partial<GroupReport> = {}): string | undefined {
  const programs = ['a', 'a b'].map(process => ({ ...RUNNING, process }))
  const node = { group: 'g', active: 2, digest: null, activation: 2, fallback: null, processes: 2, programs }
  return outcomesOf({ ...node, progress: { revision: 2, phase: 'rejected', reason }, ...fields })
    ?.map(({ process, code }) => `${process}=${code}`)
    .join()
}

test('translates each reason of an older agent', t => {
  for (const [reason, codes] of Object.entries({
    'a b: no': 'a b=rejected',
    'a: no; a b did not acknowledge in time': 'a=rejected',
    'a did not acknowledge in time; a b did not become healthy in time: 503':
      'a=unacknowledged,a b=unhealthy',
    'a disconnected and did not reconnect in time': 'a=disconnected',
    'crash-loop: a: exited repeatedly after the change': 'a=crash-loop',
    'crash-loop: a b crashed 2 times during the bake: oops': 'a b=crash-loop',
    'crash-loop: a crashed once during the bake, together with its host or agent': 'a=host-crash',
    'unhealthy: a did not recover during the bake: 503': 'a=unhealthy',
    'unhealthy: a hung during the bake: it served requests': 'a=unhealthy',
    'unacknowledged: a started and did not acknowledge in time': 'a=unacknowledged',
    'cannot fetch the bundle: gone': '',
  }))
    t.is(codesOf(reason), codes, reason)
})

test('the process list of an older agent adds outcomes only for the served revision', t => {
  const programs = [
    { ...RUNNING, process: 'a', state: 'gone' },
    { ...RUNNING, process: 'b', state: 'refused' },
    { ...RUNNING, process: 'c', revision: 2 },
  ] as const
  t.is(codesOf('a: last output', { programs }), 'a=disconnected,b=rejected,c=accepted')
  t.is(codesOf('a: last output', { programs, active: 1 }), 'a=disconnected')
})

test('the reason of an agent that reports outcomes is ignored', t => {
  t.is(codesOf('a: no', { outcomes: [{ process: 'a b', code: 'unhealthy' }] }), 'a b=unhealthy')
})
