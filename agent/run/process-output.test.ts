import test, { type ExecutionContext } from 'ava'
import { ChildProgram } from '../../simulations/kit/child-program.test.kit.ts'
import { LogParser } from './access-log/log-parser.ts'
import { LastLines } from './process-output.ts'

const MODULE = new URL('running-command.js', import.meta.url).href
const CLOCK = new URL('../../runtime/lib/ports/node/node-clock.js', import.meta.url).href

/** Runs a shell script as `konor run` runs its command. `said` is the description of its exit. */
async function ran(t: ExecutionContext, script: string) {
  const code = `import { RunningCommand } from '${MODULE}'; import { nodeClock } from '${CLOCK}'
    const command = await RunningCommand.start(['sh', '-c', process.env.SCRIPT], process.env, nodeClock)
    const said = await command.describeExit()
    process.stdout.write('\\nSAID ' + JSON.stringify(said))`
  const args = ['--input-type=module', '-e', code]
  const child = new ChildProgram(t, process.execPath, args, { env: { SCRIPT: script } })
  await child.exited
  const [passed = '', description = '""'] = child.stdout.split('\nSAID ')
  return { passed, said: JSON.parse(description) as string, stderr: child.stderr }
}

test('process output is forwarded complete and in order, and its last lines are captured', async t => {
  const lines = Array.from({ length: 5_000 }, (_, at) => `line ${at}`)
  const script =
    'i=0; while [ $i -lt 5000 ]; do echo "line $i"; i=$((i+1)); done; echo "no database" >&2; exit 3'
  const { passed, said: description, stderr } = await ran(t, script)
  t.is(passed, `${lines.join('\n')}\n`)
  t.is(stderr, 'no database\n')
  t.is(description, 'exited 3: no database')
})

test('a process can reopen its standard streams by name, as nginx does', async t => {
  const { passed, said: description } = await ran(
    t,
    'echo hello > /dev/stdout; echo oh > /dev/stderr; exit 1',
  )
  t.is(passed, 'hello\n')
  t.is(description, 'exited 1: oh')
})

test('standard output is quoted if standard error is empty', async t => {
  t.is((await ran(t, 'echo "port: expected a number"; exit 2')).said, 'exited 2: port: expected a number')
  t.is((await ran(t, 'kill -9 $$')).said, 'was killed by SIGKILL')
})

test('the last lines exclude stack frames, colors and blank lines', t => {
  const lines = new LastLines()
  const trace = Array.from({ length: 40 }, (_, at) => `    at step (file:///app/main.js:${at}:7)`)
  lines.add(
    Buffer.from(
      `\u001b[31mError: pool.size must be at most 50\u001b[0m\r\n${trace.join('\n')}\n\nNode.js v20.20.0\n`,
    ),
  )
  t.is(lines.text(), 'Error: pool.size must be at most 50')
  lines.add(Buffer.from('x'.repeat(100_000)))
  t.regex(lines.text(), /^…x{700,800}$/)
})

test("the last lines exclude Logback's stack frames, which end with their archive", t => {
  const lines = new LastLines()
  const frame = '\tat java.base/java.lang.Integer.parseInt(Integer.java:668) ~[na:na]\n'
  lines.add(Buffer.from(`Caused by: java.lang.NumberFormatException: "ten"\n${frame.repeat(60)}`))
  t.is(lines.text(), 'Caused by: java.lang.NumberFormatException: "ten"')
})

test('the quoted output keeps an error that many other lines follow', t => {
  const lines = new LastLines()
  lines.add(Buffer.from(`[ALERT] maxconn needs an integer\n${'[WARNING] missing timeouts\n'.repeat(20)}`))
  t.regex(lines.text(), /^\[ALERT\] maxconn needs an integer\n…\n\[WARNING\]/)
})

test('the reason for an exit omits the lines of an access log', t => {
  const parser = new LogParser()
  const lines = new LastLines(line => parser.isRequestLine(line))
  const request = `GET /reset?token=${'s'.repeat(70)} 200\n`
  lines.add(Buffer.from(`${request.repeat(400)}out of memory\n${request}`))
  t.is(lines.text(), 'out of memory')
})
