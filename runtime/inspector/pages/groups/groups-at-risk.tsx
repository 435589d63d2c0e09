import type { OverviewView } from '../../../core/contract/overview-views.ts'
import type { DoctorView } from '../../../core/contract/protection-views.ts'
import { useResource } from '../../data/resource.ts'
import { LiveOnly } from '../../parts/action.tsx'
import { groupHref, plural } from '../../parts/format-text.ts'
import { GroupLink, LinkList } from '../../parts/links.tsx'
import { Heading, Loaded } from '../../parts/panel.tsx'
import { Shape } from '../../parts/status.tsx'
import { LongTable } from '../../parts/table.tsx'
import { Time } from '../../parts/time.tsx'

export const AT_RISK_HREF = '/groups?findings=fail'
const MEANING = 'would commit a bad change, or cannot commit any change'

/** The overview's line about the groups with a `fail`. */
export function AtRiskLine({ groups: { atRisk } }: OverviewView) {
  if (atRisk === undefined || atRisk.count === 0) return null
  const { count, names } = atRisk
  return (
    <p class="at-risk">
      <Shape tone="warn" />
      <span>
        {plural(count, 'group')} {MEANING}:{' '}
        {count > names.length ? (
          <a href={AT_RISK_HREF} data-now>
            list them
          </a>
        ) : (
          <LinkList names={names} hrefOf={groupHref} />
        )}
      </span>
    </p>
  )
}

export function GroupsAtRiskPage() {
  return (
    <>
      <Heading title="Groups at risk" aside={<a href="/groups">All groups</a>} />
      <LiveOnly what="The findings of all groups">
        <GroupsAtRisk />
      </LiveOnly>
    </>
  )
}

function GroupsAtRisk() {
  // The doctor also searches all values for secrets, which is too much work to repeat after each event.
  const doctor = useResource<DoctorView>('/doctor', { hasOwnPointInTime: true })
  return (
    <Loaded of={doctor}>
      {({ groups }) => (
        <>
          <p>
            Each of these groups {MEANING}. A group’s page has its fixes.{' '}
            <span class="quiet">
              Checked at <Time at={new Date(doctor.atMs).toISOString()} />.
            </span>
          </p>
          <LongTable
            caption="Groups at risk"
            empty="No group that you may read has a failing finding."
            rows={groups
              .map(({ name, protection }) => ({
                name,
                fails: protection.filter(one => one.level === 'fail'),
              }))
              .filter(({ fails }) => fails.length > 0)}
            isAll
            keyOf={({ name }) => name}
            searchTextOf={({ name, fails }) => [name, ...fails.map(({ text }) => text)].join(' ')}
            statesOf={({ fails }) => [...new Set(fails.map(({ code }) => code))]}
            columns={[
              {
                title: 'Group',
                cell: ({ name }) => (
                  <span class="unbroken">
                    <GroupLink name={name} />
                  </span>
                ),
              },
              {
                title: 'Findings',
                cell: ({ fails }) => (
                  <div class="fail-list">
                    {fails.map(({ code, text }) => (
                      <div key={`${code} ${text}`}>
                        <code>{code}</code> <span class="quiet">{text}.</span>
                      </div>
                    ))}
                  </div>
                ),
              },
            ]}
          />
        </>
      )}
    </Loaded>
  )
}
