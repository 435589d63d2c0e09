import test from 'ava'
import { decodeText, EncodingError } from './decode-text.ts'

const TEXT = 'city: Zürich\nnote: 水\n'

test('decodes UTF-8 and UTF-16, with or without a byte order mark', t => {
  const utf16 = Buffer.from(TEXT, 'utf16le')
  const marked = Buffer.from(`\uFEFF${TEXT}`, 'utf16le')
  const swapped = Buffer.from(marked).swap16()
  for (const bytes of [Buffer.from(TEXT), Buffer.from(`\uFEFF${TEXT}`), utf16, marked, swapped])
    t.is(decodeText(bytes), TEXT)
  t.is(decodeText(new Uint8Array()), '')
})

test('rejects other encodings and reports the line and byte', t => {
  const error = t.throws(() => decodeText(Buffer.from('a: é\nb: ü!\n', 'latin1')), {
    instanceOf: EncodingError,
  })
  t.regex(error?.message ?? '', /line 1 has the byte 0xE9, which is "é" in Windows-1252/)
  t.throws(() => decodeText(Uint8Array.of(0, 5, 22, 7, 0xff)), { message: /binary files are not supported/ })
})
