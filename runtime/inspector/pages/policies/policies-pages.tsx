import { useState } from 'preact/hooks'
import type { StateConfig } from '../../../../actors/domain/statechart.ts'
import type { GroupView, PolicyView } from '../../../core/contract/views.ts'
import { useAll } from '../../app/list.ts'
import { useRoute, withQuery } from '../../app/route.ts'
import { Statechart } from '../../statechart/statechart.tsx'
import { useResource } from '../../data/resource.ts'
import { Heading, Loaded, Panel } from '../../parts/panel.tsx'
import { PolicySteps } from '../../parts/policy-steps.tsx'
import { Reason } from '../../parts/status.tsx'
import { ContinueRollout } from '../../parts/control-button.tsx'
import { namesText, valueText } from '../../parts/format-text.ts'
import { Draft } from './draft.tsx'
import { ManagedBy, policyHref } from './edit-policy.tsx'
import { manifestOf } from './draft-text.ts'
import { Guarantees, type Playback, highlightOf } from './guarantees.tsx'
import { StepLink, GroupLink } from '../../parts/links.tsx'
import { ListTable } from '../../parts/table.tsx'

/** Maximum number of groups named next to the statechart. The rest are only counted. */
const GROUPS_SHOWN_MAX = 12

export function PoliciesPage() {
  const policies = useAll<PolicyView>('/policies')
  return (
    <>
      <Heading title="Policies" aside={<StepLink href="/begin/policy">New policy</StepLink>} />
      <ListTable
        of={policies}
        caption="Policies"
        empty="No policies."
        keyOf={({ name }) => name}
        searchTextOf={({ name, uses }) => `${name} ${uses}`}
        columns={[
          {
            title: 'Policy',
            cell: ({ name }) => <a href={policyHref(name)}>{name}</a>,
          },
          { title: 'Based on', cell: ({ uses }) => uses },
          {
            title: 'Origin',
            cell: ({ builtIn, source }) =>
              builtIn ? 'built-in' : source ? `source ${source.name}` : 'this cluster',
          },
        ]}
      />
    </>
  )
}

export function PolicyPage({ name }: { readonly name: string }) {
  const route = useRoute()
  const policy = useResource<PolicyView>(policyHref(name))
  const groups = useAll<GroupView>('/groups', {
    changesContinuously: ({ items }) => items.some(one => isRollingOutWith(name, one)),
  })
  const isDraft = route.query.has('draft')
  const isEditable = policy.data?.builtIn === false && policy.data.source === undefined
  const other = (
    <>
      <a href={withQuery(route, { draft: isDraft ? null : 'open' })}>
        {isDraft ? 'Back to the policy' : 'Edit a draft'}
      </a>
      {isEditable && !isDraft && <StepLink href={`${policyHref(name)}/edit`}>Edit options</StepLink>}
    </>
  )
  return (
    <>
      <Heading title={name} kind={isDraft ? 'policy draft' : 'policy'} aside={other} />
      <Loaded of={policy}>
        {found =>
          isDraft ? (
            <Draft policy={found} groups={groups.data?.items ?? []} />
          ) : (
            <Declared policy={found} groups={groups.data?.items} />
          )
        }
      </Loaded>
    </>
  )
}

function isRollingOutWith(policy: string, { rollout }: GroupView): boolean {
  return rollout?.policy === policy
}

/** A rollout that has proceeded to `then` has only the last steps. One that predates an edit may have other steps. */
function groupsAtStep({ name, steps = [] }: PolicyView, groups: readonly GroupView[], step: number) {
  const names = groups.flatMap(group => {
    const { steps: own = [], step: current } = group.rollout ?? {}
    const isOwn = isRollingOutWith(name, group)
    const passed = isOwn ? 0 : steps.length - own.length
    const isSame = (isOwn || group.policy === name) && steps.slice(passed).join() === own.join()
    return isSame && current === step - passed ? group.name : []
  })
  return names.length === 0 ? undefined : namesText(names, 2)
}

interface DeclaredProps {
  readonly policy: PolicyView
  readonly groups: readonly GroupView[] | undefined
}

function Declared({ policy, groups }: DeclaredProps) {
  const [playback, setPlayback] = useState<Playback>()
  const phases = (groups ?? []).flatMap(group =>
    isRollingOutWith(policy.name, group) ? [group.rollout?.phase ?? ''] : [],
  )
  const live = phases.flatMap(phase =>
    phase.split('.').map((_, at, names) => names.slice(0, at + 1).join('.')),
  )
  const hasBase = !policy.builtIn && policy.uses !== 'machine'
  const base = useResource<PolicyView>(hasBase ? policyHref(policy.uses) : undefined)
  const all = { ...base.data?.with, ...policy.with }
  const options = Object.entries(all).sort(([a], [b]) => (a < b ? -1 : 1))
  // Wait for the defaults. Without them, the wrong path might be drawn as the normal one.
  if (hasBase && base.data === undefined) return <Loaded of={base}>{() => null}</Loaded>
  return (
    <>
      {policy.source !== undefined && <ManagedBy source={policy.source} />}
      {policy.bounded !== undefined && <p class="note">The policy check is incomplete: {policy.bounded}.</p>}
      {policy.unverified !== undefined && (
        <p class="note">This policy is marked as unverified: {policy.unverified}</p>
      )}
      <PolicySteps steps={policy.steps} markerOf={step => groupsAtStep(policy, groups ?? [], step)} />
      <Statechart
        chart={(policy.machine ?? {}) as unknown as StateConfig}
        options={all}
        {...(playback === undefined ? { highlighted: [...new Set(live)] } : highlightOf(playback))}
      >
        {groups !== undefined && <GroupsUsingPolicy name={policy.name} groups={groups} />}
        <Guarantees manifest={JSON.stringify(manifestOf(policy))} playback={playback} onPlay={setPlayback} />
        {options.length > 0 && (
          <Panel title="Options">
            <dl class="policy-options">
              {options.flatMap(([name, value]) => [
                <dt key={name}>{name}</dt>,
                <dd key={`${name} is`}>
                  <code>{valueText(value)}</code>
                  {!Object.hasOwn(policy.with, name) && <span class="quiet"> (default)</span>}
                </dd>,
              ])}
            </dl>
          </Panel>
        )}
      </Statechart>
    </>
  )
}

/** Lists the groups that use a policy. Groups with a rollout come first, and their state is highlighted. */
function GroupsUsingPolicy({
  name,
  groups,
}: {
  readonly name: string
  readonly groups: readonly GroupView[]
}) {
  const users = [
    ...groups.filter(group => isRollingOutWith(name, group)),
    ...groups.filter(group => group.policy === name && !isRollingOutWith(name, group)),
  ]
  return (
    <Panel title="Used by">
      {users.length === 0 && <p class="quiet">No group that you can see uses this policy.</p>}
      <ul class="findings">
        {users.slice(0, GROUPS_SHOWN_MAX).map(group => (
          <li key={group.name}>
            <GroupLink name={group.name} />{' '}
            {isRollingOutWith(name, group) && (
              <>
                is rolling out revision {group.rollout?.revision} (state{' '}
                <strong>{group.rollout?.phase}</strong>)
                <p class="quiet">
                  <Reason text={group.rollout?.waitsFor} />
                  <ContinueRollout group={group} />
                </p>
              </>
            )}
          </li>
        ))}
      </ul>
      {users.length > GROUPS_SHOWN_MAX && <p class="quiet">and {users.length - GROUPS_SHOWN_MAX} more</p>}
    </Panel>
  )
}
