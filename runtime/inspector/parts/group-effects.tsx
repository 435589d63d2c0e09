import { withNodeScopeNames, noEffectText } from '../../core/contract/value-text.ts'
import type { DiffView } from '../../core/contract/views.ts'
import { EntryChanges } from './diff.tsx'
import { namesText } from './format-text.ts'

/** Maximum number of distinct diffs, and of names per diff. */
const SHOWN_MAX = 20

interface GroupEffectsProps {
  readonly diff: DiffView
  readonly isSecret?: (key: string) => boolean
}

/** Shows the effective change in each group, starting with the groups in which nothing changes. */
export function GroupEffects({ diff, isSecret = () => false }: GroupEffectsProps) {
  const { hidden = [] } = diff
  const sections = sectionsOf(diff)
  const unaffected = sections.filter(({ changes }) => changes.length === 0)
  const affected = sections.filter(({ changes }) => changes.length > 0)
  const omitted = (all: readonly Section[]): string =>
    namesText(all.slice(SHOWN_MAX).flatMap(({ names }) => names))
  return (
    <>
      {unaffected.slice(0, SHOWN_MAX).map(({ names, overriddenBy }) => (
        <p key={names[0]} class={overriddenBy === undefined ? 'quiet' : undefined}>
          {overriddenBy === undefined
            ? `No values change in ${namesText(names, SHOWN_MAX)}.`
            : `This change has ${noEffectText(namesText(names, SHOWN_MAX), overriddenBy)}.`}
        </p>
      ))}
      {unaffected.length > SHOWN_MAX && <p>It also has {noEffectText(omitted(unaffected))}.</p>}
      {affected.slice(0, SHOWN_MAX).map(({ names, changes }) => (
        <section key={names[0]}>
          <h3>{namesText(names, SHOWN_MAX)}</h3>
          <EntryChanges changes={changes} isSecret={isSecret} />
        </section>
      ))}
      {affected.length > SHOWN_MAX && <p class="quiet">Values also change in {omitted(affected)}.</p>}
      {hidden.length > 0 && (
        <p class="quiet">
          The changes in {namesText(hidden)} are hidden, because you cannot read all of their ConfigSets.
        </p>
      )}
    </>
  )
}

type Section = DiffView['groups'][number] & { readonly names: string[] }

/** Groups with identical changes share one section, so that a group that differs stands out. */
function sectionsOf(diff: DiffView): readonly Section[] {
  const sections = new Map<string, Section>()
  for (const { name, ...effect } of withNodeScopeNames(diff)) {
    const key = JSON.stringify([effect.changes, effect.overriddenBy])
    const section = sections.get(key) ?? { ...effect, names: [] }
    section.names.push(name)
    sections.set(key, section)
  }
  return [...sections.values()]
}
