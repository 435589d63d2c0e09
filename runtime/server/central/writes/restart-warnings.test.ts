import test from 'ava'
import { ADMIN, NODE } from '../../../core/leader/core.test.kit.ts'
import { inputOf } from '../../../core/leader/input-of.ts'
import { Pipeline } from '../../../core/leader/pipeline.test.kit.ts'

const WARNING =
  /^this undo restarts all replicas without waves: app in dev \(2 replicas\)\..*konor config set/
const CONFIG_UNDO = { path: '/dev', set: {}, remove: [], isRollback: true } as const

/** Changes a value of two nodes. Each runs `app`, which restarts, and `sdk`, which does not. */
async function changed(pipeline: Pipeline, revisions: readonly [number, number]): Promise<string> {
  const { core } = pipeline
  await core.join('dev', 'second')
  await core.applied('dev', 1, 'second')
  const job = await pipeline.set('/dev', { pool: 2 })
  for (const [index, revision] of revisions.entries()) {
    const running = { instance: 'i', revision, state: 'running', sinceMs: 0 } as const
    const report = {
      group: 'dev',
      active: revision,
      digest: core.group('dev').revisions.find(one => one.revision === revision)?.digest ?? null,
      activation: revision,
      progress: { revision, phase: 'applied' },
      fallback: null,
      processes: 2,
      programs: [
        { ...running, process: 'app', restartsOnChange: true },
        { ...running, process: 'sdk' },
      ],
    } as const
    const node = index === 0 ? 'dev' : 'second'
    await core.leader.submit(() => ({ input: inputOf(NODE, 'report', { node, seq: 100, groups: [report] }) }))
  }
  await core.quiet()
  return job
}

type Call = (pipeline: Pipeline, job: string) => Promise<{ readonly warnings?: readonly string[] }>

/** Each command's preview and write. */
const UNDOS: Record<string, readonly [Call, Call]> = {
  job: [({ writes }, job) => writes.previewUndo(job, ADMIN), ({ writes }, job) => writes.undoJob(job, ADMIN)],
  config: [
    ({ writes }) => writes.previewEntries(CONFIG_UNDO, ADMIN),
    ({ writes }) => writes.changeEntries(CONFIG_UNDO, ADMIN),
  ],
  rollout: [
    ({ writes }) => writes.undoTarget('dev', ADMIN.principal),
    ({ writes }) => writes.rollback('dev', undefined, ADMIN),
  ],
}

for (const [name, calls] of Object.entries(UNDOS)) {
  test(`a ${name} undo and its preview name the process whose replicas all restart`, async t => {
    const pipeline = await Pipeline.start(t)
    const job = await changed(pipeline, [2, 2])
    for (const call of calls) t.regex(String((await call(pipeline, job)).warnings), WARNING)
  })

  test(`a ${name} undo does not warn if a replica never received the change`, async t => {
    const pipeline = await Pipeline.start(t)
    const job = await changed(pipeline, [2, 1])
    for (const call of calls) t.notRegex(String((await call(pipeline, job)).warnings), /restarts/)
  })
}
