import test from 'ava'
import { layeredEnv, variablesIn } from './env-file.ts'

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
