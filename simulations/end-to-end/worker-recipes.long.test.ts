// Runs the code of docs/guides/develop/workers.md with the real Celery, BullMQ and Redis.
import { existsSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { delimiter, join, resolve } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import type { GroupService } from '../../agent/groups/group-service.ts'
import { serveGroups } from '../../agent/socket/serve-groups.test.kit.ts'
import { ChildProgram } from '../kit/child-program.test.kit.ts'
import { freePort } from '../kit/free-port.test.kit.ts'
import { runTool } from '../kit/go-tool.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { KONOR_MAIN } from '../kit/spawn-konor.test.kit.ts'
import { tempDir } from '../kit/temp-dir.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { blockOfPage } from '../kit/tutorial-shell.test.kit.ts'

const PAGE = 'docs/guides/develop/workers.md'
const GROUP = 'shop-workers'
const testWithRedis = testWith('redis-server')

testWithRedis(
  "the guide's Celery recipe counts tasks, finishes a long one, and survives a rejected queue",
  async (t, redis) => {
    const cwd = tempDir(t)
    const pip = [
      'install',
      '--quiet',
      '--no-warn-conflicts',
      '--disable-pip-version-check',
      '--target',
      'lib',
    ]
    await runTool(t, cwd, 'python3', '-m', 'pip', ...pip, 'celery[redis]==5.7.*')
    writeFileSync(join(cwd, 'counting.py'), blockOfPage(PAGE, 'task_postrun'))
    writeFileSync(
      join(cwd, 'tasks.py'),
      `import threading
from pathlib import Path
from celery import Celery, signals
from kombu import Queue
app = Celery("tasks", broker="redis://127.0.0.1:${await startRedis(t, redis)}")
app.conf.worker_concurrency = 2
app.conf.task_queues = [Queue(name, routing_key=name) for name in ("mail", "letters")]
app.conf.task_create_missing_queues = False

@signals.worker_shutting_down.connect
def stopping(**_):
    Path("stopping").touch()

def outlast_the_default_grace():
    Path("started").touch()
    while not Path("stopping").exists():
        threading.Event().wait(0.05)
    threading.Event().wait(12)
    Path("finished").touch()

@app.task(bind=True)
def send(self, outcome):
    if outcome == "retry" and not self.request.retries:
        raise self.retry(countdown=0)
    if outcome == "done":
        Path("done").touch()
    if outcome == "long":
        outlast_the_default_grace()
    assert outcome != "fail"
`,
    )
    const agent = await serveAgent(t)
    const env = {
      KONOR_SOCKET: agent.path,
      XDG_STATE_HOME: cwd,
      PATH: [join(cwd, 'lib/bin'), process.env['PATH']].join(delimiter),
      PYTHONPATH: [resolve('agent/python/src'), join(cwd, 'lib'), cwd].join(delimiter),
      PYTHONDONTWRITEBYTECODE: '1',
    }
    const script = `konor() { exec "${process.execPath}" "${KONOR_MAIN}" "$@"; }\n${blockOfPage(PAGE, 'konor run')}`
    const worker = new ChildProgram(t, 'sh', ['-c', script], { cwd, env })
    t.teardown(() => worker.stop().then(() => {}))
    const send = async (queue: string, ...outcomes: string[]): Promise<void> => {
      const code = `import tasks\nfor one in ${JSON.stringify(outcomes)}: tasks.send.apply_async([one], queue="${queue}")`
      const sender = new ChildProgram(t, 'python3', ['-c', code], { cwd, env })
      t.is((await sender.exited).code, 0, sender.describe())
    }

    await agent.untilCounting(worker, 2)
    await send('mail', 'ok', 'ok', 'fail', 'retry')
    t.deepEqual(await agent.countsAt(worker, 5), { all: [5, 2], 'tasks.send': [5, 2] })

    await send('mail', 'long')
    await worker.waitUntil('the long task runs', () => existsSync(join(cwd, 'started')))
    agent.groups.activate(GROUP, { queue: 'letters' })
    await agent.untilCounting(worker, 4)
    t.true(existsSync(join(cwd, 'finished')), 'the restart waited for the long task')
    // A pool process may exit before a poll has collected its last task.
    agent.resetCounts()
    await send('mail', 'fail')
    await send('letters', 'ok')
    t.deepEqual(await agent.countsAt(worker, 1), { all: [1, 0], 'tasks.send': [1, 0] })

    agent.groups.activate(GROUP, { queue: 'unknown' })
    await worker.waitUntil(
      'Celery refuses the queue',
      () => /ImproperlyConfigured/.test(worker.stdout + worker.stderr),
      { timeoutMs: 120_000 },
    )
    await send('letters', 'done')
    agent.groups.activate(GROUP, { queue: 'letters' })
    await agent.untilCounting(worker, 6)
    await worker.waitUntil('the old queue is served again', () => existsSync(join(cwd, 'done')))

    worker.signal('SIGTERM')
    await worker.exited
    // Without a goodbye, a restart would count as a crash. `konor run` omits its own after the real crash above.
    await pollUntil('every pool process said goodbye', () => agent.withoutGoodbye().length === 0)
  },
)

async function startBullWorker(t: ExecutionContext, redis: string) {
  const cwd = tempDir(t)
  writeFileSync(join(cwd, 'package.json'), '{}')
  await runTool(
    t,
    cwd,
    'npm',
    'install',
    '--ignore-scripts',
    '--no-audit',
    '--no-fund',
    'bullmq@6.9',
    'ioredis@6.2',
  )
  symlinkSync(resolve('.'), join(cwd, 'node_modules/konorkestra'))
  writeFileSync(join(cwd, 'worker.mjs'), blockOfPage(PAGE, 'bullmq'))
  writeFileSync(
    join(cwd, 'mail.mjs'),
    `import { once } from 'node:events'
export const connection = { host: '127.0.0.1', port: ${await startRedis(t, redis)} }
export async function send(job) {
  if (job.data === 'long') {
    console.log('started')
    await once(process.stdin, 'data')
    console.log('finished')
  }
  if (job.data === 'fail' || (job.data === 'retry' && job.attemptsMade === 0)) throw new Error('no mail')
}`,
  )
  writeFileSync(
    join(cwd, 'sender.mjs'),
    `import { Queue } from 'bullmq'
import { connection } from './mail.mjs'
const queue = new Queue(process.argv[2], { connection })
for (const one of process.argv.slice(3)) await queue.add('receipt', one, { attempts: one === 'retry' ? 2 : 1 })
await queue.close()`,
  )
  const agent = await serveAgent(t)
  const worker = new ChildProgram(t, process.execPath, ['worker.mjs'], {
    cwd,
    env: { KONOR_SOCKET: agent.path },
  })
  const send = (...args: string[]) => runTool(t, cwd, process.execPath, 'sender.mjs', ...args)

  await agent.untilCounting(worker, 1)
  return { agent, worker, send }
}

testWithRedis("the guide's BullMQ recipe counts jobs, and follows a new queue", async (t, redis) => {
  const { agent, worker, send } = await startBullWorker(t, redis)
  await send('mail', 'ok', 'ok', 'fail', 'retry')
  t.deepEqual(await agent.countsAt(worker, 5), { all: [5, 2], receipt: [5, 2] })

  agent.groups.activate(GROUP, { queue: 'letters' })
  await send('letters', 'ok')
  t.deepEqual(await agent.countsAt(worker, 6), { all: [6, 2], receipt: [6, 2] })
  await send('mail', 'fail')
  await send('letters', 'ok')
  t.deepEqual(await agent.countsAt(worker, 7), { all: [7, 2], receipt: [7, 2] })

  t.is((await worker.stop()).code, 0)
  await pollUntil('the worker said goodbye', () => agent.groups.count('bye') === 1)
})

testWithRedis("the guide's BullMQ recipe keeps its queue after a rejected name", async (t, redis) => {
  const { agent, worker, send } = await startBullWorker(t, redis)
  t.like(await agent.applied(worker, 'mail:high'), { outcome: 'rejected' })
  t.like(await agent.applied(worker, 'mail'), { outcome: 'ok' })
  await send('mail', 'ok')
  t.deepEqual(await agent.countsAt(worker, 1), { all: [1, 0], receipt: [1, 0] })
})

testWithRedis(
  "the guide's BullMQ recipe finishes a long job across a change and a stop",
  async (t, redis) => {
    const { agent, worker, send } = await startBullWorker(t, redis)
    await send('mail', 'long')
    await worker.waitForOutput(/started/)
    agent.groups.activate(GROUP, { queue: 'letters' })
    await send('letters', 'ok')
    t.deepEqual(await agent.countsAt(worker, 1), { all: [1, 0], receipt: [1, 0] })

    worker.signal('SIGTERM')
    // This round trip gives a worker that does not wait for its job the time to exit.
    await send('other', 'ok')
    t.true(worker.running, worker.describe())
    worker.write('finish\n')
    t.is((await worker.exited).code, 0)
    t.regex(worker.stdout, /finished/)
  },
)

test("the Java tests run the guide's Spring recipe", t => {
  const source = readFileSync(
    'agent/java/spring-boot/src/test/java/io/konorkestra/spring/MailJobTest.java',
    'utf8',
  )
  t.true(source.includes(blockOfPage(PAGE, '@Scheduled')))
})

async function startRedis(t: ExecutionContext, redis: string): Promise<number> {
  const port = await freePort()
  const server = new ChildProgram(t, redis, ['--bind', '127.0.0.1', '--port', `${port}`, '--save', ''], {
    cwd: tempDir(t),
  })
  await server.waitForOutput(/Ready to accept connections/)
  return port
}

/** Serves the group on a real socket, and adds up the counts of its processes. */
async function serveAgent(t: ExecutionContext) {
  const { path, groups } = await serveGroups(t)
  groups.join(GROUP).activate(GROUP, { queue: 'mail' })
  const service: GroupService = groups
  const register = service.register.bind(service)
  const polls: (() => void)[] = []
  service.register = (registration, held, notify) => {
    if (registration.requests) polls.push(() => notify({ event: 'count', group: GROUP, routes: true }))
    return register(registration, held, notify)
  }
  const counting = new Set<string>()
  /** All jobs and the failed ones, by name. */
  const sums: Record<string, readonly [number, number]> = {}
  service.counted = ({ instance }, { counts }) => {
    counting.add(instance)
    for (const { routes = [], ...all } of counts)
      for (const { route = '', total, failed } of [{ ...all, route: 'all' }, ...routes]) {
        const [totalBefore, failedBefore] = sums[route] ?? [0, 0]
        sums[route] = [totalBefore + total, failedBefore + failed]
      }
  }
  const countUntil = (worker: ChildProgram, description: string, holds: () => boolean) =>
    worker.waitUntil(
      description,
      () => {
        for (const poll of polls) poll()
        return holds()
      },
      { timeoutMs: 120_000 },
    )
  return {
    path,
    groups,
    /** A process counts only after the first poll. `processes` includes those that have ended. */
    untilCounting: (worker: ChildProgram, processes: number) =>
      countUntil(worker, `${processes} processes have counted`, () => counting.size >= processes),
    /** Returns the processes that have counted, and have sent no `bye`. */
    withoutGoodbye: () =>
      [...counting].filter(
        one => !groups.events.some(({ what, instance }) => what === 'bye' && instance === one),
      ),
    resetCounts(): void {
      for (const name of Object.keys(sums)) delete sums[name]
    },
    /** Activates a queue name, and returns the worker's acknowledgement. */
    applied(worker: ChildProgram, queue: string) {
      const activation = groups.activate(GROUP, { queue })
      return worker.waitUntil(`the worker has acknowledged ${queue}`, () =>
        groups.acknowledgements(GROUP).find(one => one.activation === activation),
      )
    },
    async countsAt(worker: ChildProgram, jobs: number) {
      const reached = () => Object.values(sums).filter(([total]) => total >= jobs).length === 2
      await countUntil(worker, `both counts have ${jobs} jobs`, reached)
      return sums
    },
  }
}
