import { execFileSync } from 'node:child_process'
import test from 'ava'
import { commandLineOf, splitWords } from './shell-command.ts'

const environment = { FILE: '/a b/*.conf', ODD: `$FILE "'; $&` }

test('with a shell, the shell gets the command unchanged', t => {
  t.deepEqual(commandLineOf('a | b', {}), ['/bin/sh', '-c', 'a | b'])
})

test('an accepted command has the same words as in a shell', t => {
  for (const text of [
    '-addr=:8080 \t http://localhost/a#b a~ é,%@+!\n',
    `'a  b' "c 'd'" '' e'f'"g" '$FILE | \\ "' 'x\ny'`,
    '"$FILE" --file="${FILE}.new" "$ODD" "$UNSET" "$constructor" "$FILE"s',
  ]) {
    const script = `printf '<%s>' ${text}`
    const [program, ...args] = splitWords('--check', script, environment)
    t.is(
      execFileSync(program, args, { encoding: 'utf8' }),
      execFileSync('/bin/sh', ['-c', script], { env: environment, encoding: 'utf8' }),
    )
  }
})

test('other shell syntax is rejected, and the error does not quote the command', t => {
  const syntax = ['| b', '; b', '&& b', '>b', '<b', '\nb', '$A', '"$(b)"', '"`b`"', '"${A#b}"', '"$1"']
  const more = ['*', 'b?', '[b]', '{b,c}', '~', '# b', 'b\\ c', '"\\""', `'b`, '"b']
  const scripts = [...syntax, ...more].map(text => `login hunter2 ${text}`)
  for (const script of [...scripts, 'A=hunter2 b', '! b', '"$A" b', ' ', "''"]) {
    const { message } = t.throws(() => splitWords('--check', script, {}), { code: 'KONOR_RUN_USAGE' }, script)
    t.regex(message, /^--check has .*, but \/bin\/sh does not exist here/)
    t.notRegex(message, /hunter2/)
  }
  t.throws(() => splitWords('--check', 'a b|c', {}), { message: /at character 4,/ })
})
