import { once } from 'node:events'
import { connect } from 'node:net'
import test from 'ava'
import { ChildProgram } from './child-program.test.kit.ts'
import { pollUntil } from './poll-until.test.kit.ts'
import type { TeardownContext } from './teardown-context.test.kit.ts'

const node = process.execPath

/** Returns a teardown context that the test runs manually. */
function manualTeardown(): TeardownContext & { run(): Promise<void> } {
  const teardowns: (() => void | Promise<void>)[] = []
  return {
    teardown: fn => void teardowns.push(fn),
    async run() {
      for (const fn of teardowns.toReversed()) await fn()
    },
  }
}

/** Returns whether the port accepts connections. Unlike a PID check, this is false for a zombie process. */
async function isListening(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1')
  try {
    await once(socket, 'connect')
    return true
  } catch {
    return false
  } finally {
    socket.destroy()
  }
}

test('collects both streams and reports the exit status', async t => {
  const child = new ChildProgram(t, node, ['-e', 'console.log("out"); console.error("err"); process.exit(3)'])
  t.deepEqual(await child.exited, { code: 3, signal: null })
  t.is(child.stdout, 'out\n')
  t.is(child.stderr, 'err\n')
  t.false(child.running)
})

test('passes the environment and input, and waits for output', async t => {
  const echo = 'process.stdin.on("data", text => console.log(process.env.GREETING + " " + text))'
  const child = new ChildProgram(t, node, ['-e', echo], { env: { GREETING: 'hello' } })
  child.write('world')
  const [, name] = await child.waitForOutput(/hello (\w+)/)
  t.is(name, 'world')
  child.endInput()
  t.deepEqual(await child.exited, { code: 0, signal: null })
})

test("a wait that times out shows the program's output", async t => {
  const child = new ChildProgram(t, node, ['-e', 'console.log("not that"); process.stdin.resume()'])
  await child.waitForOutput(/not that/)
  const error = await t.throwsAsync(child.waitForOutput(/ready/, { timeoutMs: 1 }))
  t.regex(error.message, /its output matches \/ready\//)
  t.regex(error.message, /--- stdout\nnot that/)
})

test('a wait fails immediately if the program has exited', async t => {
  const child = new ChildProgram(t, node, ['-e', 'console.error("no such flag")'])
  const error = await t.throwsAsync(child.waitForOutput(/ready/, { timeoutMs: 600_000 }))
  t.regex(error.message, /no such flag/)
})

test('reports a program that cannot be started', async t => {
  const child = new ChildProgram(t, '/no/such/program', [])
  await t.throwsAsync(child.exited, { code: 'ENOENT' })
})

test('stop lets a program exit gracefully, and kill does not', async t => {
  const program =
    'process.on("SIGTERM", () => process.exit(7)); console.log("up"); setInterval(() => {}, 1e6)'
  const stopped = new ChildProgram(t, node, ['-e', program])
  const killed = new ChildProgram(t, node, ['-e', program])
  await stopped.waitForOutput(/up/)
  await killed.waitForOutput(/up/)
  t.deepEqual(await stopped.stop(), { code: 7, signal: null })
  t.deepEqual(await killed.kill(), { code: null, signal: 'SIGKILL' })
})

test('teardown kills a program and its children', async t => {
  const scope = manualTeardown()
  const grandchild = `
    const server = require('node:net').createServer().listen(0, '127.0.0.1', () => {
      console.log('port', server.address().port)
    })`
  const program = `
    const { spawn } = require('node:child_process')
    spawn(process.execPath, ['-e', process.env.GRANDCHILD], { stdio: 'inherit' })
    setInterval(() => {}, 1e6)`
  const child = new ChildProgram(scope, node, ['-e', program], { env: { GRANDCHILD: grandchild } })
  const [, port] = await child.waitForOutput(/port (\d+)/)
  t.true(await isListening(Number(port)))
  await scope.run()
  t.false(child.running)
  await pollUntil('the grandchild is gone', async () => !(await isListening(Number(port))))
})

test('a program that logs to a file still shows its log', async t => {
  const program = `console.error('is a file:', require('node:fs').fstatSync(2).isFile())`
  const child = new ChildProgram(t, node, ['-e', program], { logsToFile: true })
  await child.exited
  t.is(child.stderr, 'is a file: true\n')
  t.regex(child.describe(), /--- stderr\nis a file: true/)
})

test('the teardown closes the streams that a process outside the group still holds', async t => {
  // The process ends at its first write to a closed pipe, or after a minute.
  const holder = `const server = require('node:net').createServer().listen(0, '127.0.0.1', () =>
    setInterval(() => process.stdout.write('port ' + server.address().port + '\\n'), 20))
    setTimeout(process.exit, 60_000)`
  const starter = `require('node:child_process')
    .spawn(process.execPath, ['-e', process.argv[1]], { detached: true, stdio: 'inherit' })`
  const context = manualTeardown()
  const child = new ChildProgram(context, node, ['-e', starter, holder])
  const port = Number((await child.waitForOutput(/port (\d+)\n/))[1])
  t.true(await isListening(port))
  await context.run()
  await pollUntil('the process has lost its reader', async () => !(await isListening(port)))
})
