// Keeps the user's settings for Git and for this product out of every test. Git might otherwise sign a test's commits or
// run hooks, and inside a hook it would write to the user's repository.
import { fileURLToPath } from 'node:url'

/** Git needs these to run and to download. */
const OF_INSTALLATION = /^GIT_(EXEC_PATH|SSL_\w+)$/

/** These configure the tests themselves. */
const OF_TESTS =
  /^(KONOR_(ACCEPT|CAPTURE|DOCKER_HOME|PLANTED_BUG|ROUNDS|SCREENSHOTS|SEED|TEST|TROUBLE)|KONTA_STORM)(_|$)/

for (const name of Object.keys(process.env))
  if (/^(GIT|KONOR|KONTA)_/.test(name) && !OF_INSTALLATION.test(name) && !OF_TESTS.test(name))
    delete process.env[name]

Object.assign(process.env, {
  GIT_CONFIG_GLOBAL: fileURLToPath(new URL('gitconfig', import.meta.url)),
  GIT_CONFIG_NOSYSTEM: '1',
  GIT_ATTR_NOSYSTEM: '1',
  // In a container, the checkout may belong to another user.
  GIT_CONFIG_COUNT: '1',
  GIT_CONFIG_KEY_0: 'safe.directory',
  GIT_CONFIG_VALUE_0: process.cwd(),
})
