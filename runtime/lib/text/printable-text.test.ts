import test from 'ava'
import { printableText } from './printable-text.ts'

test('text from a process cannot move the cursor, hide text or set the window title', t => {
  t.is(printableText('plain, größer 水\n\tindented'), 'plain, größer 水\n\tindented')
  t.is(
    printableText('a\u001b[2Jb\u001b[8mc\u009b1Ad\re\u0007'),
    'a\\u001b[2Jb\\u001b[8mc\\u009b1Ad\\u000de\\u0007',
  )
  t.is(printableText('\u001b]0;title\u0007'), '\\u001b]0;title\\u0007')
  t.is(printableText('user\u202egnp.exe'), 'user\\u202egnp.exe')
  t.is(printableText('\u001b[31mred\u001b[0m'), '\u001b[31mred\u001b[0m')
})

test('sanitized JSON parses to the same value', t => {
  const value = { reason: 'no\u001b[2J \u009b \u202e \u007f' }
  t.deepEqual(JSON.parse(printableText(JSON.stringify(value, null, 2))), value)
})
