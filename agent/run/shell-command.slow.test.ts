import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { ChildProgram } from '../../simulations/kit/child-program.test.kit.ts'
import { KONOR_MAIN } from '../../simulations/kit/spawn-konor.test.kit.ts'
import { testWithout } from '../../simulations/kit/test-with.test.kit.ts'
import { linesOf, outcomes, type Run, setupRun, until } from './command-run.test.kit.ts'

const testWithMounts =
  spawnSync('unshare', ['--mount', 'true']).status === 0
    ? test
    : testWithout('Hiding the shell needs a mount namespace.')

/** Empties /bin for the command. An open descriptor keeps Node.js reachable, in case it is installed there. */
const WITHOUT_BIN = 'exec 9<"$0"; mount -t tmpfs tmpfs /bin && exec /proc/self/fd/9 "$@"'

/** Logs its role. As a check, it rejects the file's limit of 0. As a resolver, it prints a value. */
const HOOK = `const { appendFileSync, readFileSync } = require('node:fs')
const [role, argument] = process.argv.slice(2)
appendFileSync(__dirname + '/out', role + '\\n')
if (role === 'resolve') console.log('value of ' + argument)
if (role === 'check' && JSON.parse(readFileSync(argument)).limit === 0) process.exit(3)`

function startWithoutShell(t: ExecutionContext, { path, folder }: Run, flags: string[]): ChildProgram {
  const konor = [process.execPath, KONOR_MAIN, 'run', '--group', 'g', '--socket', path, ...flags]
  return new ChildProgram(t, 'unshare', ['--mount', 'sh', '-c', WITHOUT_BIN, ...konor], { cwd: folder })
}

testWithMounts('without a shell, the probe, the hooks and a resolver run', async t => {
  const run = await setupRun(t)
  writeFileSync(join(run.folder, 'a hook.cjs'), HOOK)
  const hook = (args: string): string => `/proc/self/exe 'a hook.cjs' ${args}`
  run.groups.activate('g', { limit: 1, password: { $secret: 'store:a' } })
  startWithoutShell(t, run, [
    '--file=app.json',
    '--settle=20ms',
    `--check=${hook('check "$KONOR_NEW_FILE"')}`,
    `--resolve=store=${hook('resolve "$KONOR_SECRET_REF"')}`,
    ...['reload', 'verify', 'health'].map(role => `--${role}=${hook(role)}`),
  ])
  await until(() => outcomes(run).length === 1 && run.lines().includes('health'))
  t.deepEqual(outcomes(run), ['1 ok'])
  t.deepEqual([...new Set(run.lines())].sort(), ['check', 'health', 'reload', 'resolve', 'verify'])
  run.groups.activate('g', { limit: 0 })
  await until(() => outcomes(run).length === 2)
  t.regex(outcomes(run)[1] ?? '', /rejected the check exited 3/)
  t.regex(linesOf(join(run.folder, 'app.json')).join(''), /value of store:a/)
})

testWithMounts('without a shell, shell syntax fails at startup', async t => {
  const run = await setupRun(t)
  for (const flag of ['--check=', '--reload=', '--verify=', '--health=', '--resolve=store=']) {
    const konor = startWithoutShell(t, run, ['--file=app.json', '--reload=a', `${flag}a | b`])
    await konor.exited
    t.regex(konor.stderr, new RegExp(`${flag.split('=')[0]} .*shell syntax at character 3`))
  }
})

testWithMounts('without a shell, a missing program fails its hook', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { limit: 1 })
  startWithoutShell(t, run, ['--file=app.json', '--check=/absent'])
  await until(() => outcomes(run).length === 1)
  t.regex(outcomes(run)[0] ?? '', /rejected the check failed: cannot start \/absent/)
})

testWithMounts('a new file in a read-only folder fails with one error, and needs no restore', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { limit: 1 })
  const script = 'mkdir etc && mount -t tmpfs -o ro tmpfs etc && exec "$0" "$@"'
  const flags = ['--group', 'g', '--socket', run.path, '--once', '--file=etc/app.json']
  const args = ['--mount', 'sh', '-c', script, process.execPath, KONOR_MAIN, 'run', ...flags]
  const konor = new ChildProgram(t, 'unshare', args, { cwd: run.folder })
  await konor.exited
  t.regex(konor.stderr, /KONOR_RUN_FILE_FAILED: .*EROFS/)
  t.notRegex(konor.stderr, /could not restore/)
})
