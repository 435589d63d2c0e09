import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { nkeys } from '@nats-io/transport-node'
import test, { type ExecutionContext } from 'ava'
import { ChildProgram } from '../../../simulations/kit/child-program.test.kit.ts'
import { freePort } from '../../../simulations/kit/free-port.test.kit.ts'
import { permissionsOfGuide } from '../../../simulations/kit/nats-permissions.test.kit.ts'
import { startNats } from '../../../simulations/kit/nats-servers.test.kit.ts'
import { selfSigned } from '../../../simulations/kit/self-signed.test.kit.ts'
import { spawnKonor } from '../../../simulations/kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { testWith } from '../../../simulations/kit/test-with.test.kit.ts'
import { connectNats } from './connect-nats.ts'
import { type NatsAccess, natsAddressOf } from './nats-address.ts'

const testWithNats = testWith('nats-server')
const PASSWORD = 'hunter2,:@/%'
const GUIDE = 'docs/guides/operate/high-availability.md'

function files(t: ExecutionContext) {
  const directory = tempDir(t)
  const write = (name: string, content: string | Uint8Array): string => {
    writeFileSync(join(directory, name), content)
    return join(directory, name)
  }
  return { directory, write }
}

async function connectOnce(url: string, access: NatsAccess = {}): Promise<void> {
  await (await connectNats(natsAddressOf(url, { name: undefined, ...access }), 'test')).close()
}

testWithNats(
  "central follows the guide's secure set-up, and reports an untrusted certificate",
  async (t, nats) => {
    const { directory, write } = files(t)
    const [, section = ''] = readFileSync(GUIDE, 'utf8').split('## Secure NATS')
    const [, secure = '', , settings = ''] = section
      .replace(/\/etc\/(nats|konor)/g, directory)
      .replace('PASSWORD', PASSWORD)
      .split(/```\w*/)
    const listen = `127.0.0.1:${await freePort()}`
    write('permissions.conf', permissionsOfGuide())
    const config = write(
      'nats.conf',
      `listen: "${listen}"\njetstream { store_dir: "${directory}" }\n${secure}`,
    )
    const start = async () => {
      // Only the IP address in this certificate matches.
      const { cert, key } = selfSigned('openssl', directory, 'nats.example')
      write('cert.pem', cert)
      write('key.pem', key)
      const server = new ChildProgram(t, nats, ['-c', config])
      await server.waitForOutput(/Server is ready/)
      return { server, cert }
    }
    const first = await start()
    const [ca, password] = [write('nats-ca.pem', first.cert), write('nats-password', `${PASSWORD}\n`)]
    const [url, key] = [`nats://${listen}`, join(directory, 'cluster.key')]
    await spawnKonor(t, ['cluster-key', key]).exited
    const ports = ['http', 'link', 'gossip'].map(name => `--${name}=127.0.0.1:0`)
    const flags = [`--journal=${url}`, `--cluster-key=${key}`, `--data=${directory}/data`, ...ports]
    const central = spawnKonor(t, ['up', '--config', write('konor.yaml', settings), ...flags])
    const [, api] = await central.waitForOutput(/http +(http:\S+)/)
    const ready = () => fetch(`${api}/health/ready`)
    await central.waitUntil('central is ready', async () => (await ready()).ok)
    const headers = {
      authorization: `Bearer ${readFileSync(join(directory, 'data/admin.key'), 'utf8').trim()}`,
    }
    await central.waitUntil("central exports the expiry of the server's certificate", async () =>
      /^konor_certificate_remaining_seconds\{of="nats-server"\} 8\d{4}\b/m.test(
        await (await fetch(`${api}/metrics`, { headers })).text(),
      ),
    )
    const access = ['--nats-user=konor', `--nats-password-file=${password}`, `--nats-tls-ca=${ca}`]
    const copy = spawnKonor(t, ['journal', 'copy', url, join(directory, 'copy'), ...access])
    t.is((await copy.exited).code, 0, copy.stderr)
    t.notRegex(first.server.stderr, /Violation/)

    await first.server.stop()
    const second = await start()
    await central.waitForOutput(/failed the TLS handshake: self.signed certificate/)
    write('nats-ca.pem', second.cert)
    await central.waitForOutput(/accepted this client again/)
    t.notRegex(central.stdout + central.stderr, /hunter2/)
  },
)

testWithNats('a client authenticates with an NKey, a token or a password in the URL', async (t, nats) => {
  const { write } = files(t)
  const pair = nkeys.createUser()
  const others = `authorization { users: [{ nkey: ${pair.getPublicKey()} }, { user: a, password: "${PASSWORD}" }] }`
  const { url } = await startNats(t, nats, 1, { others })
  const encoded = encodeURIComponent(PASSWORD)
  await connectOnce(url, { nkeyFile: write('seed', pair.getSeed()) })
  await connectOnce(url.replace('//', `//a:${encoded}@`))
  const denied = await t.throwsAsync(connectOnce(url.replace('//', '//a:hunter2@')), {
    code: 'KONOR_JOURNAL_DENIED',
  })
  t.notRegex(inspect(denied), /hunter2/)
  await t.throwsAsync(connectOnce(url.replace('nats:', 'tls:')), { message: /does not offer TLS/ })

  const token = await startNats(t, nats, 1, { others: `authorization { token: "${PASSWORD}" }` })
  await connectOnce(token.url, { passwordFile: write('token', PASSWORD) })
  await connectOnce(token.url.replace('//', `//${encoded}@`))
})

for (const isTlsFirst of [false, true])
  testWithNats(
    `a client certificate identifies the user, with handshake_first: ${isTlsFirst}`,
    async (t, nats) => {
      const directory = tempDir(t)
      const server = selfSigned('openssl', directory, 'nats.example')
      const client = selfSigned('openssl', directory, 'konor.example')
      const others = `authorization { users: [{ user: konor.example }] }
      tls { cert_file: "${server.certFile}", key_file: "${server.keyFile}", ca_file: "${client.certFile}"
        verify_and_map: true, handshake_first: ${isTlsFirst} }`
      const { url } = await startNats(t, nats, 1, { others })
      const anonymous = { tlsCaFile: server.certFile, isTlsFirst }
      const access = { ...anonymous, tlsCertFile: client.certFile, tlsKeyFile: client.keyFile }
      await connectOnce(url, access)
      await Promise.all([
        t.throwsAsync(connectOnce(url, anonymous), { message: /--nats-tls-cert/ }),
        t.throwsAsync(connectOnce(url, { ...access, isTlsFirst: !isTlsFirst }), {
          message: /--nats-tls-first/,
        }),
        t.throwsAsync(connectOnce(url, { ...access, tlsKeyFile: server.keyFile }), {
          message: /private key of/,
        }),
        t.throwsAsync(connectOnce(url.replace('127.0.0.1', 'localhost'), access), { message: /altnames/ }),
      ])
    },
  )

test('a mistyped command does not print the password', async t => {
  const { directory, write } = files(t)
  const url = `nats://a:hunter2@127.0.0.1:${await freePort()}`
  for (const args of [
    ['up', `--jornal=${url}`],
    ['up', '--nats-password=hunter2'],
    ['up', '--verbose', '--config', write('broken.yaml', 'up:\n  journal: "nats://a:hunter2')],
    ['journal', 'verify', url],
    ['journal', 'copy', url.replace('nats', 'nast'), directory],
  ]) {
    const konor = spawnKonor(t, args)
    t.not((await konor.exited).code, 0)
    t.notRegex(konor.stdout + konor.stderr, /hunter2/)
  }
})
