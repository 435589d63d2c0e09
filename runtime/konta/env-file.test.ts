import test from 'ava'
import { envErrorIn, layeredEnv, variablesIn } from './env-file.ts'

test("the server's .env wins key by key, also within values that Git makes of its keys", t => {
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

test('a line of the server that cannot be read is kept, for Compose to refuse', t => {
  t.is(layeredEnv('PW="git"\n', 'PW= "open\n'), 'PW="git"\nPW= "open\n')
})

test('an error about an env file names file and line, and quotes nothing of it', t => {
  const cases = [
    ['failed to read /a/.env: line 3: unterminated quoted value "hunter\nhunter', /\/a\/\.env, line 3:/],
    ['failed to read /a/.env: Invalid template: "hunter${2"', /\/a\/\.env:/],
    ['unexpected character "!" in variable name "hunter!"', /an env file/],
  ] as const
  for (const [said, place] of cases) {
    t.regex(envErrorIn(said) ?? '', place)
    t.notRegex(envErrorIn(said) ?? '', /hunter/)
  }
  t.is(envErrorIn('env file /a/b.env not found'), undefined)
})
