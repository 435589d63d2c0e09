import type { DiffView } from '../../control/reads.ts'
import { declaredSet } from '../../engine/documents-to-changes.ts'
import type { SealingLeader } from '../../engine/leader.ts'
import { looksSecret } from '../../manifest/looks-secret.ts'
import { isSealed } from '../../sealing/sealed-value.ts'
import { withBlobs } from './preview.ts'
import { breathe } from './refuse-refuted.ts'

/** Keys that a warning names. */
const NAMED_MAX = 20
/** Entries that are looked at in one go: everything else goes on in between. */
const LOOKED_AT_ONCE = 500

interface SetOf {
  readonly path: string
  readonly entries: Readonly<Record<string, unknown>>
}

/** Warns of entries that look like secrets and are not sealed, a sentence for each path. */
export async function plainSecrets(sets: readonly SetOf[]): Promise<readonly string[]> {
  const warnings: string[] = []
  let looked = 0
  for (const { path, entries } of sets) {
    const found: string[] = []
    for (const [key, value] of Object.entries(entries)) {
      if (looksSecret(key, value)) found.push(key)
      if (++looked % LOOKED_AT_ONCE === 0) await breathe()
    }
    if (found.length > 0) warnings.push(warningOf(path, found))
  }
  return warnings
}

/** The same of what was written just now: its schema may have had it sealed, or it was sealed before. */
export async function plainSecretsLeft(
  leader: SealingLeader,
  written: readonly SetOf[],
): Promise<readonly string[]> {
  const left: SetOf[] = []
  for (const { path, entries } of written) {
    if ((await plainSecrets([{ path, entries }])).length === 0) continue
    const now = await withBlobs(leader, preparation => declaredSet(preparation, path).entries)
    const plain = Object.entries(entries).filter(([key]) => Object.hasOwn(now, key) && !isSealed(now[key]))
    left.push({ path, entries: Object.fromEntries(plain) })
  }
  return plainSecrets(left)
}

/** A difference that also warns of what it would leave in plain. */
export async function withPlainSecrets(diff: DiffView): Promise<DiffView> {
  const found = await plainSecrets(
    diff.sets.map(({ path, changes }) => ({
      path,
      entries: Object.fromEntries(changes.map(({ key, after }) => [key, after])),
    })),
  )
  return found.length === 0 ? diff : { ...diff, warnings: [...(diff.warnings ?? []), ...found] }
}

function warningOf(path: string, keys: readonly string[]): string {
  const more = keys.length > NAMED_MAX ? ` and ${keys.length - NAMED_MAX} more` : ''
  const look = keys.length === 1 ? 'looks like a secret' : 'look like secrets'
  const names = `${keys.slice(0, NAMED_MAX).join(', ')}${more}`
  return `nothing seals ${names} of ${path}, which ${look}: konor config set ${path} KEY=VALUE --seal`
}
