import test from 'ava'
import { EVERY_SETTING } from '../../../actors/group/settings.test.kit.ts'
import { ADMIN } from '../../core/leader/core.test.kit.ts'
import { manifests } from '../../../simulations/kit/central.test.kit.ts'
import { groupSchema } from '../../core/contract/group-views.ts'
import { changesWhatRuns } from '../../core/leader/commands/group-changes.ts'
import { Pipeline } from '../../core/leader/pipeline.test.kit.ts'
import { declaredSpec } from '../../core/leader/prepare/versions/declared-spec.ts'
import { groupNamed } from '../../core/leader/state-queries.ts'
import { groupAddress } from '../../../actors/domain/addresses.ts'
import { groupView } from './reads/group-view.ts'

const SPEC = { sets: ['/a'], policy: 'eventual' }

for (const [name, value] of Object.entries(EVERY_SETTING))
  test(`a group's ${name} is stored, compared, shown, copied from its view and cleared`, async t => {
    const { writes, core } = await Pipeline.start(t)
    const apply = async (text: string) => {
      await writes.apply([{ file: 'group.yaml', text }], {}, ADMIN)
      await core.quiet()
      return groupView(core.leader.view, core.record(groupAddress('web')), { timeMs: 0, wallMs: 0 })
    }
    const declare = (settings: object) =>
      manifests(
        'ConfigSet /a { entries: { a: 1 } }',
        `Group staging ${JSON.stringify(SPEC)}`,
        `Group web ${JSON.stringify({ ...SPEC, ...settings })}`,
      )

    const plain = await apply(declare({}))
    const shown = await apply(declare({ [name]: value }))
    t.like(shown, { [name]: value })
    t.true(name in (groupSchema['properties'] as object), 'the schema of the view lacks it')
    t.like(declaredSpec(core.leader.view, 'Group', 'web'), { [name]: value })
    t.true(changesWhatRuns(groupNamed(core.leader.view, 'web'), { name: 'web', labels: {}, ...SPEC }))

    t.is((await apply(declare({}))).specDigest, plain.specDigest)
    t.is((await apply(JSON.stringify(shown))).specDigest, shown.specDigest)
  })
