import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import type { ExecutionContext } from 'ava'
import { SMTPServer, type SMTPServerOptions } from 'smtp-server'

export const PASSWORD = 'the-password-of-mail'

/** Starts a real SMTP server on loopback. It accepts every recipient except `nobody@…`. */
export async function startMailServer(t: ExecutionContext, options: SMTPServerOptions) {
  const mails: string[] = []
  const logins: { readonly isSecure: boolean }[] = []
  const server = new SMTPServer({
    disableReverseLookup: true,
    allowInsecureAuth: true,
    closeTimeout: 1,
    onAuth({ password }, session, done) {
      logins.push({ isSecure: session.secure })
      if (password === PASSWORD) done(null, { user: 'konor' })
      else done(new Error(`${password} is wrong`))
    },
    onRcptTo: ({ address }, _, done) =>
      done(address.startsWith('nobody@') ? new Error(`no ${address}`) : null),
    onData(stream, _, done) {
      void text(stream).then(mail => {
        mails.push(mail)
        return done()
      })
    },
    ...options,
  })
  // A client that distrusts the certificate disconnects, which the server reports as an error.
  server.on('error', () => {})
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  t.teardown(() => new Promise<void>(resolve => server.close(resolve)))
  return { mails, logins, port: (server.server.address() as AddressInfo).port }
}
