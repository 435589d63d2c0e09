import { useEffect, useState } from 'preact/hooks'
import { INSPECTOR_SECTIONS, type InspectorSection } from '../../core/contract/inspector-sections.ts'
import { NEED_TONES } from '../../core/contract/need-kinds.ts'
import { useNeeds } from '../data/needs.ts'
import { session, signOut } from '../data/session.ts'
import { useStore } from '../data/store.ts'
import { ShortcutsHelp } from './shortcuts.tsx'
import { sectionOf } from './pages.tsx'
import { useRoute } from './route.ts'
import { Search } from './search.tsx'
import { ThemeChoice } from './theme.tsx'
import { useUsedSections } from './used-sections.ts'

/** The sidebar. In a narrow window it collapses to one line with a menu button. */
export function Navigation() {
  const route = useRoute()
  const who = useStore(session)
  const [isUnfolded, setUnfolded] = useState(false)
  const current = sectionOf(route.path)
  const used = useUsedSections(route.path)
  const sections = INSPECTOR_SECTIONS.filter(one => one === current || used.includes(one))
  useEffect(() => setUnfolded(false), [route])
  useEffect(() => {
    document.querySelector('.frame [aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'center' })
  }, [current, isUnfolded])
  return (
    <nav class={isUnfolded ? 'frame unfolded' : 'frame'} aria-label="Main">
      <strong class="brand">Konorkestra</strong>
      <Search />
      <button type="button" class="menu" aria-expanded={isUnfolded} onClick={() => setUnfolded(!isUnfolded)}>
        Menu
      </button>
      <div class="sections">
        {[...Map.groupBy(sections, ({ area }) => area)].map(([area, members]) => (
          <div key={area}>
            {area !== '' && <span aria-hidden="true">{area}</span>}
            <ul aria-label={area || undefined}>
              {members.map(one => (
                <SectionLink key={one.path} section={one} isCurrent={one === current} />
              ))}
            </ul>
          </div>
        ))}
      </div>
      <footer>
        <span>
          {who?.name} {who?.role === 'viewer' && '(read-only)'}
        </span>
        <button type="button" onClick={signOut}>
          Sign out
        </button>
        <ThemeChoice />
        <ShortcutsHelp />
      </footer>
    </nav>
  )
}

function SectionLink({
  section,
  isCurrent,
}: {
  readonly section: InspectorSection
  readonly isCurrent: boolean
}) {
  return (
    <li>
      <a href={section.path} aria-current={isCurrent ? 'page' : undefined}>
        {section.title}
      </a>
      {section.path === '/' && <NeedsCount />}
    </li>
  )
}

/** Rendered outside the link, so that the link's accessible name stays fixed. */
function NeedsCount() {
  const items = useNeeds().data?.items ?? []
  const tones = items.map(({ kind }) => NEED_TONES[kind])
  const mostSevere = (['bad', 'waits', 'warn'] as const).find(tone => tones.includes(tone))
  if (mostSevere === undefined) return null
  return (
    <span class="count" data-tone={mostSevere}>
      {items.length}
      <span class="unseen"> to review</span>
    </span>
  )
}
