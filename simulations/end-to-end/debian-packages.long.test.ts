// Tests the Debian packages on a machine with real systemd.
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { PACKAGES_FOLDER, missingPackages } from '../kit/packages.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { bootSystemdMachine, missingForSystemdMachine } from '../kit/systemd-machine.test.kit.ts'
import { tempDir } from '../kit/temp-dir.test.kit.ts'
import { testWithout } from '../kit/test-with.test.kit.ts'

const TEST_TIMEOUT_MS = 20 * 60_000
const START_TIMEOUT_MS = 120_000
const GROUP =
  '{ apiVersion: konorkestra/v1, kind: Group, metadata: { name: shop }, spec: { sets: [/shop], policy: eventual } }'
const READ = 'konor read shop greeting --socket /run/konor/konor.sock'

const missing = missingForSystemdMachine() ?? missingPackages
const withSystemd = missing === undefined ? test : testWithout(missing)

withSystemd(
  'services keep their data when a package is reinstalled or replaced',
  async (t: ExecutionContext) => {
    t.timeout(TEST_TIMEOUT_MS)
    const folder = tempDir(t)
    cpSync(PACKAGES_FOLDER, join(folder, 'dist'), { recursive: true })
    const { shell } = await bootSystemdMachine(t, folder)
    const install = (name: string): Promise<string> =>
      shell(`apt-get install --yes --reinstall /mnt/dist/${name}_*.deb`)
    const until = (line: string): Promise<string> =>
      pollUntil(`\`${line}\` succeeds`, () => shell(`${line} || { sleep 1; false; }`), {
        timeoutMs: START_TIMEOUT_MS,
      })
    const pidOf = (unit: string): Promise<string> =>
      shell(`systemctl show --value --property=MainPID ${unit}`)

    await install('konorkestra')
    t.is(await pidOf('konor'), '0\n', 'the package starts nothing')
    await shell('systemctl enable --now konor')
    await until('konor get nodes')
    await shell(`konor config set /shop greeting=hello; echo '${GROUP}' | konor apply --wait -f -`)
    await shell(
      'konor token create shop >token; konor agent install --token-file token --name n1 --timeout 2m',
    )
    t.is(await until(READ), 'hello\n')
    t.is(await shell('stat --format=%U /var/lib/konor /var/lib/konor-agent'), 'konor\nkonor-agent\n')
    // Without the token, the agent can only reconnect with the identity in its data directory.
    await shell('rm token /etc/konor/token')

    const [central, agent] = [await pidOf('konor'), await pidOf('konor-agent')]
    await install('konorkestra')
    t.is(await until('konor config get /shop/greeting'), 'hello\n')
    t.is(await until(READ), 'hello\n')
    t.not(await pidOf('konor'), central)
    t.not(await pidOf('konor-agent'), agent)
    await shell('konor config set /shop greeting=hi --wait')
    await until(`${READ} | grep -x hi`)

    // The packages conflict, so the agent package removes central. The agent serves the value from its own data.
    await install('konorkestra-agent')
    t.is(await pidOf('konor'), '0\n')
    t.is(await until(READ), 'hi\n')
    t.is(await shell('systemctl is-enabled konor-agent'), 'enabled\n')

    await install('konorkestra')
    await shell('systemctl enable --now konor')
    t.is(await until('konor config get /shop/greeting'), 'hi\n')
    await shell('konor config set /shop greeting=welcome --wait')
    await until(`${READ} | grep -x welcome`)

    // The unit of the manual's first page runs beside the machine's own agent.
    await shell(`cp -R /usr/lib/konorkestra/docs/examples/first-service /opt/shop; cd /opt/shop
      ln -s /usr/lib/konorkestra/node /usr/local/bin/node; cp shop.service /etc/systemd/system/
      echo LIMIT=100 >.env; konor init store .env | grep -m1 -o '^KONOR_TOKEN=[^ ]*' >/etc/shop.env
      systemctl enable --now shop`)
    await until(
      `node -e 'fetch("http://127.0.0.1:3000").then(r => r.text()).then(console.log)' | grep limit=100`,
    )
    await shell('systemctl stop shop')
    t.is(await shell('systemctl show --value --property=Result shop'), 'success\n')
  },
)
