import test from 'ava'
import type { GroupFailure } from '../../core/leader/suspected-change.ts'
import { nextPage } from './next-page.ts'

const failure = (symptom: string, more: Partial<GroupFailure> = {}): GroupFailure => ({
  group: 'web',
  onset: 2,
  symptom,
  crashIntervalMs: 0,
  ...more,
})
const old = failure('old')
const now = failure('now')
const later = failure('later', { onset: 4 })
const mailer = failure('mailer', { service: 'mailer', onset: 3 })
const undone = failure('undone', { undoneIn: 3 })
const reverted = failure('reverted', { job: 'j1' })
const NOTHING = { lasting: undefined, recent: undefined, likely: undefined, isUnknown: false }

for (const [title, previous, found, expected] of [
  ['no symptom raises nothing', undefined, {}, {}],
  ['unknown nodes raise nothing', undefined, { isUnknown: true }, {}],
  ['a short failure only explains', undefined, { recent: now, likely: now }, { failure: now }],
  ['a short absence explains nothing', undefined, { recent: now }, {}],
  ['a lasting failure pages', undefined, { lasting: now }, { page: now, failure: now }],
  ['a page keeps its text', old, { lasting: later }, { page: old, failure: old }],
  ['new symptoms keep a page', old, { recent: now }, { page: old, failure: old }],
  ['offline nodes keep a page', old, { isUnknown: true }, { page: old, failure: old }],
  ['a recovery ends a page', old, {}, {}],
  ["another service's short failure keeps no page", old, { recent: mailer }, {}],
  ["another service's outage replaces a page", old, { lasting: mailer }, { failure: old }],
  ['an undo that does not help keeps a page', undone, { lasting: now }, { page: undone, failure: undone }],
  ['a failure after an undo replaces a page', undone, { lasting: later }, { failure: undone }],
  [
    'the symptoms of undone values are forgotten',
    undefined,
    { lasting: reverted },
    { forgetsSymptoms: true },
  ],
  ['the page of a deleted group ends', 'foreign', { lasting: now }, { forgetsSymptoms: true }],
] as const)
  test(title, t => {
    const isReverted = (one: GroupFailure) => one === reverted
    t.deepEqual(nextPage(previous, { ...NOTHING, ...found, isReverted }), expected)
  })
