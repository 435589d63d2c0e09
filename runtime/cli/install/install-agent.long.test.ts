import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { type ChildProgram, killGroup } from '../../../simulations/kit/child-program.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { spawnKonor } from '../../../simulations/kit/spawn-konor.test.kit.ts'
import { startCluster } from '../../../simulations/kit/cluster.test.kit.ts'
import { PATHS } from './service-steps.ts'
import { type JoinStatus, joinStatusOf } from './join-status.ts'

function until(agent: ChildProgram, pattern: RegExp): Promise<JoinStatus> {
  return pollUntil(
    `the log matches ${pattern}`,
    () => {
      const joining = joinStatusOf(agent.stderr, !agent.running)
      return pattern.test(JSON.stringify(joining)) && joining
    },
    { onTimeout: () => agent.describe() },
  )
}

test("install reads from a real agent's log whether it joined, was rejected, exited or lost central", async t => {
  const { home, up, agent, unlinkedAgent, konor } = await startCluster(t)
  const central = await up()
  await konor(['apply', '-f', 'payments.yaml', '--wait'])
  const token = (await konor(['token', 'create', 'payments'])).out.trim()

  const first = await agent('n1', token)
  t.like(await until(first, /"joined"/), { state: 'joined', node: 'n1' })
  t.like(await until(await unlinkedAgent('n2', token), /rejected the token: \w/), { state: 'failed' })
  const without = spawnKonor(t, ['agent', '--data', 'n3', '--socket', 'n3.sock'], { cwd: home })
  t.like(await until(without, /KONOR_AGENT_NOT_JOINED/), { state: 'failed' })

  killGroup(central.pid)
  t.like(await until(first, /"unknown"/), { state: 'unknown' })
})

test('a dry run hides the token, and bad input is rejected before the machine is inspected', async t => {
  const { home, up, konor } = await startCluster(t)
  await up()
  await konor(['apply', '-f', 'payments.yaml', '--wait'])
  const token = (await konor(['token', 'create', 'payments'])).out.trim()
  const env = { KONOR_GOSSIP: '' }
  const install = (...flags: string[]) => konor(['agent', 'install', '--dry-run', ...flags], { env })
  const wasThere = existsSync(PATHS.dropIn)

  const { out, err } = await install('--token', token, '--name', 'n7')
  // The second pattern covers a checkout in a home folder, from which no service can run.
  t.regex(out + err, /--name=n7|its unit hides home directories/)
  t.false((out + err).includes(token))
  t.is(existsSync(PATHS.dropIn), wasThere)

  t.regex((await install('--token', 'nonsense')).err, /KONOR_AGENT_BAD_TOKEN/)
  t.regex((await install('--token-file', 'absent')).err, /cannot read the token in absent/)
  t.regex((await install('--token', token, '--token', token)).err, /accepts one token/)
  t.regex((await install('--token', token, '--data', 'here')).err, /--data: the service always stores/)
  writeFileSync(join(home, 'node.yaml'), 'agent: { name: n7 }')
  t.regex(
    (await install('--token', token, '--config', 'node.yaml')).err,
    /would not receive name in .*node.yaml/,
  )
  const named = await konor(['agent', 'install', '--dry-run'], { env: { ...env, KONOR_NAME: 'n7' } })
  t.regex(named.err, /would not receive KONOR_NAME/)
  t.regex((await konor(['agent', 'copy', 'there'])).err, /not the single-file executable/)
})
