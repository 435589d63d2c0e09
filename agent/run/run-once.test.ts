import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { setupRun, type Run, until } from './command-run.test.kit.ts'
import type { RunCommandOptions } from './run-command-options.ts'
import { runOnce } from './run-once.ts'
import { testOnLinux } from '../../simulations/kit/test-with.test.kit.ts'

function once(run: Run, script: string, options: Partial<RunCommandOptions> = {}): Promise<number> {
  return runOnce({
    group: 'g',
    command: ['sh', '-c', script],
    socket: run.path,
    environment: { ...process.env, OUT: join(run.folder, 'out') },
    signals: run.signals,
    print: () => undefined,
    ...options,
  })
}

test('a one-off command retains its initial values, never registers, and returns its exit code', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { days: 1 })
  const file = join(run.folder, 'job.env')
  const script = `echo "$DAYS" >> "$OUT"; until [ -e "$OUT.end" ]; do sleep 0.01; done; cat ${file} >> "$OUT"; exit 4`
  const done = once(run, script, { file })
  await until(() => run.lines().length === 1)
  run.groups.activate('g', { days: 2 })
  writeFileSync(join(run.folder, 'out.end'), '')
  t.is(await done, 4)
  t.deepEqual(run.lines(), ['1', 'DAYS=1', 'days=1'])
  t.is(run.groups.count('registered'), 0)
})

test('only the first run after an undo skips the check', async t => {
  const run = await setupRun(t)
  const check = 'echo "$DAYS" >> "$OUT"'
  for (const days of [1, 2, 1]) {
    run.groups.activate('g', { days })
    await once(run, 'true', { check })
  }
  run.groups.activate('g', { days: 2 }, { kind: 'immediate' })
  await once(run, 'true', { check })
  t.deepEqual(run.lines(), ['1', '2', '1'])
  await once(run, 'true', { check })
  t.deepEqual(run.lines(), ['1', '2', '1', '2'])
})

testOnLinux('a one-off command waits for the agent, and receives stop requests', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { days: 1 })
  await run.server.close()
  const notes: string[] = []
  const script = `trap 'exit 9' TERM; echo up >> "$OUT"; while :; do sleep 0.01; done`
  const done = once(run, script, { print: line => notes.push(line) })
  await until(() => notes.length === 1)
  await run.restart()
  await until(() => run.lines().length === 1)
  run.signals.emit('SIGTERM')
  t.is(await done, 9)
})

test('a one-off command does not run without a revision, or after a failed check', async t => {
  const run = await setupRun(t)
  const script = 'echo ran >> "$OUT"'
  await t.throwsAsync(once(run, script, { startTimeoutMs: 0 }), { code: 'KONOR_RUN_NO_REVISION' })
  const stopped = once(run, script)
  run.signals.emit('SIGINT')
  t.is(await stopped, 128 + 2)
  run.groups.activate('g', { days: 1 })
  await t.throwsAsync(once(run, script, { check: 'false' }), { code: 'KONOR_RUN_CHECK_FAILED' })
  t.deepEqual(run.lines(), [])
})
