import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { parse, stringify } from 'yaml'
import { docker, IMAGE, kontaServer } from './server.test.kit.ts'

/** Exit codes that konta guarantees. */
export const SUCCESS = 0
export const FAILED = 8
export const sh = (script: string) => ['/bin/busybox', 'sh', '-c', script]
export const check = (script: string, more = {}) => ({
  test: ['CMD', ...sh(script)],
  interval: '1s',
  retries: 1,
  ...more,
})
/** Exits with 0 on SIGTERM, as databases do. */
export const SERVICE = {
  image: IMAGE,
  network_mode: 'none',
  command: sh('trap "exit 0" TERM; sleep 100000 & wait'),
}
export const CHECKED = { ...SERVICE, healthcheck: check('true') }

/** Builds the test image under another name. */
export function imageWith(t: ExecutionContext, name: string, lines: string): string {
  execFileSync('docker', ['build', '-qt', name, '-'], { input: `FROM ${IMAGE}\n${lines}`, stdio: 'pipe' })
  t.teardown(() => void docker('rmi', '-f', name))
  return name
}

export function oneApp(t: ExecutionContext, deploy = 'health_timeout: 8') {
  const server = kontaServer(t)
  const name = server.app('web')
  writeFileSync(server.config, `repository: { url: ${server.repository} }\ndeploy: { ${deploy} }\n`)
  const run = async (code = SUCCESS): Promise<void> => {
    const result = await server.konta('run')
    t.is(result.code, code, result.stderr)
  }
  return {
    ...server,
    name,
    run,
    deploy(model: object, files = {}, code = SUCCESS): Promise<void> {
      server.write(name, { files: { 'compose.yaml': JSON.stringify(model), ...files } })
      server.commit()
      return run(code)
    },
    /** Commits the line of a refusal, expects a healthy release, and returns the line's entries. */
    async confirm(app = name): Promise<readonly string[]> {
      const [, line = ''] = /`(x-konta: .*?)`/.exec((await server.status(app)).reason) ?? []
      const file = join(server.repository, 'apps', app, 'compose.yaml')
      const model = parse(readFileSync(file, 'utf8')) as object
      writeFileSync(file, stringify({ ...model, 'x-konta': undefined }) + line)
      server.commit()
      await run()
      t.like(await server.status(app), { state: 'healthy' })
      return (parse(line) as { 'x-konta': { leave: string[] } })['x-konta'].leave
    },
    inside: (service: string, script: string) => docker('exec', `${name}-${service}-1`, ...sh(script)),
    field: (service: string, path: string) => docker('inspect', '-f', `{{${path}}}`, `${name}-${service}-1`),
    now: () => server.status(name),
  }
}
