import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { testWithout } from '../../simulations/kit/test-with.test.kit.ts'
import type { AppReport } from '../network/links/protocol.ts'
import { type CommandResult, runCommand } from '../lib/ports/node/run-command.ts'

/** An image with only Debian's `busybox-static`, so that no pull is needed. */
export const IMAGE = 'konta-test:1'
const BUSYBOX = ['/bin/busybox', '/usr/bin/busybox'].find(existsSync)

/** Why real containers cannot run on this machine. */
const missing = await whatIsMissing()

/** Declares tests that use real containers. */
export const testWithDocker =
  missing === undefined ? test.serial : (title: string, body: unknown) => testWithout(missing)(title, body)

async function whatIsMissing(): Promise<string | undefined> {
  if (BUSYBOX === undefined) return 'tests of konta need busybox-static, to make an image of it'
  for (const args of [['info'], ['compose', 'version']])
    if ((await runCommand('docker', args)).code !== 0)
      return `\`docker ${args.join(' ')}\` has to work for tests of konta`
  return undefined
}

export interface AppFiles {
  /** The content that the application serves. It is healthy while this starts with `ok`. */
  readonly site?: string
  /** Bind mounts relative to the Compose file. */
  readonly mounts?: readonly string[]
  /** Extra YAML lines for the service. */
  readonly more?: string
  readonly files?: Readonly<Record<string, string>>
}

const HOOK = 'echo "$KONTA_REASON $KONTA_APPS" >> '

/** A server with its own repository. It runs the real `konta` CLI on applications with names unique to this test. */
export function kontaServer(t: ExecutionContext, settings = '') {
  const home = tempDir(t)
  const [repository = '', data = '', config = ''] = ['repository', 'data', 'konta.yaml'].map(name =>
    join(home, name),
  )
  const made = new Set<string>()
  const transcript: string[] = []
  const git = (...args: readonly string[]): string =>
    execFileSync('git', ['-C', repository, '-c', 'user.name=t', '-c', 'user.email=t@example.org', ...args], {
      encoding: 'utf8',
    }).trim()
  buildImage(home)
  execFileSync('git', ['init', '--quiet', '-b', 'main', repository])
  writeFileSync(
    config,
    `repository: { url: ${repository}, interval: 1 }\ndeploy: { health_timeout: 8 }\n${settings}`,
  )
  t.teardown(() => {
    if (!t.passed) t.log(transcript.join(''))
    for (const app of made)
      execFileSync('docker', ['compose', '-p', app, 'down', '--volumes', '--timeout', '1'], {
        stdio: 'ignore',
      })
  })
  const server = {
    home,
    repository,
    data,
    config,
    git,
    /** Returns a name that no other test uses. */
    app: (name: string): string => {
      const own = `${name}-${process.pid}-${made.size}`
      made.add(own)
      return own
    },
    write(
      app: string,
      { site = 'ok', mounts = ['./site:/site:ro'], more = '', files = {} }: AppFiles = {},
    ): void {
      const folder = join(repository, 'apps', app)
      mkdirSync(join(folder, 'site'), { recursive: true })
      writeFileSync(join(folder, 'compose.yaml'), composeText(more, mounts))
      for (const [name, text] of Object.entries({ 'site/index': site, ...files }))
        writeFileSync(join(folder, name), text)
    },
    remove: (app: string): void => rmSync(join(repository, 'apps', app), { recursive: true }),
    /** Each hook appends its reason and applications to a file with its name. */
    hook(name: string, last = ''): void {
      mkdirSync(join(repository, 'hooks'), { recursive: true })
      writeFileSync(join(repository, 'hooks', `${name}.sh`), `${HOOK}${join(home, name)}\n${last}\n`)
    },
    hooked: (name: string): string[] =>
      existsSync(join(home, name)) ? readFileSync(join(home, name), 'utf8').trim().split('\n') : [],
    commit(): string {
      git('add', '-A')
      git('commit', '-qm', 'next', '--allow-empty')
      return git('rev-parse', 'HEAD')
    },
    command: (...args: readonly string[]): readonly [string, string[]] => [
      process.execPath,
      ['build/runtime/cli/konta/main.js', ...args, '--config', config, '--data', data],
    ],
    async konta(...args: readonly string[]): Promise<CommandResult> {
      const result = await runCommand(...server.command(...args))
      transcript.push(`konta ${args.join(' ')} exited with ${result.code}\n${result.stderr}`)
      return result
    },
    async status(app: string): Promise<AppReport> {
      const { stdout } = await server.konta('status', '--json')
      const { apps } = JSON.parse(stdout) as { readonly apps: readonly AppReport[] }
      const found = apps.find(({ name }) => name === app)
      if (found === undefined) throw new Error(`konta status does not name ${app}: ${stdout}`)
      return found
    },
    /** Returns the IDs of an application's containers, including exited ones. */
    containers: (app: string): string =>
      docker('ps', '-aq', '--filter', `label=com.docker.compose.project=${app}`),
    /** Returns the content that the running application serves. */
    served(app: string): string {
      // Select by label. If Compose is killed while it replaces a container, it leaves a temporary name.
      const [id = ''] = docker('ps', '-q', '--filter', `label=com.docker.compose.project=${app}`).split('\n')
      return docker('exec', id, '/bin/busybox', 'cat', '/site/index')
    },
  }
  return server
}

export function docker(...args: readonly string[]): string {
  return execFileSync('docker', args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] }).trim()
}

function buildImage(home: string): void {
  if (execFileSync('docker', ['images', '-q', IMAGE], { encoding: 'utf8' }).trim() !== '') return
  const context = join(home, 'image')
  mkdirSync(join(context, 'bin'), { recursive: true })
  cpSync(BUSYBOX ?? '', join(context, 'bin/busybox'), { dereference: true })
  writeFileSync(
    join(context, 'Dockerfile'),
    'FROM scratch\nCOPY bin /bin\nCMD ["/bin/busybox", "sleep", "100000"]\n',
  )
  execFileSync('docker', ['build', '-qt', IMAGE, context], { stdio: 'ignore' })
}

function composeText(more: string, mounts: readonly string[]): string {
  return `services:
  main:
    image: ${IMAGE}
    network_mode: none
    stop_grace_period: 1s
    volumes: ${JSON.stringify([...mounts, 'data:/data'])}
    healthcheck: { test: [CMD, /bin/busybox, grep, -q, ^ok, /site/index], interval: 1s, retries: 2 }
${more.replaceAll(/^(?=.)/gm, '    ')}
volumes: { data: {} }
`
}
