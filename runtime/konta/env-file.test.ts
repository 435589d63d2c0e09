import test from 'ava'
import { envErrorIn, layeredEnv, variablesIn } from './env-file.ts'

test("the server's .env wins per key, also in Git values that reference its keys", t => {
  const git = 'HOST=db\nexport PW=change-me\nKEY="a\nPW=b"\nURL=${PW}@${HOST} # where\nOPTS=-a'
  const server = "# ours\r\nPW='x$HOST'\r\nOPTS=${OPTS} -b\nOWN=${OPTS} -c"
  t.deepEqual(Object.fromEntries(variablesIn(layeredEnv(git, server))), {
    HOST: 'db',
    PW: 'x$HOST',
    KEY: 'a\nPW=b',
    URL: 'x$HOST@db',
    OPTS: '-a -b',
    OWN: '-a -b -c',
  })
})

test("retains an invalid line of the server's .env, so that Compose rejects it", t => {
  t.is(layeredEnv('PW="git"\n', 'PW= "open\n'), 'PW="git"\nPW= "open\n')
})

test('an env file error names the file and line and quotes no content', t => {
  const cases = [
    ['failed to read /a/.env: line 3: unterminated quoted value "hunter\nhunter', /\/a\/\.env, line 3:/],
    ['failed to read /a/.env: Invalid template: "hunter${2"', /\/a\/\.env:/],
    ['unexpected character "!" in variable name "hunter!"', /an env file/],
  ] as const
  for (const [output, place] of cases) {
    t.regex(envErrorIn(output) ?? '', place)
    t.notRegex(envErrorIn(output) ?? '', /hunter/)
  }
  t.is(envErrorIn('env file /a/b.env not found'), undefined)
})
