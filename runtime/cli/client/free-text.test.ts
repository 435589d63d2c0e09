import test from 'ava'
import { withPrintableText } from './free-text.ts'

const HOSTILE = 'no\n\u001b[32mweb   steady\u001b[0m\r'

test('removes line breaks and colors from process output, and leaves values unchanged', t => {
  const safe = String.raw`no | \u001b[32mweb   steady\u001b[0m\u000d`
  const answer = {
    items: [{ progress: { reason: HOSTILE }, processes: [{ message: HOSTILE }], findings: [HOSTILE] }],
    entries: { reason: HOSTILE },
  }
  t.deepEqual(withPrintableText(answer), {
    items: [{ progress: { reason: safe }, processes: [{ message: safe }], findings: [safe] }],
    entries: { reason: HOSTILE },
  })
})
