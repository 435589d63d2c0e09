import { join } from 'node:path'
import { EndedSessions } from '../api/sessions/ended-sessions.ts'
import { Sessions } from '../api/sessions/sessions.ts'
import type { Clock } from '../ports/clock.ts'
import type { Random } from '../ports/random.ts'
import type { Control } from '../control/control.ts'
import type { Leader } from '../engine/leader.ts'
import type { PresetName } from '../gossip/core/config.ts'
import type { Kind } from '../kinds/kind.ts'
import { KINDS } from '../kinds/kinds.ts'
import { parseManifests } from '../manifest/parse-manifests.ts'
import type { Logger } from '../ports/logger.ts'
import { Rehearsals } from '../rehearsals/rehearsals.ts'
import type { Rehearser } from '../rehearsals/rehearsal-outcome.ts'
import { readIfThere, writeSecret } from './keys/secret-file.ts'
import { newId } from './writes/writes-context.ts'
import { rehearsalScene } from './reads/rehearsal-scene.ts'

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

interface Options {
  readonly rehearser?: Rehearser
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly version: string
  readonly gossipPreset?: PresetName
  readonly kinds?: readonly Kind[]
}

/**
 * The rehearsals of this central: the cluster that they play on is what its journal knows at their beginning.
 */
export function openRehearsals(
  { rehearser, clock, random, logger, version, gossipPreset: gossip, kinds = KINDS }: Options,
  leader: Pick<Leader, 'view'>,
  control: Control,
): Rehearsals | undefined {
  if (rehearser === undefined) return undefined
  return new Rehearsals({
    rehearser,
    clock,
    logger,
    version,
    newId: () => newId(clock, random),
    async sceneOf(sources, principal) {
      const documents = parseManifests(sources, kinds)
      const { diff } = await control.preview(sources, { principal, scopes: ['read'] })
      const scene = rehearsalScene(leader.view, documents, diff)
      return gossip === undefined ? scene : { ...scene, topology: { ...scene.topology, gossip } }
    },
  })
}
