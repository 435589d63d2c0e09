import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { GossipView } from '../../core/contract/fleet-views.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { retryingClient } from '../client/client.ts'
import { gossipMemberColumns } from '../output/columns.ts'
import { renderTable } from '../output/print.ts'
import type { Session } from '../session.ts'
import { sleep } from '../sleep.ts'
import type { CliCommand } from '../cli-command.ts'

const STATUS_ROUTE = '/api/v1/gossip'
const ROTATION_ROUTE = '/api/v1/gossip/rotation'
const POLL_MS = 500

export function declareGossip(program: CliCommand): void {
  const gossip = program
    .command('gossip')
    .summary('show gossip members or rotate the gossip key')
    .description('Show gossip members, or rotate the key that encrypts gossip packets.')
    .example('konor gossip status', 'List members and their liveness')
    .next('konor gossip status.')
  gossip
    .command('status')
    .summary('show gossip members, health and key status')
    .example('konor gossip status', 'List members, unhealthy ones first')
    .example('konor gossip status -o json', 'Include key IDs and round-trip times')
    .next('konor describe node NAME.')
    .run(async session => {
      await printGossip(session, await session.client().get<GossipView>(STATUS_ROUTE))
    })

  gossip
    .command('rotate')
    .summary('rotate the gossip key without downtime')
    .description(
      'Rotate the gossip key without downtime. Every member first installs the new key, then starts to use it, then removes the old key.',
    )
    .option('--wait', 'wait for the rotation to finish')
    .example('konor gossip rotate', 'Replace a key that may have leaked')
    .example('konor gossip rotate --wait --timeout 5m', 'Rotate in a script')
    .next('konor gossip status.')
    .run(async (session, options: { readonly wait?: boolean }) => {
      const started = await session.client().post<GossipView>(ROTATION_ROUTE)
      if (options.wait !== true) {
        session.io.note(
          `rolling out key ${started.keys.generation}; check progress with: konor gossip status`,
        )
        return printGossip(session, started)
      }
      await printGossip(session, await untilSettled(session, started.keys.generation))
    })
}

async function printGossip(session: Session, view: GossipView): Promise<void> {
  await session.print({
    data: view,
    names: view.members.map(({ node, member }) => (node === null ? `member/${member}` : `node/${node}`)),
    text: isWide =>
      `${summaryOf(view)}\n${renderTable(view.members, gossipMemberColumns, isWide)}${omittedMembersText(view)}`,
  })
}

function summaryOf({ address, preset, localHealth, detectionBoundMs, keys, counts }: GossipView): string {
  const { alive, suspect, dead, left, foreign } = counts
  const waits = keys.waitingForCount > 0 ? `, waiting for ${keys.waitingFor.join(', ')}` : ''
  const others = foreign > 0 ? `, ${foreign} not registered as nodes` : ''
  const slow = localHealth === 0 ? 'healthy' : `slow (health ${localHealth}; 0 is best)`
  return [
    `central  ${address}, ${preset}, ${slow}, detects a crash within ${detectionBoundMs / 1_000} s`,
    `key      ${keys.generation}, ${keys.phase}${waits}${keys.owed ? ', rotation pending' : ''}`,
    `members  ${alive} alive, ${suspect} suspect, ${dead} dead, ${left} left${others}`,
    '',
  ].join('\n')
}

function omittedMembersText({ membersMore }: GossipView): string {
  return membersMore === 0 ? '' : `and ${membersMore} more\n`
}

async function untilSettled(session: Session, generation: number): Promise<GossipView> {
  const { io, followTimeoutMs } = session
  const deadlineMs = nodeClock.monotonicMs() + followTimeoutMs
  const client = retryingClient(session.client(), io, followTimeoutMs, true)
  for (;;) {
    const view = await client.get<GossipView>(STATUS_ROUTE)
    if (view.keys.generation > generation || view.keys.phase === 'settled') return view
    if (nodeClock.monotonicMs() >= deadlineMs)
      throw new KonorError(
        'KONOR_CLI_TIMED_OUT',
        `key ${generation} is still ${view.keys.phase}, waiting for ${view.keys.waitingFor.join(', ')}`,
      )
    await sleep(POLL_MS)
  }
}
