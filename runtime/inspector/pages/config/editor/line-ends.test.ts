import test from 'ava'
import { editableText, withLineEndsOf } from './line-ends.ts'

test('an edit keeps line ends, a byte order mark and a missing final newline', t => {
  for (const [original, typed, expected] of [
    ['a\r\nb\r\n', 'x\na\nB\nc\n', 'x\r\na\r\nB\r\nc\r\n'],
    ['\r\na', '\na\nb', '\r\na\r\nb'],
    ['a\r\nb\nc\rd', 'A\nB\nC\nD', 'A\r\nB\nC\rD'],
    ['a\r\nb\nc\r\nd\n', 'b\nx\nc\nd\n', 'b\nx\nc\r\nd\n'],
    ['a\rb\nc', 'a\n\nc', 'a\r\rc'],
    ['\uFEFFa\nb', 'x\nb', '\uFEFFx\nb'],
  ] as const) {
    t.is(withLineEndsOf(original, typed), expected)
    t.is(withLineEndsOf(original, editableText(original)), original)
  }
})
