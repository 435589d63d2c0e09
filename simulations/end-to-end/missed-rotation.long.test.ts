import { join } from 'node:path'
import test from 'ava'
import { CrashCluster } from '../crash/crash-cluster.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { spawnKonor } from '../kit/spawn-konor.test.kit.ts'

test.serial(
  'without central, a node that missed two rotations rejoins, and a removed node cannot',
  async t => {
    t.timeout(5 * 60_000)
    const groups = [{ name: 'web', uses: 'eventual' }]
    const cluster = await CrashCluster.start(t, {
      groups,
      nodes: 3,
      processesPerNode: 0,
      agent: ['--log-level', 'debug'],
    })
    const { control, agents, central } = cluster
    const [holder, offline, removed] = agents
    if (!holder || !offline || !removed) return t.fail()
    const until = (what: string, check: () => unknown): Promise<unknown> =>
      pollUntil(what, check, {
        timeoutMs: 90_000,
        onTimeout: () =>
          [central, ...agents].map(({ name, log }) => `${name}\n${log.slice(-4_000)}`).join('\n'),
      })
    const limitOf = async ({ name }: { readonly name: string }): Promise<string> =>
      (await cluster.konor('read', 'web', 'limit', '--socket', cluster.socketOf(name))).stdout.trim()
    const count = (text: string, words: string): number => text.split(words).length - 1
    const rotated = (times: number): Promise<unknown> =>
      until(
        `${times} rotations are through`,
        () => count(central.log, 'gossip key rotation advanced') >= 3 * times,
      )

    await control.put('/web/limit', 1)
    for (const agent of agents) {
      await until(`${agent.name} reads 1`, async () => (await limitOf(agent)) === '1')
      await until(`${agent.name} is a member`, () => agent.log.includes('joined gossip through a member'))
    }
    // Stop gracefully, so that the agents persist their peers' addresses.
    await Promise.all([offline.program.stop(), removed.program.stop()])
    t.is((await cluster.konor('gossip', 'rotate')).code, 0)
    await rotated(1)
    t.is((await cluster.konor('node', 'remove', removed.name)).code, 0)
    await rotated(2)

    // The key envelopes survive a restart of central and of the member that holds them.
    await central.restart()
    await until(
      'the peer with the envelope reconnects',
      () => count(holder.log, 'central welcomed this node') >= 2,
    )
    await control.put('/web/limit', 2)
    const { committed } = await control.group('web')
    const isProved = (line: string): boolean =>
      line.includes('"cause":"proved"') && line.includes(`"revision":${committed?.revision}`)
    await until('the peer has the signed revision', () => holder.log.split('\n').some(isProved))
    await central.kill()
    await holder.program.stop()
    const address = /"gossip":"([^"]+)"/.exec(holder.log)?.[1] ?? ''
    const place = ['--data', join(cluster.directory, holder.name), '--socket', cluster.socketOf(holder.name)]
    spawnKonor(t, ['agent', ...place, '--gossip', address])

    removed.start()
    await until('the removed node logs why it cannot join', () =>
      removed.log.includes('is locked out of gossip'),
    )
    offline.start()
    await until('the other serves what the group committed', async () => (await limitOf(offline)) === '2')
    t.regex(offline.log, /received gossip keys from a member/)
    t.notRegex(removed.log, /received gossip keys from a member/)
    t.is(await limitOf(removed), '1')
  },
)
