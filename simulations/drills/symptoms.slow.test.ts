import { harmfulValue } from '../cluster/behaviour.ts'
import { scenario } from './shop-scenario.test.kit.ts'

const WAVES = { waves: [1, '100%'], bake: '4m' } as const
const SYMPTOMS = [
  {
    behaviour: 'answer-slowly',
    option: 'onSlow',
    alert: 'slow-requests',
    text: /app got slower with the change: the median rose from 200 ms to 5.3 s, against 200 ms on the other nodes/,
  },
  {
    behaviour: 'stop-work',
    option: 'onStoppedWork',
    alert: 'stopped-work',
    text: /app has stopped its work mail with the change: it counted \d+ in the three minutes before/,
  },
] as const

for (const { behaviour, option, alert, text } of SYMPTOMS) {
  const wrong = (id: string) => ({ key: harmfulValue(id, behaviour, ['*']) })

  scenario(
    `${option} rolls back two changes in a row at one node, and a retry can ignore requests`,
    { ...WAVES, [option]: 'rollback' },
    async (t, { cluster, stage, write, job, alerts }) => {
      await stage.wait(180)
      for (const id of ['first', 'second']) {
        const { state, reason = '' } = job(await write(wrong(id), 210))
        t.is(state, 'failed')
        t.regex(reason ?? '', text)
      }
      const harmed = cluster.observations.filter(({ snapshot }) => 'key' in snapshot.values)
      t.is(new Set(harmed.map(({ node }) => node)).size, 1)
      const { id } = await stage.request('a retry', (control, caller) =>
        control.retryIgnoringRequests('shop', caller),
      )
      await stage.wait(500)
      t.deepEqual([job(id).state, alerts(alert)], ['succeeded', []])
    },
  )

  scenario(`${option} warns by default, until an undo`, WAVES, async (t, { stage, write, job, alerts }) => {
    await stage.wait(180)
    const id = await write(wrong('first'), 500)
    t.is(job(id).state, 'succeeded')
    t.regex(job(id).note ?? '', /for three minutes in shop/)
    t.regex(alerts(alert).join('\n'), /konor job undo/)
    await stage.request('an undo', (control, caller) => control.undoJob(id, caller))
    await stage.wait(60)
    t.deepEqual(alerts(alert), [])
  })

  scenario(
    `${option} also judges a wave that waits for its promotion`,
    { waves: [1, '100%'], bake: '30s', promote: 'manual', [option]: 'warn' },
    async (t, { stage, write, alerts }) => {
      await stage.wait(180)
      await write(wrong('first'), 240)
      t.regex(alerts(alert).join('\n'), text)
    },
  )
}
