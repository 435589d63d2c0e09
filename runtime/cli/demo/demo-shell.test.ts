import { execFileSync } from 'node:child_process'
import test from 'ava'
import { shellScript } from './demo-shell.ts'

test('paths with spaces, quotes and dollar signs reach konor unchanged', t => {
  const path = `/my clone/it's $HOME #1`
  const script = shellScript(['printf', '%s|', path], { KONOR_SOCKET: path })
  const output = execFileSync('bash', ['-c', `${script}konor 'a b' "$KONOR_SOCKET"`], { encoding: 'utf8' })
  t.is(output, `${path}|a b|${path}|`)
})
