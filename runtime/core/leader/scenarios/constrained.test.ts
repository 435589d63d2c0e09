import test from 'ava'
import { rolloutAddress } from '../../../../actors/domain/addresses.ts'
import { constrained } from '../../../../policies/constrained.ts'
import { calendarAt } from '../../../lib/calendar/calendar-at.ts'
import { contextOf } from '../../kernel/actor-record.ts'
import { ADMIN } from '../core.test.kit.ts'
import { NODES, PolicyScenario } from './policies.test.kit.ts'

const HOUR = 3_600_000
const at = (text: string) => Date.parse(text)

test('a clock that was set back does not delay the next rollout', t => {
  const noon = Date.parse('2026-12-20T12:00:00Z')
  t.true(calendarAt({ every: '5m' }, noon, noon + 3_600_000).open)
  t.false(calendarAt({ every: '5m' }, noon, noon + 1_000).open, 'clocks of two centrals differ a little')
})

test('a window follows its time zone, including on daylight saving changes', t => {
  const windows = [{ days: 'mon-fri', from: '09:00', to: '16:30', zone: 'Europe/Berlin' }]
  t.true(calendarAt({ windows }, at('2026-12-21T08:00:00Z'), null).open)
  t.true(calendarAt({ windows }, at('2026-07-20T07:00:00Z'), null).open)
  t.false(calendarAt({ windows }, at('2026-07-20T14:30:00Z'), null).open)
  const closed = calendarAt({ windows }, at('2026-12-21T07:59:00Z'), null)
  t.deepEqual([closed.open, closed.waitMs], [false, 60_000])
  const weekend = calendarAt({ windows }, at('2026-03-28T12:00:00Z'), null)
  t.is(weekend.reason, 'outside of its windows; it opens mon 2026-03-30 09:00 Europe/Berlin')
})

test('a window may span midnight, and a freeze includes its last day', t => {
  const night = { windows: [{ days: 'sat', from: '22:00', to: '04:00' }] }
  t.true(calendarAt(night, at('2026-12-20T03:59:00Z'), null).open)
  t.false(calendarAt(night, at('2026-12-20T22:30:00Z'), null).open)
  const frozen = { freezes: [{ from: '2026-12-23', to: '2027-01-02', zone: 'Europe/Berlin' }] }
  t.true(calendarAt(frozen, at('2026-12-22T22:59:00Z'), null).open)
  t.false(calendarAt(frozen, at('2027-01-02T22:59:00Z'), null).open)
  t.true(calendarAt(frozen, at('2027-01-02T23:00:00Z'), null).open)
  const problems = (from: string, to: string) => constrained.check?.({ freezes: [{ from, to }] }).length
  t.is(problems('2026-12-23T18:00', '2026-12-23'), 0)
  t.is(problems('2026-12-23T18:00', '2026-12-22'), 1)
})

test('the next opening satisfies windows, freezes and the minimum interval together', t => {
  const calendar = {
    windows: [{ from: '09:00', to: '10:00' }],
    freezes: [{ from: '2026-12-21', to: '2026-12-22' }],
    every: '1h',
  }
  const answer = calendarAt(calendar, at('2026-12-20T12:00:00Z'), null)
  t.is(answer.reason, 'outside of its windows; it opens wed 2026-12-23 09:00 UTC')
  t.is(answer.waitMs, HOUR / 2, 'an outage of central is no part of the wait: it is asked again soon')
  t.is(calendarAt(calendar, at('2026-12-23T08:00:00Z'), null).waitMs, HOUR / 12, 'and sooner close to it')
  t.false(calendarAt({ every: '1h' }, at('2026-12-20T12:00:00Z'), at('2026-12-20T11:30:00Z')).open)
})

test('a rollout waits until the calendar opens and then hands over to the next policy', async t => {
  const scenario = await PolicyScenario.start('{ uses: constrained, with: { every: 30m, then: eventual } }')
  await scenario.publish('two')
  t.deepEqual(scenario.offered(), [], 'the group was just created')
  await scenario.wait(HOUR)
  const { startedAtMs, offeredAtMs = 0 } = contextOf(scenario.core.record(rolloutAddress('web', 2)))
  t.true(offeredAtMs >= startedAtMs + HOUR / 2, 'checks count from here')
  t.deepEqual(await scenario.passWave(2), NODES)
  t.is(scenario.committed, 2)
  await scenario.publish('three')
  t.deepEqual(scenario.offered(), [])
  await scenario.core.submit(ADMIN, 'control', { group: 'web', action: 'promote' })
  t.deepEqual(scenario.offered(), NODES, 'a user may override it')
  await scenario.core.stop()
})

test('a change that was superseded while waiting does not delay the next one', async t => {
  const scenario = await PolicyScenario.start('{ uses: constrained, with: { every: 30m, then: eventual } }')
  for (const value of ['two', 'three', 'four']) {
    await scenario.publish(value, { supersede: true })
    await scenario.wait(HOUR / 6)
  }
  t.deepEqual(await scenario.passWave(4), NODES)
  await scenario.publish('five', { supersede: true })
  await scenario.wait(HOUR / 4)
  t.deepEqual(scenario.offered(), [], 'what was rolled out does')
  await scenario.core.stop()
})

test('rejects a change that reaches more nodes than maxNodes', async t => {
  const scenario = await PolicyScenario.start('{ uses: constrained, with: { maxNodes: 6, then: eventual } }')
  await scenario.core.join('web', 'g')
  const error = await t.throwsAsync(scenario.publish('two'))
  t.regex(error?.message ?? '', /reaches 7 nodes, but policy mine of group web allows at most 6/)
  await scenario.core.stop()
})
