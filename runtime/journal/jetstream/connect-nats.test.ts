import { writeFileSync } from 'node:fs'
import { createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { jetstreamManager } from '@nats-io/jetstream'
import { nkeys } from '@nats-io/transport-node'
import test, { type ExecutionContext } from 'ava'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { type Logger, silentLogger } from '../../lib/ports/logger.ts'
import { throwsCode } from '../throws-code.test.kit.ts'
import { connectNats } from './connect-nats.ts'
import { JetStreamLogService } from './jetstream-log-service.ts'
import { logNames } from './log-names.ts'
import { natsAddressOf } from './nats-address.ts'
import { logRejections } from './open-jetstream.ts'

const REFUSAL = "-ERR 'Authorization Violation'\r\n"

/** A fake server that accepts or rejects clients on demand and records their tokens. */
class FakeNatsServer {
  readonly tokens: unknown[] = []
  /** The token to reject. */
  revoked: string | undefined
  #inside: Socket | undefined

  async listen(t: ExecutionContext): Promise<string> {
    const server = createServer(socket => {
      socket.on('error', () => {})
      socket.write(
        'INFO {"server_id":"x","version":"2.15.3","nonce":"n","headers":true,"max_payload":1048576}\r\n',
      )
      socket.on('data', bytes => this.#onData(socket, bytes.toString('utf8')))
    })
    await new Promise<void>(resolve => void server.listen(0, '127.0.0.1', resolve))
    t.teardown(() => {
      this.#inside?.destroy()
      server.close()
    })
    const address = server.address()
    return `nats://127.0.0.1:${typeof address === 'object' ? address?.port : ''}`
  }

  throwOut(): void {
    this.#inside?.end(REFUSAL)
  }

  #onData(socket: Socket, messages: string): void {
    const [, options] = /^CONNECT (.*)\r\n/.exec(messages) ?? []
    if (options !== undefined) this.tokens.push(JSON.parse(options).jwt)
    if (this.revoked !== undefined && this.tokens.at(-1) === this.revoked) return void socket.end(REFUSAL)
    this.#inside = socket
    if (messages.includes('PING')) socket.write('PONG\r\n')
  }
}

function credentials(token: string): string {
  const seed = new TextDecoder().decode(nkeys.createUser().getSeed())
  const part = (title: string, text: string) =>
    `-----BEGIN ${title}-----\n${text}\n------END ${title}------\n\n`
  return part('NATS USER JWT', token) + part('USER NKEY SEED', seed)
}

test('a client that was rejected twice reconnects with renewed credentials', async t => {
  const credsFile = join(tempDir(t), 'central.creds')
  writeFileSync(credsFile, credentials('first'))
  const fake = new FakeNatsServer()
  const address = natsAddressOf(await fake.listen(t), { name: undefined, credsFile })
  const connection = await connectNats(address, 'test')
  t.teardown(() => connection.close())
  const messages: string[] = []
  const log = (_: object, message: string) => void messages.push(message)
  const logger: Logger = { ...silentLogger, error: log, info: log }
  const reported = logRejections(connection, logger)

  fake.revoked = 'first'
  fake.throwOut()
  await pollUntil('it asks again and is refused', () => fake.tokens.length > 1)
  writeFileSync(credsFile, 'half of a fi')
  await pollUntil('it asks with what it had', () => fake.tokens.length > 2)
  writeFileSync(credsFile, credentials('second'))
  await pollUntil('it is let in', () => messages.length > 1)

  t.deepEqual([...new Set(fake.tokens)], ['first', 'second'])
  t.regex(messages[0] ?? '', /rejected this client/)
  t.regex(messages[1] ?? '', /accepted this client again/)
  await connection.close()
  await reported
})

test('rejects malformed credentials before contacting any server', async t => {
  const credsFile = join(tempDir(t), 'central.creds')
  writeFileSync(credsFile, 'no credentials')
  const address = natsAddressOf('nats://127.0.0.1:1', { name: undefined, credsFile })
  await throwsCode(t, 'KONOR_JOURNAL_DENIED', connectNats(address, 'test'))
})

test('reports a permanently lost connection, unless the service was closed', async t => {
  const fake = new FakeNatsServer()
  const address = natsAddressOf(await fake.listen(t), { name: undefined })
  const losses: string[] = []
  const open = async () => {
    const connection = await connectNats(address, 'test')
    const manager = await jetstreamManager(connection, { checkAPI: false })
    const service = new JetStreamLogService({ connection, manager, names: logNames('x'), canTruncate: true })
    service.watchLoss(cause => void losses.push(cause.code))
    return { connection, service }
  }
  const closed = await open()
  await closed.service.close()
  const lost = await open()
  await lost.connection.close()
  await pollUntil('the loss is reported', () => losses.length > 0)
  t.deepEqual(losses, ['KONOR_JOURNAL_UNREACHABLE'])
})
