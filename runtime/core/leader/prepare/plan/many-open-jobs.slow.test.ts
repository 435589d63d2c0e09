import test from 'ava'
import { VERSIONS_KEPT_MAX } from '../../../../../actors/configset/statechart.ts'
import { manifests } from '../../../../../simulations/kit/central.test.kit.ts'
import { MINUTE, Pipeline } from '../../pipeline.test.kit.ts'

for (const form of ['edits', 'documents'])
  test.serial(`more open ${form} than retained versions lose no key, and skip no soak`, async t => {
    const fleet = await Pipeline.start(t)
    await fleet.core.apply(
      manifests(
        'Group prod { sets: [/base, /prod], policy: eventual, after: { groups: [staging], soak: 1s } }',
      ),
    )
    const entries: Record<string, unknown> = await fleet.declared()
    const jobs: string[] = []
    for (let at = 0; at < VERSIONS_KEPT_MAX + 10; at++) {
      entries[`key-${at}`] = at
      const document = manifests(`ConfigSet /base ${JSON.stringify({ entries })}`)
      jobs.push(
        await (form === 'edits' ? fleet.set('/base', { [`key-${at}`]: at }) : fleet.core.apply(document)),
      )
    }
    const step = async (...groups: string[]) => {
      for (const group of groups) {
        await fleet.accept(group)
        while (fleet.core.leader.view.effects().size > 0) await fleet.core.quiet()
      }
      await fleet.wait(MINUTE)
    }
    await step('dev', 'staging')
    t.deepEqual(await fleet.values('prod'), { pool: 1, color: 'red', name: 'prod', 'key-0': 0 })
    for (let round = 0; round < 4; round++) await step('dev', 'staging', 'prod')
    t.deepEqual(await fleet.committed('prod'), { ...entries, name: 'prod' })
    t.deepEqual([...new Set(jobs.map(id => fleet.core.job(id).state))], ['succeeded'])
  })
