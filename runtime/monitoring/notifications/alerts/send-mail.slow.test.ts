import { text } from 'node:stream/consumers'
import test from 'ava'
import type { AlertNotification } from '../../../../actors/receiver/statechart.ts'
import { selfSigned } from '../../../../simulations/kit/self-signed.test.kit.ts'
import { testWith } from '../../../../simulations/kit/test-with.test.kit.ts'
import { tempDir } from '../../../../simulations/kit/temp-dir.test.kit.ts'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import { postOverHttp } from '../../../lib/webhook/delivery.ts'
import { PASSWORD, startMailServer } from './mail-server.test.kit.ts'
import { parseReceivers } from './receivers.ts'
import { sendNotification } from './send-notification.ts'
import { heloOf, type MailSettings, sendMail } from './send-mail.ts'

const testWithOpenssl = testWith('openssl')
const MAIL = { id: 'two', follows: 'one', subject: 'a\r\nBcc: c@x.invalid', text: 'b\n.\nQUIT\n', atMs: 0 }

function send(port: number, channel: Partial<MailSettings>) {
  const login = { user: 'konor', pass: PASSWORD }
  const usual = { host: '127.0.0.1', port, login, from: 'konor@x.invalid', to: ['ops@x.invalid'] }
  return sendMail({ tls: 'starttls', ...usual, ...channel }, MAIL, new AbortController().signal)
}

testWithOpenssl(
  'mail is sent over STARTTLS or TLS, and its text cannot inject headers',
  async (t, openssl) => {
    const { cert, key } = selfSigned(openssl, tempDir(t))
    const scenario = async (tls: MailSettings['tls']) => {
      const { port, mails, logins } = await startMailServer(t, { cert, key, secure: tls === 'tls' })
      t.like(await send(port, { tls, ca: String(cert) }), { isTaken: true })
      t.deepEqual(logins, [{ isSecure: true }])
      t.regex(mails[0] ?? '', /^In-Reply-To: <one@x.invalid>/m)
      t.regex(mails[0] ?? '', /QUIT/)
      t.notRegex(mails[0] ?? '', /^Bcc/m)
    }
    await Promise.all([scenario('starttls'), scenario('tls')])
  },
)

testWithOpenssl(
  'no password is sent without trusted TLS, and errors quote no server text',
  async (t, openssl) => {
    const { cert, key } = selfSigned(openssl, tempDir(t))
    const ca = String(cert)
    const plain = await startMailServer(t, { cert, key, disabledCommands: ['STARTTLS'] })
    const untrusted = await startMailServer(t, { cert, key })
    const { port } = await startMailServer(t, { cert, key })
    const answers = await Promise.all([
      send(plain.port, { ca }),
      send(untrusted.port, {}),
      send(port, { ca, login: { user: 'konor', pass: 'another' } }),
      send(port, { ca, to: ['nobody@x.invalid'] }),
      send(port, { ca, to: ['nobody@x.invalid', 'ops@x.invalid'] }),
    ])
    t.deepEqual(answers, [
      { isTaken: false, outcome: 'it does not support STARTTLS (500), so nothing was sent' },
      { isTaken: false, outcome: 'its certificate is not trusted for this host: see caFile' },
      { isTaken: false, outcome: 'it rejected the user name or password (535)' },
      { isTaken: false, outcome: 'it rejected the recipients (550)' },
      { isTaken: true, outcome: 'it accepted the email, but rejected 1 of 2 recipients' },
    ])
    t.deepEqual([...plain.logins, ...untrusted.logins], [])
  },
)

test("EHLO uses the configured name, the qualified host name, or the sender's domain", async t => {
  const from = 'konor@x.invalid'
  t.is(heloOf({ from }, '[127.0.0.1]'), 'x.invalid')
  t.is(heloOf({ from }, 'localhost.localdomain'), 'x.invalid')
  t.is(heloOf({ from }, 'central.y.invalid'), 'central.y.invalid')
  const { port } = await startMailServer(t, {
    onMailFrom(_, session, done) {
      t.is(session.hostNameAppearsAs, 'relay.x.invalid')
      done()
    },
  })
  t.like(await send(port, { tls: 'none', helo: 'relay.x.invalid' }), { isTaken: true })
})

test('a server may take ten minutes to confirm a mail', async t => {
  const clock = new VirtualClock()
  const { port } = await startMailServer(t, {
    authOptional: true,
    onData(stream, _, done) {
      void text(stream).then(() => {
        clock.advanceBy(600_000)
        return done()
      })
    },
  })
  const file = `ops: { type: mail, server: "127.0.0.1:${port}", tls: none, from: a@x.invalid, to: b@x.invalid }`
  const [receiver] = parseReceivers(file, 'receivers.yaml', () => '')
  const incident = {
    kind: 'low-disk',
    fromSeq: 1,
    toSeq: 1,
    raisedAtMs: 0,
    count: 1,
    subjects: [],
    severity: 'warning',
  } as const
  const notification: AlertNotification = {
    ...incident,
    receiver: 'ops',
    event: 'raised',
    atMs: 0,
    summaries: [],
    changes: [],
    reason: null,
  }
  const options = {
    clusterId: 'c',
    sender: { name: 'c' },
    clock,
    post: postOverHttp,
    closing: new AbortController().signal,
  }
  t.like(receiver && (await sendNotification(receiver, notification, options)), { isTaken: true })
})
