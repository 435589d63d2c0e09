import test, { type ExecutionContext } from 'ava'
import { ADMIN, NODE } from '../../../core/leader/core.test.kit.ts'
import { inputOf } from '../../../core/leader/input-of.ts'
import { Pipeline } from '../../../core/leader/pipeline.test.kit.ts'
import { driftWarnings } from './drift-warnings.ts'

/** The node `dev` runs the second revision of its group, and reports these files. */
async function drifting(t: ExecutionContext, drifted: readonly string[]): Promise<Pipeline> {
  const pipeline = await Pipeline.start(t)
  const { core } = pipeline
  await pipeline.set('/dev', { pool: 2 })
  const report = {
    group: 'dev',
    active: 2,
    digest: core.group('dev').candidate?.digest ?? null,
    activation: 2,
    progress: { revision: 2, phase: 'applied' },
    fallback: null,
    processes: 1,
    programs: [{ process: 'nginx', instance: 'i', revision: 2, state: 'running', sinceMs: 0, drifted }],
  } as const
  await core.leader.submit(() => ({
    input: inputOf(NODE, 'report', { node: 'dev', seq: 100, groups: [report] }),
  }))
  await core.quiet()
  return pipeline
}

function drift({ warnings = [] }: { readonly warnings?: readonly string[] }): string {
  return warnings.filter(warning => warning.includes('drifted')).join('\n')
}

test('a change, an undo and their previews name the drifted files of the groups that they reach', async t => {
  const { writes } = await drifting(t, ['/etc/shop', '/etc/a'])
  const change = (path: string, pool: number) => ({ path, set: { pool }, remove: [] })
  const expected =
    /^this change overwrites drifted files in group dev: \/etc\/shop \(dev\), \/etc\/a \(dev\)\. A/
  t.is(drift(await writes.previewEntries(change('/dev', 2), ADMIN)), '')
  t.is(drift(await writes.previewEntries(change('/other', 3), ADMIN)), '')
  t.regex(drift(await writes.previewEntries(change('/dev', 3), ADMIN)), expected)
  t.regex(drift(await writes.undoTarget('dev', ADMIN.principal)), expected)
  t.regex(drift(await writes.changeEntries(change('/dev', 3), ADMIN)), expected)
})

test('a full report may omit files', async t => {
  const { core } = await drifting(
    t,
    Array.from({ length: 8 }, (_, at) => `/etc/${at}`),
  )
  t.regex(String(driftWarnings(core.leader.view, ADMIN.principal, [{ group: 'dev' }])), /may name more/)
})

test('a reader without access to the group sees no path', async t => {
  const { core } = await drifting(t, ['/etc/shop'])
  await core.apply(
    'apiVersion: konorkestra/v1\nkind: Namespace\nmetadata: { path: /dev }\nspec: { roles: { viewer: [devs] } }',
  )
  t.notRegex(String(driftWarnings(core.leader.view, 'stranger', [{ group: 'dev' }])), /shop/)
})
