import test, { type ExecutionContext } from 'ava'
import { nodeClock } from '../../../lib/ports/node/node-clock.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { doubling, ENDLESS } from './expressions.test.kit.ts'
import { Sandbox, type SandboxLimits } from './sandbox.ts'
import { SandboxProcess } from './sandbox-process.ts'

function open(t: ExecutionContext, limits?: SandboxLimits): Sandbox {
  const sandbox = new Sandbox(nodeClock, limits)
  t.teardown(() => sandbox.close())
  return sandbox
}

function ruleTask(expression: string) {
  const examples = [{ name: 'one', expect: 'allow' }] as const
  return { kind: 'rule', input: { expression, message: 'no', examples } } as const
}

test.serial('an expression that exhausts memory is rejected, and the next task runs', async t => {
  const evaluate = open(t).forRequest('key/ana')
  const huge = [doubling("'x'", 27, "size(LAST.split('')) > 0"), doubling("b'x'", 31, 'size(LAST) > 0')]
  for (const expression of huge) {
    const [problem] = await evaluate(ruleTask(expression))
    t.regex(problem?.message ?? '', /evaluation exceeded (512 MB|\d+ ms)/)
    t.deepEqual(await evaluate(ruleTask('true')), [])
  }
})

test.serial(
  'a request that exceeds its time budget runs no more tasks, and other requests continue',
  async t => {
    const sandbox = open(t, { taskMs: 60_000, requestMs: 100 })
    const evaluate = sandbox.forRequest('key/ana')
    await evaluate(ruleTask(ENDLESS))
    await evaluate(ruleTask(ENDLESS))
    t.regex((await evaluate(ruleTask('true')))[0]?.message ?? '', /of this request exceeded 100 ms/)
    t.deepEqual(await sandbox.forRequest('system')(ruleTask('true')), [])
  },
)

test.serial('the waiting tasks of one owner do not delay another owner', async t => {
  const sandbox = open(t)
  const finished: string[] = []
  const run = async (owner: string, expression: string) => {
    await sandbox.forRequest(owner)(ruleTask(expression))
    finished.push(owner)
  }
  await Promise.all([run('ana', 'true'), run('ben', 'true')])
  const flood = ['ana', 'ben'].flatMap(owner => Array.from({ length: 4 }, () => run(owner, ENDLESS)))
  await Promise.all([...flood, run('cem', 'true')])
  t.not(finished.at(-1), 'cem')
})

test.serial('a task that uses its CPU time is stopped', async t => {
  const evaluate = open(t, { taskMs: 100, requestMs: 60_000 }).forRequest('key/ana')
  t.regex((await evaluate(ruleTask(ENDLESS)))[0]?.message ?? '', /evaluation exceeded 100 ms/)
})

test.serial('a process that stays silent fails its task with a retryable error', async t => {
  const timers: (() => void)[] = []
  const clock: Clock = {
    ...nodeClock,
    startTimer(_, fire) {
      timers.push(fire)
      return () => {}
    },
  }
  const child = new SandboxProcess(clock)
  t.teardown(() => child.end())
  await child.ready()
  const running = child.run(ruleTask('true'), 10_000)
  timers.at(-1)?.()
  await t.throwsAsync(running, { code: 'KONOR_ENGINE_QUEUE_FULL', message: /too busy/ })
})

test.serial('closing the sandbox fails a running task with a retryable error', async t => {
  const sandbox = open(t)
  const running = sandbox.forRequest('key/ana')(ruleTask(ENDLESS))
  sandbox.close()
  await t.throwsAsync(running, { code: 'KONOR_ENGINE_QUEUE_FULL' })
})
