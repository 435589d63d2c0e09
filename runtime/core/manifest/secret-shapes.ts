// Judges a text by its characters alone. `detect-secrets.ts` combines that with the text's name.

/** Longer text of this alphabet is encoded content, such as an image. */
const TOKEN = /^[\w+/=~.!@#$%^&*:-]{20,256}$/
const ENCODED_DIGEST = /(?:^|@)(?:sha\d{1,3}|md5|h1|blake\w{1,3})[-:=]/i
/** Keys that providers make for a browser. */
const PUBLISHABLE = /^(?:pk_(?:live|test)_|price_|prod_|phc_)/
const HEX_RUN = /[\da-f]{7,}|[\dA-F]{7,}/g
const RUN = /[A-Z]?[a-z]+|[A-Z]+|\d+/g
const WORD_RUN = /^[A-Z]?[a-z]{3,}$/
/** Random base64 changes its kind of character about every second character, and camel case every fifth. */
const RUN_LENGTH_MAX = 3
const RANDOM_LENGTH_MIN = 16

/** Whether a text is a random string in mixed case. A digest, a commit ID and a UUID are not. */
export function isRandom(text: string): boolean {
  if (!TOKEN.test(text) || ENCODED_DIGEST.test(text) || PUBLISHABLE.test(text)) return false
  const rest = text.replaceAll(HEX_RUN, '-')
  if ((rest.match(/[A-Z]/g)?.length ?? 0) < 3 || (rest.match(/[a-z]/g)?.length ?? 0) < 3) return false
  const runs = rest.match(RUN) ?? []
  const length = runs.join('').length
  const inWords = runs.filter(run => WORD_RUN.test(run) && /[aeiouy]/.test(run)).join('').length
  return length >= RANDOM_LENGTH_MIN && length <= runs.length * RUN_LENGTH_MAX && inWords <= length * 0.6
}

/** A part of an ordinary setting: words in any case, a number with a unit, or a version. */
const ORDINARY_PART = /^(?:[a-z]*(?:[A-Z][a-z]{2,})*|[A-Z]+|\d+|v?\d{1,8}[a-zA-Z]{0,3}|[a-zA-Z]{1,5}\d{1,3})$/
export const PASSWORD_LENGTH_MIN = 8

/** Whether a text could be generated or chosen as a password, unlike `created_at`, `300ms` or `checkout-v2`. */
export function isPasswordLike(text: string): boolean {
  if (text.length < PASSWORD_LENGTH_MIN || /^\s*[[{]|\s.*\s.*\s/s.test(text.slice(0, 200))) return false
  if (ENCODED_DIGEST.test(text) || PUBLISHABLE.test(text) || !/^[ -~]+$/.test(text)) return false
  return !text.split(/[ _.,:/@${}*+-]/).every(part => part.length < 32 && ORDINARY_PART.test(part))
}
