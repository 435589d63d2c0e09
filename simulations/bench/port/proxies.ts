import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ChildProgram } from '../../kit/child-program.test.kit.ts'
import { freePort } from '../../kit/free-port.test.kit.ts'
import { spawnKonor } from '../../kit/spawn-konor.test.kit.ts'
import { needSystemProgram, type SystemProgramName } from '../../kit/system-program.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import type { BenchContext } from '../bench.ts'
import { PLAIN_NODE, startAgentProgram } from '../programs/agent.ts'
import { applyManifests, createToken, groupManifests, untilServed } from '../programs/central.ts'
import type { HttpClient } from '../programs/http-client.ts'

export interface Proxy {
  readonly program: ChildProgram
  readonly url: string
}

/** Starts the only node of a new group under `guarded`, and returns the start of its `konor run` command. */
export async function startNode(context: BenchContext, http: HttpClient, group: string): Promise<string[]> {
  await applyManifests(http, groupManifests(group, `/${group}`, { uses: 'guarded', with: {} }))
  const { socketPath } = startAgentProgram(context, group, await createToken(http, group, 1))
  await untilServed(http, group, 1)
  return ['run', '--group', group, '--socket', socketPath]
}

/** Starts `konor run --port`. `command` must listen on `programPort`. */
export async function startRelay(
  context: BenchContext,
  run: readonly string[],
  programPort: number,
  command: readonly string[],
  cwd: string,
): Promise<Proxy> {
  const address = `127.0.0.1:${await freePort()}`
  const args = [...run, '--port', `${address}:${programPort}`, '--', ...command]
  const program = spawnKonor(context, args, { env: PLAIN_NODE, cwd, logsToFile: true })
  context.teardown(async () => void (await program.stop()))
  return untilAnswering(program, address)
}

/** Starts nginx as a reverse proxy that keeps its connections to the program, and buffers only in memory. */
export async function startNginxProxy(context: BenchContext, programPort: number): Promise<Proxy> {
  const address = `127.0.0.1:${await freePort()}`
  const [file = '', ...args] = nginxCommand(
    tempDir(context),
    `upstream program { server 127.0.0.1:${programPort}; keepalive 1024; keepalive_requests 1000000000; }
    server {
      listen ${address};
      location / {
        proxy_pass http://program; proxy_http_version 1.1; proxy_set_header Connection "";
        proxy_buffering off; proxy_buffer_size 256k; proxy_buffers 4 256k;
      }
    }`,
  )
  return untilAnswering(new ChildProgram(context, file, args, { logsToFile: true }), address)
}

/** Writes the configuration of an nginx with one process and no access log. */
export function nginxCommand(folder: string, servers: string): string[] {
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(use => `${use}_temp_path .;`)
  writeFileSync(
    join(folder, 'nginx.conf'),
    `daemon off; master_process off; pid nginx.pid; events { worker_connections 4096; }
    http { access_log off; keepalive_requests 1000000000; ${temporary.join(' ')} ${servers} }`,
  )
  return [pathOf('nginx'), '-e', 'stderr', '-p', folder, '-c', 'nginx.conf']
}

export function pathOf(name: SystemProgramName): string {
  return needSystemProgram(name).path ?? name
}

async function untilAnswering(program: ChildProgram, address: string): Promise<Proxy> {
  const url = `http://${address}`
  await program.waitUntil('it answers', () =>
    fetch(url, { method: 'HEAD', redirect: 'manual' }).catch(() => undefined),
  )
  return { program, url }
}
