import test from 'ava'
import { LINK_REASON_LENGTH_MAX } from '../../actors/domain/message-bounds.ts'
import { HIDDEN, printableFormsOf, withoutSecrets } from '../../runtime/lib/masking/without-secrets.ts'

const KEY = '-----BEGIN KEY-----\nMIIBVgIBADANBgkq\n-----END KEY-----'

test('secrets are redacted from process output in every form', t => {
  const secrets = [KEY, { user: 'ana', password: 'hunter2"x' }, 7].flatMap(printableFormsOf)
  const hidden = (text: string): string => withoutSecrets(text, secrets)
  t.is(hidden(`cannot parse ${KEY}!`), `cannot parse ${HIDDEN}!`)
  t.is(hidden('line 2: MIIBVgIBADANBgkq'), `line 2: ${HIDDEN}`)
  t.is(hidden(`cannot parse ${JSON.stringify({ key: KEY })}`), `cannot parse {"key":"${HIDDEN}"}`)
  t.is(hidden('bad password hunter2"x for ana'), `bad password ${HIDDEN} for ${HIDDEN}`)
  t.is(hidden('7 of 17 pools, banana'), `${HIDDEN} of 17 pools, banana`)
})

test('a text truncated inside a secret reveals no part of it', t => {
  const secret = 'correct horse battery staple'
  const cut = `${'x'.repeat(LINK_REASON_LENGTH_MAX - 13)}${secret.slice(0, 13)}`
  t.false(withoutSecrets(cut, [secret]).includes('corr'))
  t.is(withoutSecrets('… staple\nexited', [secret]), `…${HIDDEN}\nexited`)
})
