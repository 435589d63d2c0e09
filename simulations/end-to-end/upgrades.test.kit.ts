import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import type { UpgradeView } from '../../runtime/core/contract/upgrade-views.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { startPlatform } from './platform.test.kit.ts'

/**
 * One release of a module. Its apply logs the effect, blocks while the world has the file `hold-NAME`, and fails if it
 * has `fail-NAME-RELEASE`. From release 4, its plan replaces the resource.
 */
const scripts = (world: string, release: number) => ({
  'm/plan': `#!/bin/sh
if [ ! -e "$KONOR_STATE" ]; then echo add db
elif [ "$(cat "$KONOR_STATE")" != ${release} ]; then echo ${release < 4 ? 'change' : 'replace'} db; fi
`,
  'm/apply': `#!/bin/sh
echo "$KONOR_NAME ${release}" >>${world}/effects
echo half >"$KONOR_STATE"
touch ${world}/in-$KONOR_NAME-${release}
while [ -e ${world}/hold-$KONOR_NAME ]; do sleep 0.1; done
if [ -e ${world}/fail-$KONOR_NAME-${release} ]; then echo "the migration broke" >&2; exit 1; fi
echo ${release} >"$KONOR_STATE"
`,
  'm/destroy': '#!/bin/sh\nrm "$KONOR_STATE"\n',
  'm/outputs': `#!/bin/sh\necho '{ "release": ${release} }'\n`,
})

/**
 * Starts a real central and runner, and the offer `db` with the deployments `/shop/NAME`. The first is an early
 * adopter.
 */
export async function startUpgrades(t: ExecutionContext, policy: object, names: readonly string[]) {
  const platform = await startPlatform(t, 'script')
  const { apply, ask, until, world } = platform
  const file = (name: string): string => join(world.folder, name)
  const release = (number: number) =>
    apply(
      'Offer',
      { name: 'db' },
      {
        engines: [{ script: 'm', runners: 'runners' }],
        files: scripts(world.folder, number),
        upgrade: { policy: 'careful' },
      },
    )
  const expectExit = async (code: number, commandLine: string): Promise<string> => {
    const ran = await platform.konor(commandLine.split(' '))
    t.is(ran.code, code, `${commandLine}: ${ran.out}${ran.err}`)
    return ran.out + ran.err
  }
  await apply('Policy', { name: 'careful' }, { uses: 'gradual', with: policy })
  await release(1)
  const firstRunner = await platform.runner('r1', 'runners')
  const [earlyAdopter, ...others] = names
  await expectExit(0, `deploy db /shop/${earlyAdopter} --upgrade first --wait`)
  for (const name of others)
    await platform.ended(await apply('Deployment', { path: `/shop/${name}` }, { uses: 'db' }))
  return {
    ...platform,
    firstRunner,
    release,
    expectExit,
    put: (name: string): void => writeFileSync(file(name), ''),
    take: (name: string): void => rmSync(file(name)),
    appears: (name: string) =>
      pollUntil(`there is ${name}`, () => existsSync(file(name)), { timeoutMs: 90_000 }),
    upgrade: (what: string, holds: (found: UpgradeView) => boolean) =>
      until(what, () => ask<UpgradeView>('GET', 'catalog/db/rollout'), holds),
  }
}
