import { join } from 'node:path'
import { EndedSessions } from '../api/sessions/ended-sessions.ts'
import { Sessions } from '../api/sessions/sessions.ts'
import type { Clock } from '../ports/clock.ts'
import type { Random } from '../ports/random.ts'
import { readIfThere, writeSecret } from './keys/secret-file.ts'

const ENDED_FILE = 'ended-sessions'

/** Sessions of browsers that outlive this process: sealed with what the cluster keeps, the ended ones in a file. */
export function openSessions(
  dataDir: string,
  secret: Uint8Array,
  clock: Clock,
  random: Random,
  openEnded: (saved: string, save: (text: string) => Promise<void>) => EndedSessions = (saved, save) =>
    new EndedSessions(clock, saved, save),
): Sessions {
  const saved = Buffer.from(readIfThere(join(dataDir, ENDED_FILE)) ?? []).toString('utf8')
  const ended = openEnded(saved, text => writeSecret(dataDir, ENDED_FILE, Buffer.from(text)))
  return new Sessions({ secret, clock, random, ended })
}
