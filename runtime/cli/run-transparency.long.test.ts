// Runs each case alone and under `konor run`, and compares what a user sees.
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import test, { type ExecutionContext } from 'ava'
import { MARK, startTimeOf } from '../../agent/run/process-tree.ts'
import { exitCodeOf } from '../../agent/run/running-command.ts'
import { serveGroups } from '../../agent/socket/serve-groups.test.kit.ts'
import { ChildProgram, killGroup } from '../../simulations/kit/child-program.test.kit.ts'
import { freePort } from '../../simulations/kit/free-port.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { KONOR_MAIN } from '../../simulations/kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { testOnLinux, testWith } from '../../simulations/kit/test-with.test.kit.ts'

const VARIABLES = {
  'discovery.type': 'single',
  'a-b': 'c\nd',
  IFS: 'x',
  EMPTY: '',
  SHLVL: undefined,
  PWD: undefined,
}
const NEW_PIDS = ['unshare', '--user', '--map-root-user', '--pid', '--fork', '--mount-proc']
const quoted = (line: readonly string[]) => line.map(word => `'${word.replaceAll("'", "'\\''")}'`).join(' ')

/** Where a command line runs. */
const PLACES = {
  'a service': (line: readonly string[]) => line,
  'a terminal': (line: readonly string[]) => [
    'script',
    '--quiet',
    '--return',
    '--command',
    `exec ${quoted(line)}`,
    '/dev/null',
  ],
  'PID 1': (line: readonly string[]) => [...NEW_PIDS, ...line],
}
type Place = keyof typeof PLACES
const EVERYWHERE = Object.keys(PLACES) as Place[]

interface Started {
  readonly child: ChildProgram
  /** Signals the process that a supervisor knows. */
  readonly signal: (name: NodeJS.Signals) => void
}

interface Case {
  /** JavaScript. */
  readonly program: string
  readonly places: readonly Place[]
  readonly act?: (started: Started) => Promise<void> | void
  readonly redirect?: string
  /** It fails at its first start. `konor run` would restart it if it outlasted `--settle`, as on a busy machine. */
  readonly fails?: true
  readonly expected: RegExp
}

const SIGNALS = ['SIGHUP', 'SIGUSR1', 'SIGUSR2', 'SIGQUIT', 'SIGWINCH'] as const
/** Each handler that ends the program leaves time for a second signal to show. */
const onSignals = (logged: readonly string[], ending: string) => `
  for (const name of ${JSON.stringify(logged)}) process.on(name, () => console.log(name))
  process.on('${ending}', () => (console.log('${ending}'), setTimeout(() => process.exit(0), 600)))
  setInterval(() => {}, 1000); console.log('ready')`

const CASES: Record<string, Case> = {
  'its exit code and both streams': {
    program: "console.log('out'); setTimeout(() => (console.error('err'), process.exit(7)), 100)",
    places: EVERYWHERE,
    fails: true,
    expected: /^7 out\s+err/,
  },
  'its death by a signal': {
    program: "process.kill(process.pid, 'SIGKILL')",
    places: ['a service'],
    fails: true,
    expected: /^137 $/,
  },
  'its variables': {
    program: `console.log(JSON.stringify(Object.entries(process.env).filter(([name]) => name !== '${MARK}').sort()))`,
    places: ['a service', 'PID 1'],
    expected: /"discovery\.type","single"/,
  },
  'its input': {
    program: "console.log('ready'); console.log(fs.readFileSync(0, 'utf8'))",
    places: ['a service', 'PID 1'],
    act: ({ child }) => (child.write('one\ntwo'), child.endInput()),
    expected: /^0 ready\none\ntwo/,
  },
  'each signal, once': {
    program: onSignals(SIGNALS, 'SIGTERM'),
    places: EVERYWHERE,
    async act({ child, signal }) {
      for (const name of [...SIGNALS, 'SIGTERM'] as const)
        await (signal(name), child.waitForOutput(new RegExp(name)))
    },
    expected: /^0 ready\s+SIGHUP\s+SIGUSR1\s+SIGUSR2\s+SIGQUIT\s+SIGWINCH\s+SIGTERM\s+$/,
  },
  'the signals that add and remove workers': {
    program: onSignals(['SIGTTIN', 'SIGTTOU'], 'SIGALRM'),
    places: ['a service', 'PID 1'],
    async act({ child, signal }) {
      for (const name of ['SIGTTIN', 'SIGTTOU', 'SIGALRM'] as const)
        await (signal(name), child.waitForOutput(new RegExp(name)))
    },
    expected: /^0 ready\s+SIGTTIN\s+SIGTTOU\s+SIGALRM\s+$/,
  },
  "the descriptor of bash's process substitution": {
    program: "console.log(fs.readFileSync(63, 'utf8'))",
    places: ['a service'],
    redirect: '63< <(echo substituted)',
    expected: /^0 substituted/,
  },
  'a stop by SIGINT': {
    program: onSignals([], 'SIGINT'),
    places: EVERYWHERE,
    act: ({ signal }) => signal('SIGINT'),
    expected: /^0 ready\s+SIGINT\s+$/,
  },
  'a stop by SIGWINCH': {
    program: onSignals([], 'SIGWINCH'),
    places: EVERYWHERE,
    act: ({ signal }) => signal('SIGWINCH'),
    expected: /^0 ready\s+SIGWINCH\s+$/,
  },
  'a signal to the process group of the service': {
    program: onSignals([], 'SIGTERM'),
    places: ['a service'],
    act: ({ child }) => void process.kill(-child.pid, 'SIGTERM'),
    expected: /^0 ready\s+SIGTERM\s+$/,
  },
  'its own signal to its process group': {
    program: `${onSignals([], 'SIGTERM')}; process.kill(0, 'SIGTERM')`,
    places: ['a service', 'a terminal'],
    expected: /^0 ready\s+SIGTERM\s+$/,
  },
  'its terminal, and Ctrl-C': {
    program: `fs.writeFileSync('/dev/tty', [0, 1, 2].map(tty.isatty) + '\\n'); ${onSignals([], 'SIGINT')}`,
    places: ['a terminal'],
    act: ({ child }) => child.write('\x03'),
    expected: /^0 true,true,true\s+ready\s+\^CSIGINT\s+$/,
  },
  'a full disk for its output': {
    program: `let count = 0; setInterval(() => {
      try { fs.writeSync(1, 'line\\n') } catch (error) { if (error.code !== 'ENOSPC') throw error }
      if (++count === 20) process.exit(0) }, 10)`,
    places: ['a service'],
    redirect: '>/dev/full',
    expected: /^0 $/,
  },
  'a reader of its output that exits': {
    program: `setInterval(() => { try { fs.writeSync(1, 'line\\n') } catch ({ code }) { console.error(code); process.exit(0) } }, 10)`,
    places: ['a service'],
    redirect: '| head -n 1',
    expected: /^0 line\nEPIPE\n$/,
  },
}

