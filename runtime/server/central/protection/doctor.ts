import type { Digest } from '../../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { CentralCode } from '../../../core/contract/protection-codes.ts'
import type { DoctorView } from '../../../core/contract/protection-views.ts'
import { groupAddress } from '../../../../actors/domain/addresses.ts'
import type { Reader } from '../../../core/governance/vocabulary.ts'
import { contextOf } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { Pause } from '../../../core/contract/reads.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import { isLikelySecret } from '../../../core/manifest/detect-secrets.ts'
import type { Entries } from '../../../core/manifest/manifest-document.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { formatNames } from '../../../lib/text/format-names.ts'
import { visibleText } from '../../../lib/text/printable-text.ts'
import { Assessment, bySeverity, liveGroups } from './assessment.ts'
import { CENTRAL_RULES, type CentralFacts, type CentralSetup } from './central-rules.ts'

const SECRET_SCAN_MS_MAX = 5_000
const NAMES_MAX = 5

export interface DoctorSources {
  readonly state: { readonly view: StateView }
  readonly blobs: { get(digest: Digest): Promise<Entries> }
  readonly clock: Clock
  readonly version: string
  /** A simulated or read-only central has none. */
  readonly setup?: (() => CentralSetup) | undefined
}

/** Assesses the named groups, or else central and every group. Throws `KONOR_ENGINE_NOT_FOUND` for an unknown name. */
export async function runDoctor(
  sources: DoctorSources,
  reader: Reader,
  names: readonly string[],
  pause: Pause = async () => {},
): Promise<DoctorView> {
  const { state, clock, version } = sources
  const isListed = (name: string): boolean => reader.mayList(groupAddress(name))
  const unknown = names.find(name => !isListed(name) || groupNamed(state.view, name) === undefined)
  if (unknown !== undefined)
    throw new KonorError(
      'KONOR_ENGINE_NOT_FOUND',
      `group ${unknown} not found, or your roles do not allow you to view it`,
    )
  const wanted =
    names.length > 0
      ? [...new Set(names)]
      : liveGroups(state.view)
          .map(({ name }) => name)
          .filter(isListed)
  const assessment = new Assessment(state.view, { wallMs: clock.wallMs(), version, reader })
  const groups: DoctorView['groups'][number][] = []
  const skipped: string[] = []
  for (const name of wanted.filter(one => assessment.mayRead(one))) {
    await pause()
    const group = groupNamed(state.view, name)
    if (group === undefined) continue
    groups.push({ name, protection: assessment.of(group), evidence: assessment.evidenceOf(group) })
    const hidden = group.after?.groups.filter(one => !assessment.mayRead(one)) ?? []
    if (hidden.length > 0)
      skipped.push(`a group that ${name} comes after: your roles do not allow you to read it`)
  }
  const unreadable = wanted.filter(one => !assessment.mayRead(one))
  if (unreadable.length > 0)
    skipped.push(
      `${formatNames(unreadable, NAMES_MAX)}: your roles allow you to list these groups, but not to read them`,
    )
  if (names.length > 0) return { groups, central: [], skipped }
  if (reader.isStrict) skipped.push('central and the groups of other teams: only operators may read them')
  const central = reader.isStrict ? { central: [], skipped: [] } : await checkCentral(sources, reader, pause)
  return { groups, central: central.central, skipped: [...skipped, ...central.skipped] }
}

async function checkCentral(
  sources: DoctorSources,
  reader: Reader,
  pause: Pause,
): Promise<Omit<DoctorView, 'groups'>> {
  const setup = sources.setup?.()
  if (setup === undefined) return { central: [], skipped: ['central: it is read-only'] }
  const { plainSecrets, unscanned } = await findPlainSecrets(sources, reader, pause)
  const facts: CentralFacts = {
    ...setup,
    plainSecrets,
    view: sources.state.view,
    wallMs: sources.clock.wallMs(),
  }
  const found = (Object.keys(CENTRAL_RULES) as CentralCode[]).flatMap(code => {
    const verdict = CENTRAL_RULES[code](facts)
    return verdict ? { code, ...verdict } : []
  })
  const skipped = [
    ...(setup.nats ? ['backups: central does not track those of a journal on NATS'] : []),
    ...(unscanned > 0
      ? [`unsealed secrets in ${unscanned} ConfigSets: they are hidden from you, or the search took too long`]
      : []),
  ]
  return { central: bySeverity(found), skipped }
}

async function findPlainSecrets({ state, blobs, clock }: DoctorSources, reader: Reader, pause: Pause) {
  const untilMs = clock.monotonicMs() + SECRET_SCAN_MS_MAX
  const plainSecrets: CentralFacts['plainSecrets'][number][] = []
  let unscanned = 0
  for (const { path, head } of state.view.list('configset').map(record => contextOf(record))) {
    if (head.deleted) continue
    const isScanned = reader.may('viewer', path) && clock.monotonicMs() < untilMs
    if (!isScanned) unscanned++
    for (const [key, value] of Object.entries(isScanned ? await blobs.get(head.digest) : {})) {
      if (isLikelySecret(key, value)) plainSecrets.push({ path, key: visibleText(key) })
      await pause()
    }
  }
  return { plainSecrets, unscanned }
}
