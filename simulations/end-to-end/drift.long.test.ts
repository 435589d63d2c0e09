import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import test from 'ava'
import type { AlertView } from '../../runtime/core/contract/analytics-views.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { DB, startPlatform } from './platform.test.kit.ts'

/**
 * The resource is the file `size`. The file `broken` makes the plan fail. The file `hangs` makes it hang and ignore
 * SIGTERM.
 */
const PROGRAMS = {
  plan: `[ -e $W/broken ] && { echo the key has expired >&2; exit 1; }
[ -e $W/hangs ] && { rm $W/hangs; trap 'touch $W/stopped' TERM; echo $$ >$W/hung; until [ -e $W/ends ]; do sleep 0.1; done; }
[ "$(cat $W/size)" = "$KONOR_WITH_SIZE" ] || echo change size`,
  apply: 'echo $KONOR_WITH_SIZE >$W/size; echo applied >>$W/applies',
  destroy: 'rm $W/size',
  outputs: 'echo {}',
}

test('real runners detect drift, which survives a crash of central and waits for a user', async t => {
  const {
    runner,
    order,
    world,
    central,
    up,
    ended,
    deployment,
    apply,
    offer,
    until,
    inState,
    ask,
    rolloutAction: steer,
    call,
    key,
  } = await startPlatform(t, 'script')
  const file = (name: string): string => join(world.folder, name)
  const programs = Object.entries(PROGRAMS).map(([name, text]) => [
    `db/${name}`,
    `#!/bin/sh\nW=$KONOR_WITH_WORLD\n${text}\n`,
  ])
  const driftCheckInterval = (every: string) =>
    apply(
      'Offer',
      { name: 'postgres' },
      { ...offer, files: Object.fromEntries(programs), driftCheckInterval: every },
    )
  const alerts = () =>
    ask<{ items: readonly AlertView[] }>('GET', 'alerts?state=raised&kind=drifted-deployment')
  await driftCheckInterval('10s')
  await runner('r1', 'runners')
  await ended(await order({ size: 'small' }))

  writeFileSync(file('size'), 'huge\n')
  await inState('drifted')
  t.like((await until('there is an alert', alerts, ({ items }) => items.length > 0)).items, [
    { subject: `deployment${DB}` },
  ])
  const metrics = await call('/metrics', { headers: { 'x-api-key': key() } })
  t.regex(await metrics.text(), /konor_deployments\{state="drifted"\} 1/)

  writeFileSync(file('broken'), '')
  const { driftCheckError, driftCheckedAt } = await until(
    'a drift check has failed',
    deployment,
    found => found.driftCheckError !== undefined,
  )
  t.regex(driftCheckError ?? '', /drift checks have been failing since .*the key has expired/)
  await central.kill()
  await up()
  t.like(await deployment(), { state: 'drifted', driftCheckError, driftCheckedAt })
  t.is(readFileSync(file('applies'), 'utf8'), 'applied\n')

  // A drift check hangs and ignores SIGTERM. The repair must not wait for it.
  writeFileSync(file('hangs'), '')
  rmSync(file('broken'))
  await pollUntil('a drift check hangs', () => existsSync(file('hung')), { timeoutMs: 90_000 })
  t.like(await ended(await steer('retry')), { state: 'succeeded' })
  await pollUntil('it received the request to stop', () => existsSync(file('stopped')), { timeoutMs: 90_000 })
  t.true(process.kill(Number(readFileSync(file('hung'), 'utf8')), 0))
  writeFileSync(file('ends'), '')
  t.like(await deployment(), { state: 'ready', driftCheckError: undefined })
  await until('the alert is over', alerts, ({ items }) => items.length === 0)
})
