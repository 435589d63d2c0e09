import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import test from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { manifests, startTestCentral } from '../../simulations/kit/central.test.kit.ts'
import { runKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'

const MAIN = fileURLToPath(new URL('main.js', import.meta.url))
const PRESS_TAB = `konor() { "$NODE" "$MAIN" "$@"; }; . ./script
COMP_POINT=\${#COMP_LINE}; COMP_WORDS=($COMP_LINE); COMP_CWORD=$((\${#COMP_WORDS[@]} - 1))
_konor; echo -n "\${COMPREPLY[@]}"`

test('bash completes names from the central that the line selects, and is silent without one', async t => {
  const { root, url, rootKey, close } = await startTestCentral(t)
  const groups = ['shop-dev', 'shop-prod', 'mail'].map(
    name => `Group ${name} { sets: [/shop/base], policy: eventual }`,
  )
  await root('POST', 'apply', manifests('ConfigSet /shop/base { entries: { a: 1 } }', ...groups))
  const home = tempDir(t)
  writeFileSync(join(home, 'script'), (await runKonor(home, ['completion', 'bash'])).out)
  const offered = async (words: string): Promise<string> => {
    const env = {
      PATH: process.env['PATH'],
      HOME: home,
      NODE: process.execPath,
      MAIN,
      KONOR_API_KEY: rootKey,
      COMP_LINE: `konor --url ${url} ${words}`,
    }
    const { stdout, stderr } = await promisify(execFile)('bash', ['-c', PRESS_TAB], { cwd: home, env })
    return stdout + stderr
  }
  t.is(await offered('rollout status -o json sh'), 'shop-dev shop-prod')
  t.is(await offered('describe group m'), 'mail')
  t.is(await offered('get jobs --group m'), 'mail')
  t.is(await offered('config set /sh'), '/shop/base')
  t.is(await offered('get req'), 'requests')
  await close()
  t.is(await offered('rollout status sh'), '')
})
