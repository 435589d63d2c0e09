import test from 'ava'
import { Secrets } from '../engines/secrets.ts'
import { printableFormsOf, withoutSecrets } from '../../runtime/lib/masking/without-secrets.ts'

const SECRET = 'tr0ub4dor >>>???&3 (horse)'

function maskers(secret: string): readonly ((text: string) => string)[] {
  const secrets = new Secrets({})
  secrets.add(secret)
  return [text => secrets.redact(text), text => withoutSecrets(text, printableFormsOf(secret))]
}

test('a secret is masked in base64 at each alignment and in both alphabets', t => {
  for (const mask of maskers(SECRET))
    for (const prefix of ['', 'a', 'ab', 'user:'])
      for (const suffix of ['', '\n', '@db'])
        for (const alphabet of ['base64', 'base64url'] as const) {
          const masked = mask(Buffer.from(prefix + SECRET + suffix).toString(alphabet))
          const left = masked.replace(/\(sensitive\)|•••/, '').replaceAll('=', '')
          t.true(left.length <= Math.ceil(((prefix + suffix).length * 4) / 3) + 2, masked)
        }
})

test('a long secret is masked on each line that the base64 command prints', t => {
  const secret = SECRET.repeat(6)
  for (const mask of maskers(secret))
    for (const line of btoa(secret).match(/.{1,76}/g) ?? [])
      t.regex(mask(line), /^(\(sensitive\)|•••)+.{0,3}$/)
})

test('a secret is masked in URLs and in form bodies', t => {
  const forms = [
    encodeURIComponent(SECRET),
    encodeURI(SECRET),
    'tr0ub4dor+%3e%3e%3e%3f%3f%3f%263+%28horse%29',
  ]
  for (const mask of maskers(SECRET))
    for (const form of forms) t.regex(mask(`GET /?pw=${form}`), /^GET \/\?pw=(\(sensitive\)|•••)$/)
})
