/** A shorter base64 fragment would match unrelated text. */
const BASE64_LENGTH_MIN = 5
/** Line widths of `base64` (MIME) and of `openssl base64` (PEM). */
const WRAP_WIDTHS = [76, 64]

/** Returns the base64 and URL-encoded forms in which a secret can appear in a program's output. */
export function encodedForms(secret: string): readonly string[] {
  return [...new Set([...base64Forms(Buffer.from(secret)), ...urlForms(secret.toWellFormed())])]
}

/**
 * Base64 encodes three bytes at a time, so a secret inside a longer text has one of three encodings. Each form
 * contains only the characters that do not depend on the surrounding text.
 */
function base64Forms(bytes: Buffer): readonly string[] {
  const embedded = [0, 1, 2].map(offset =>
    Buffer.concat([Buffer.alloc(offset), bytes])
      .toString('base64')
      .slice(Math.ceil((offset * 4) / 3), Math.floor(((offset + bytes.length) * 4) / 3)),
  )
  const whole = bytes.toString('base64')
  const [aligned = ''] = embedded
  const lines = WRAP_WIDTHS.flatMap(width => aligned.match(new RegExp(`.{1,${width}}`, 'g')) ?? [])
  return [whole, whole.replace(/=+$/, ''), ...embedded, ...lines]
    .filter(form => form.length >= BASE64_LENGTH_MIN)
    .flatMap(form => [form, form.replaceAll('+', '-').replaceAll('/', '_'), encodeURIComponent(form)])
}

/** Encoders differ in the characters that they escape, in how they encode a space, and in the case of hex digits. */
function urlForms(secret: string): readonly string[] {
  const component = encodeURIComponent(secret)
  const strict = component.replaceAll(/[!'()*]/g, one => `%${one.charCodeAt(0).toString(16).toUpperCase()}`)
  const form = new URLSearchParams({ v: secret }).toString().slice('v='.length)
  return [
    component,
    strict,
    strict.replaceAll('%2F', '/'),
    strict.replaceAll('%20', '+'),
    form,
    encodeURI(secret),
  ].flatMap(one => [one, one.replaceAll(/%[0-9A-F]{2}/g, escape => escape.toLowerCase())])
}
