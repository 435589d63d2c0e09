// Tests `konor run --resolve vault` with a real central, a real agent and a real Vault.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { spawnKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { testWith } from '../../simulations/kit/test-with.test.kit.ts'
import { startVault } from '../../simulations/kit/vault.test.kit.ts'
import { MANIFEST, startCluster } from '../../simulations/kit/cluster.test.kit.ts'

const testWithVault = testWith('vault')
/** The wait for Vault must not expire on a slow machine. */
const PATIENT_MANIFEST = `${MANIFEST.replace('policy: eventual', 'policy: patient')}---
apiVersion: konorkestra/v1
kind: Policy
metadata: { name: patient }
spec: { uses: eventual, with: { prepareTimeout: 3m } }
`
const PASSWORDS = ['zebra-first', 'zebra-broken', 'zebra-third']

testWithVault(
  'a rotation waits for Vault and rolls back, and no secret leaves konor run',
  async (t, executable) => {
    const { home, up, agent, konor } = await startCluster(t)
    const [vault, central] = await Promise.all([startVault(t, executable), up()])
    for (const password of PASSWORDS) await vault.put('db', { password })
    writeFileSync(join(home, 'payments.yaml'), PATIENT_MANIFEST)
    await konor(['apply', '-f', 'payments.yaml', '--wait'])
    const node = await agent('n1', (await konor(['token', 'create', 'payments'])).out.trim())
    await node.waitForOutput(/central welcomed this node/)
    const rotate = (version: number, wait = ['--wait', '--timeout', '60s']) => {
      const entries = { password: { $secret: `vault://secret/db?version=${version}#password` } }
      const set = { apiVersion: 'konorkestra/v1', kind: 'ConfigSet', metadata: { path: '/teams/payments' } }
      writeFileSync(join(home, 'set.json'), JSON.stringify({ ...set, spec: { entries } }))
      return konor(['apply', '-f', 'set.json', ...wait])
    }
    await rotate(1)
    const out = join(tempDir(t), 'out')
    const script = `echo "$PASSWORD" > ${out}; case $PASSWORD in *broken) echo "login failed: $PASSWORD" >&2; exit 1;; esac; exec sleep 600`
    const flags = ['--group', 'payments', '--socket', join(home, 'n1.sock'), '--resolve', 'vault']
    const env = { ...vault.env, VAULT_TOKEN: await vault.tokenFor('secret/data/db') }
    await vault.seal()
    const run = spawnKonor(t, ['run', ...flags, '--', 'sh', '-c', script], { cwd: home, env })
    await pollUntil('the program is shown as waiting', async () =>
      /sh +waiting .*is sealed/.test((await konor(['describe', 'node', 'n1'])).out),
    )
    t.regex((await konor(['get', 'groups', '-o', 'json'])).out, /"applied": 0/)
    t.regex((await konor(['describe', 'group', 'payments'])).out, /delivered revision/)
    await vault.unseal()
    const runsWith = (password: string) =>
      run.waitUntil(
        `it runs with ${password}`,
        () => readFileSync(out, { encoding: 'utf8', flag: 'a+' }) === `${password}\n`,
      )
    await runsWith('zebra-first')
    await pollUntil('the start counts as applied', async () =>
      (await konor(['describe', 'node', 'n1', '-o', 'json'])).out.match(
        /"process": "sh",[^}]*"revision": \d/,
      ),
    )
    t.regex((await konor(['get', 'groups', '-o', 'json'])).out, /"applied": 1/)

    const broken = await rotate(2)
    t.is(broken.code, 8)
    t.regex(broken.err, /login failed: •••/)
    await runsWith('zebra-first')
    t.regex((await rotate(9)).err, /cannot resolve the secret password .*no such secret or version/)

    await vault.seal()
    await rotate(3, [])
    for (const command of ['rollout status payments --timeout 1s', 'describe group payments']) {
      let shown = ''
      const showsWhy = async (): Promise<boolean> => {
        const result = await konor(command.split(' '))
        shown = result.out + result.err
        return /waiting for the secret password .* is sealed/.test(shown)
      }
      await pollUntil(`${command} shows the reason`, showsWhy, { onTimeout: () => shown })
    }
    await runsWith('zebra-first')
    await vault.unseal()
    await runsWith('zebra-third')
    t.is((await konor(['rollout', 'status', 'payments', '--timeout', '60s'])).code, 0)
    await vault.program.kill()
    t.is((await konor(['rollout', 'undo', 'payments', '--wait', '--timeout', '60s'])).code, 0)
    await runsWith('zebra-first')

    // The agent encrypts its store, so also ask it and central for what they hold.
    const served = await konor(['read', 'payments', '--socket', join(home, 'n1.sock')])
    t.regex(served.out, /vault:\/\/secret\/db/)
    const described = await konor(['describe', 'group', 'payments', '-o', 'json'])
    const programs = [run, node, central]
    for (const program of programs) await program.stop()
    const files = readdirSync(home, { recursive: true, withFileTypes: true }).filter(entry => entry.isFile())
    const stored = files
      .map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'latin1'))
      .join('\n')
    t.true(stored.includes('login failed'), 'the search can read what central stored')
    // The program's own output is forwarded unchanged.
    const logs = programs
      .map(({ stdout, stderr }) => stdout + stderr)
      .join('\n')
      .replaceAll(/^login failed.*/gm, '')
    for (const text of [stored, logs, served.out, described.out, broken.out, broken.err])
      t.false(text.includes('zebra') || text.includes(env.VAULT_TOKEN))
  },
)
