import test from 'ava'
import { BoundedOutput, QUEUED_MAX_BYTES } from './bounded-output.ts'

/** A destination with room for `roomBytes`. Beyond that it fails if it is a disk, and stalls if it is a pipe. */
function destination(kind: 'disk' | 'pipe', roomBytes: number) {
  const state = { roomBytes, text: '' }
  const output = new BoundedOutput(
    bytes => {
      if (kind === 'disk' && state.roomBytes === 0) throw new Error('ENOSPC')
      const taken = bytes.subarray(0, Math.min(bytes.length, state.roomBytes))
      state.roomBytes -= taken.length
      state.text += Buffer.from(taken).toString()
      return taken.length
    },
    lines => `gap ${lines}\n`,
  )
  const write = (text: string): string => {
    output.add(text)
    return output.flush()
  }
  return { state, output, write }
}

test('a full disk drops lines, and then gets the rest of the torn line and one count', t => {
  const { state, output, write } = destination('disk', 6)
  const results = ['one\n', 'torn\n', 'a\nb\n', 'c\n'].map(write)
  t.deepEqual(results, ['done', 'failed', 'failed', 'failed'])
  state.roomBytes = Infinity
  t.is(output.flush(), 'done')
  write('next\n')
  t.is(state.text, 'one\ntorn\ngap 3\nnext\n')
  t.is(output.droppedLines, 3)
})

test('a slow reader gets every line in order', t => {
  const { state, output, write } = destination('pipe', 2)
  t.deepEqual(['one\n', '', 'two\n'].map(write), ['stalled', 'stalled', 'stalled'])
  do state.roomBytes = 1
  while (output.flush() !== 'done')
  t.is(state.text, 'one\ntwo\n')
})

test('a stalled reader loses the oldest lines, and gets the last error', t => {
  const { state, output, write } = destination('pipe', 0)
  const line = `${'x'.repeat(QUEUED_MAX_BYTES / 4 - 1)}\n`
  for (const text of [...Array<string>(6).fill(line), 'error\n']) write(text)
  t.is(output.droppedLines, 3)
  state.roomBytes = Infinity
  output.flush()
  t.is(state.text.replaceAll(/x+/g, 'x'), 'gap 3\nx\nx\nx\nerror\n')
})
