import { EngineFailure } from '../engine.ts'
import type { Checkpoint } from './checkpoint.ts'
import { addressOf, isRealResource } from './events.ts'

const LISTED_MAX = 20

/** Turns URNs, or the addresses that plans show, into flags. Pulumi would ignore a URN that matches nothing. */
export function replaceFlags(given: readonly string[], { checkpoint }: Checkpoint): readonly string[] {
  const resources = (checkpoint.latest?.resources ?? []).filter(({ urn, custom }) =>
    isRealResource(urn, custom),
  )
  const urns = [...new Set(resources.map(({ urn }) => urn))]
  return given.map(address => {
    const found = urns.filter(urn => urn === address || addressOf(urn) === address)
    if (found.length === 1) return `--replace=${found[0]}`
    const [summary, choices] =
      found.length === 0
        ? ['--replace matches no resource of this deployment', urns.map(addressOf)]
        : ['--replace matches several resources', found]
    const detail =
      choices.length === 0
        ? 'It has no resources yet. Deploy it without --replace'
        : `Use one of: ${choices.slice(0, LISTED_MAX).join(', ')}`
    throw new EngineFailure([{ address, summary, detail }])
  })
}
