// Real Git and SSH servers on loopback, whose connections a test can count and drop.

import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import type { Readable, Writable } from 'node:stream'
import type { TeardownContext } from './teardown-context.test.kit.ts'
import { tempDir } from './temp-dir.test.kit.ts'

type Backend = () => { readonly stdin: Writable; readonly stdout: Readable }

/** `reset` and `close` end a connection before its first byte. A number resets it after that many response bytes. */
export type Drop = 'reset' | 'close' | number

export interface FlakyHost {
  readonly port: number
  connections: number
  /** While true, every connection is reset. */
  isDown: boolean
  /** The fate of the next connections, in order. Null lets one pass. */
  drops: (Drop | null)[]
  openCount(): number
  /** Resets the open connections. Their server processes continue. */
  cut(): void
}

async function startFlakyHost(t: TeardownContext, backend: Backend): Promise<FlakyHost> {
  const open = new Set<Socket>()
  const server = createServer({ allowHalfOpen: true }, socket => {
    host.connections++
    socket.on('error', () => undefined)
    const drop = host.isDown ? 'reset' : (host.drops.shift() ?? Infinity)
    if (drop === 'reset') return void socket.resetAndDestroy()
    if (drop === 'close') return void socket.resume().end()
    const { stdin, stdout } = backend()
    let leftBytes = drop
    open.add(socket)
    socket.pipe(stdin.on('error', () => undefined))
    stdout.on('data', (bytes: Buffer) => {
      if (socket.destroyed) return
      if ((leftBytes -= bytes.length) < 0) socket.resetAndDestroy()
      else socket.write(bytes)
    })
    stdout.on('end', () => socket.end())
    socket.on('close', () => {
      open.delete(socket)
      stdin.end()
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const host: FlakyHost = {
    port: (server.address() as AddressInfo).port,
    connections: 0,
    isDown: false,
    drops: [],
    openCount: () => open.size,
    cut: () => open.forEach(socket => socket.resetAndDestroy()),
  }
  t.teardown(() => {
    server.close()
    for (const socket of open) socket.destroy()
  })
  return host
}

/** Serves a bare repository with `git daemon`. */
export async function startGitDaemon(t: TeardownContext, repository: string) {
  const args = ['daemon', '--inetd', '--export-all', '--enable=receive-pack', '--informative-errors']
  const host = await startFlakyHost(t, () =>
    spawn('git', [...args, '--log-destination=none'], { stdio: ['pipe', 'pipe', 'ignore'] }),
  )
  return { host, url: `git://127.0.0.1:${host.port}${repository}` }
}

/** Forwards to an HTTP server on loopback. */
export async function startHttpProxy(t: TeardownContext, origin: string) {
  const host = await startFlakyHost(t, () => {
    const socket = connect(Number(new URL(origin).port), '127.0.0.1')
    return { stdin: socket, stdout: socket }
  })
  return { host, origin: `http://127.0.0.1:${host.port}` }
}

/** Starts OpenSSH for the current user, with its own keys. `ssh -F config` logs in. */
export async function startSshd(t: TeardownContext, sshd: string) {
  const home = tempDir(t)
  const fileOf = (name: string): string => join(home, name)
  for (const key of ['host', 'user', 'other'])
    execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', fileOf(key)])
  const publicKey = (name: string): string => readFileSync(fileOf(`${name}.pub`), 'utf8')
  const files = {
    authorized_keys: publicKey('user'),
    known_hosts: `host ${publicKey('host')}`,
    sshd_config: `HostKey ${fileOf('host')}
AuthorizedKeysFile ${fileOf('authorized_keys')}
AuthenticationMethods publickey
StrictModes no
SetEnv HOME=${home}
`,
    config: `User ${userInfo().username}
HostKeyAlias host
IdentityFile ${fileOf('user')}
IdentityAgent none
IdentitiesOnly yes
UserKnownHostsFile ${fileOf('known_hosts')}
GlobalKnownHostsFile /dev/null
BatchMode yes
`,
  }
  for (const [name, text] of Object.entries(files)) writeFileSync(fileOf(name), text)
  // As root, sshd needs /run/sshd. A mount namespace keeps that folder off the machine.
  const asRoot = [
    'unshare',
    '-m',
    'sh',
    '-c',
    'mount -t tmpfs run /run && mkdir /run/sshd && exec "$@"',
    'sh',
  ]
  const command = [sshd, '-i', '-E', fileOf('log'), '-f', fileOf('sshd_config')]
  const [file = '', ...args] = [...(process.getuid?.() === 0 ? asRoot : []), ...command]
  const host = await startFlakyHost(t, () => spawn(file, args, { stdio: ['pipe', 'pipe', 'ignore'] }))
  return { host, fileOf, publicKey, config: fileOf('config') }
}
