import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import { type CopySource, unfinishedCopy } from '../copy-journal.ts'
import { decodeHeartbeat } from '../stream/stream-message.ts'
import type { LogService } from '../stream/log-service.ts'
import { StreamJournal } from '../stream/stream-journal.ts'
import { awaitJetStream, type JetStreamPorts } from './open-jetstream.ts'
import type { MissingJournal } from './log-streams.ts'
import type { NatsAddress } from './nats-address.ts'

/** Leaders send a heartbeat every two seconds. */
const LISTEN_MS = 5_000

/** Opens a shared journal as a copy source. Its centrals may keep running. Throws `KONOR_JOURNAL_UNFINISHED_COPY`. */
export async function openStreamToCopy(address: NatsAddress, ports: JetStreamPorts): Promise<CopySource> {
  const { service, source, isUnfinished, isEmpty } = await openStream(address, ports, noJournal)
  if (isUnfinished || isEmpty) {
    await source.journal.close()
    throw isUnfinished ? unfinishedCopy('on NATS') : noJournal(`the journal ${address.name} on NATS is empty`)
  }
  const leaderDetected = detectLeader(service, ports.clock)
  return { ...source, hasLeader: () => leaderDetected }
}

/** Opens a shared journal as a copy target. Throws `KONOR_JOURNAL_LOCKED` if it has an active leader. */
export async function openStreamToFill(address: NatsAddress, ports: JetStreamPorts): Promise<CopySource> {
  const { service, source: target, isUnfinished, isEmpty } = await openStream(address, ports)
  // A leader has always written its claim, and an unfinished copy has no leader.
  if (isEmpty || isUnfinished || !(await detectLeader(service, ports.clock))) return target
  await target.journal.close()
  throw new KonorError('KONOR_JOURNAL_LOCKED', 'the target journal has an active leader', {
    help: 'Stop all centrals that use that journal, or choose another journal with `--journal-name`.',
  })
}

function noJournal(what: string): KonorError {
  return new KonorError('KONOR_JOURNAL_MISSING', `no journal found: ${what}`, {
    help: 'Check the servers, the NATS account and `--journal-name`.',
  })
}

async function openStream(address: NatsAddress, ports: JetStreamPorts, missing?: MissingJournal) {
  const service = await awaitJetStream(address, 'konor journal copy', ports, missing)
  const journal = new StreamJournal({ service, ...ports })
  const source: CopySource = {
    journal,
    ...journal.storedBlobs(),
    checkSpace: size => service.checkSpace(size),
  }
  try {
    // An unfinished copy may have its anchor's checkpoint, but no record yet.
    if (!(await journal.isUnfinishedCopy())) await journal.reachEnd(() => service.lastSeq())
    return {
      service,
      source,
      isUnfinished: await journal.isUnfinishedCopy(),
      isEmpty: (await journal.head()).seq === 0,
    }
  } catch (thrown) {
    await journal.close()
    throw thrown
  }
}

/** Resolves to whether a leader heartbeat arrives within `LISTEN_MS`. */
function detectLeader(service: LogService, clock: Clock): Promise<boolean> {
  return new Promise<boolean>(resolve => {
    const end = (outcome: boolean): void => {
      cancel()
      stop()
      resolve(outcome)
    }
    const stop = service.listen(message => void (decodeHeartbeat(message) !== undefined && end(true)))
    const cancel = clock.startTimer(LISTEN_MS, () => end(false))
  })
}
