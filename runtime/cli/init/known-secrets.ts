import { distinctiveParts, isLikelySecret } from '../../core/manifest/detect-secrets.ts'

export type SecretTest = (name: string, value: string) => boolean

export interface NamedValue {
  readonly name: string
  readonly value: string
}

const SECRET_WORD = /passw(?:or)?d|passphrase|secret|credential/i
const KEY_NAME = /(?:^|[_.-])key$/i
/** Such a name only describes a secret, or holds a public value. */
const DESCRIPTION =
  /(?:alg\w*|hash\w*|enc\w*|type|name|id|file|path|ur[il]|ttl|time\w*|version|image|(?:pub\w*|site|sort|cache|routing|partition)[_.-]?key)$/i
/** `name:password`, unlike a user and its group. */
const LOGIN = /^([\w.@-]+):(?!\1$|\d+$|\$|\/\/)\S{6,}$/
const PASSPHRASE_LENGTH_MIN = 24
/** Bounds the time of the search for copies. */
const ORIGINALS_MAX = 1_000

/** Returns the detector, extended by the copies of these values' secrets. One file may repeat the secret of another. */
export function secretTestFor(values: readonly NamedValue[]): SecretTest {
  const originals = values
    .filter(({ name, value }) => mayBeSecret(name, value))
    .flatMap(({ name, value }) => distinctiveParts(name, value))
  const texts = [...new Set(originals)].slice(0, ORIGINALS_MAX)
  return (name, value) => mayBeSecret(name, value) || texts.some(text => value.includes(text))
}

/** A miss would reach Git, so this also accepts `DB_PASSWORD_READONLY=hunter2`, and a key that has spaces. */
function mayBeSecret(name: string, value: string): boolean {
  if (isLikelySecret(name, value)) return true
  if (/(?:^|[_.-])(?:user|login)s?$/i.test(name) && LOGIN.test(value)) return true
  const isDoubtful =
    (SECRET_WORD.test(name) && /^(?=[a-z]{3}).*\d/i.test(value) && !/\s/.test(value)) ||
    (KEY_NAME.test(name) && value.length >= PASSPHRASE_LENGTH_MIN)
  return isDoubtful && !DESCRIPTION.test(name) && isLikelySecret('password', value)
}