async function setup(t: ExecutionContext) {
  const [{ path, groups }, home] = [await serveGroups(t), tempDir(t)]
  groups.activate('g', {})
  const start = (place: Place, line: readonly string[]): Started => {
    const [program = '', ...args] = PLACES[place](line)
    const env = { ...VARIABLES, SHELL: '/bin/sh', XDG_STATE_HOME: home, NODE_EXTRA_CA_CERTS: undefined }
    const child = new ChildProgram(t, program, args, { env, cwd: home })
    const forked = () =>
      Number.parseInt(readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8'))
    return { child, signal: name => void process.kill(place === 'a service' ? child.pid : forked(), name) }
  }
  const konor = [process.execPath, KONOR_MAIN, 'run', '--group', 'g', '--socket', path]
  const applied = (count: number) =>
    pollUntil('it is applied', () => groups.acknowledgements('g').length >= count)
  return { groups, home, start, konor, applied }
}

const serial = (title: string, body: (t: ExecutionContext) => Promise<void>) =>
  process.platform === 'linux' ? test.serial(title, body) : testOnLinux(title, body)

for (const [name, { program, places, act, redirect, fails, expected }] of Object.entries(CASES))
  for (const place of places)
    serial(`as ${place}, a program has ${name} as it would alone`, async t => {
      const { start, konor } = await setup(t)
      const resultOf = async (wrapper: readonly string[]) => {
        const line = [...wrapper, process.execPath, '-e', program]
        const started = start(place, redirect ? ['bash', '-c', `"$@" ${redirect}`, 'bash', ...line] : line)
        if (act !== undefined) await started.child.waitForOutput(/ready/).then(() => act(started))
        const code = exitCodeOf(await started.child.exited)
        return `${code} ${started.child.stdout}${started.child.stderr}`.replaceAll(
          /^konor run: .*\r?\n/gm,
          '',
        )
      }
      const alone = await resultOf([])
      t.regex(alone, expected)
      const flags = fails ? ['--settle', '20s'] : []
      t.is((await resultOf([...konor, ...flags, '--'])).replace(/konor run: .*\n$/, ''), alone)
    })

for (const target of ['process', 'process group'])
  serial(`SIGKILL to the ${target} of konor run leaves no process of the program`, async t => {
    const { start, konor } = await setup(t)
    const { child } = start('a service', [
      ...konor,
      '--',
      'sh',
      '-c',
      'trap "" TERM; sleep 600 & echo $$ $!; wait',
    ])
    const pids = (await child.waitForOutput(/^(\d+) (\d+)$/m)).slice(1).map(Number)
    t.teardown(() => killGroup(pids[0] ?? 0))
    if (target === 'process') child.signal('SIGKILL')
    else killGroup(child.pid)
    await t.notThrowsAsync(pollUntil('they have exited', () => pids.every(pid => startTimeOf(pid) === '')))
  })

for (const place of EVERYWHERE)
  testWith('apache2')(
    `as ${place}, Apache survives a restart and a reload, and stops with SIGWINCH`,
    async (t, apache) => {
      for (const onChange of ['restart', 'signal:HUP']) {
        const [{ groups, home, start, konor, applied }, port] = [await setup(t), await freePort()]
        mkdirSync(join(home, 'run'))
        const configuration = (
          title: string,
        ) => `ServerName shop\nServerRoot ${home}\nPidFile run/pid\nErrorLog run/log
        LoadModule mpm_prefork_module /usr/lib/apache2/modules/mod_mpm_prefork.so
        LoadModule authz_core_module /usr/lib/apache2/modules/mod_authz_core.so
        Listen 127.0.0.1:${port}\nErrorDocument 404 "title ${title}"\n`
        groups.activate('g', { conf: configuration('one') })
        const flags = ['--on-change', onChange, '--file', 'conf=httpd.conf', '--']
        const { child, signal } = start(place, [
          ...konor,
          ...flags,
          apache,
          '-f',
          join(home, 'httpd.conf'),
          '-DFOREGROUND',
        ])
        const serves = (title: string) =>
          child.waitUntil(`it serves ${title}`, async () => {
            const response = await fetch(`http://127.0.0.1:${port}/missing`, {
              headers: { connection: 'close' },
            }).catch(() => undefined)
            return (await response?.text()) === `title ${title}`
          })
        await serves('one').then(() => applied(1))
        groups.activate('g', { conf: configuration('two') })
        await serves('two').then(() => applied(2))
        t.true(child.running)
        signal('SIGWINCH')
        t.is(exitCodeOf(await child.exited), 0, child.describe())
      }
    },
  )
