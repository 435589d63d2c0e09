import { FLAG_STATUS_TITLES, flagUseSuffix, mayBeOn } from '../../../core/contract/flag-status.ts'
import type { FlagsView, FlagUse, FlagView } from '../../../core/contract/views.ts'
import { useCanEdit } from './use-edits.ts'
import { TurnOffFlag } from './turn-off-flag.tsx'
import { useResource } from '../../data/resource.ts'
import { keyHref, namesText } from '../../parts/format-text.ts'
import { LinkList } from '../../parts/links.tsx'
import { Heading, Loaded } from '../../parts/panel.tsx'
import { LongTable } from '../../parts/table.tsx'

/** Groups shown per cell. The rest are folded. */
const GROUPS_SHOWN = 5

/** Shows every flag with the groups in which it is on. Each group links to the ConfigSet that decides. */
export function FlagsPage() {
  const flags = useResource<FlagsView>('/flags')
  return (
    <>
      <Heading title="Flags" />
      <Loaded of={flags}>
        {({ items, incomplete = false, hidden }) => (
          <>
            {incomplete && (
              <p class="note warn">
                This list is incomplete, because it reached a limit. <code>konor flag ls PATH</code> lists the
                flags below one path.
              </p>
            )}
            {hidden !== undefined && (
              <p class="note">
                This list omits groups with layers that you may not read: {namesText(hidden)}.
              </p>
            )}
            <LongTable
              caption="Flags"
              empty={
                <>
                  No flags yet. Import some with <code>konor config import PATH FILE --as flagd</code>.
                </>
              }
              rows={items}
              isAll={!incomplete}
              keyOf={({ key }) => key}
              searchTextOf={({ key, paths, groups }) =>
                [key, ...paths, ...groups.map(({ group }) => group)].join(' ')
              }
              columns={[
                { title: 'Flag', cell: flag => <FlagName flag={flag} /> },
                ...FLAG_STATUS_TITLES.map(([status, title]) => ({
                  title,
                  cell: ({ key, groups }: FlagView) => (
                    <Groups name={key} uses={groups.filter(use => use.status === status)} />
                  ),
                })),
              ]}
            />
            <p class="quiet">
              Select a group to open the ConfigSet that sets its flag. Sealed flags are not listed.
            </p>
          </>
        )}
      </Loaded>
    </>
  )
}

function FlagName({ flag: { key: name, paths, groups } }: { readonly flag: FlagView }) {
  return (
    <div>
      <code>{name}</code>
      {groups.length === 0 && (
        <div class="quiet">
          only declared in <LinkList names={paths} hrefOf={path => keyHref(path, name)} />
        </div>
      )}
    </div>
  )
}

function Groups({ name, uses }: { readonly name: string; readonly uses: readonly FlagUse[] }) {
  const canEdit = useCanEdit()
  if (uses.length === 0) return null
  const lines = uses.map(use => (
    <div key={`${use.group}${flagUseSuffix(use)}`}>
      <a href={keyHref(use.from, name)}>{use.group}</a>
      <span class="quiet">{flagUseSuffix(use)}</span>{' '}
      {canEdit && mayBeOn(use) && <TurnOffFlag path={use.from} name={name} />}
    </div>
  ))
  return (
    <div class="flag-groups">
      {lines.slice(0, GROUPS_SHOWN)}
      {lines.length > GROUPS_SHOWN && (
        <details>
          <summary>{lines.length - GROUPS_SHOWN} more</summary>
          {lines.slice(GROUPS_SHOWN)}
        </details>
      )}
    </div>
  )
}
