import type { EffectiveView, GroupNodeView, GroupView } from '../../../control/views.ts'
import { looksSecret } from '../../../manifest/looks-secret.ts'
import { useAll } from '../../app/list.ts'
import { useResource } from '../../data/resource.ts'
import { troubleOf } from '../../../kinds/group/spread.ts'
import { Value } from '../../parts/covered.tsx'
import { Heading, Loaded, Panel } from '../../parts/panel.tsx'
import { LongTable } from '../../parts/table.tsx'
import { Status, toneOf } from '../../parts/status.tsx'
import { Time } from '../../parts/time.tsx'
import { addressHref, byName, keyHref, pathHref, valueText } from '../../parts/words.ts'
import { NodeCells } from '../nodes/node-cells.tsx'
import { isOpen, isRolling } from './is-open.ts'
import { Revisions } from './revisions.tsx'
import { RolloutActions } from './rollout-actions.tsx'
import { RolloutCard } from './rollout-card.tsx'
import { Truths } from './truths.tsx'

export function GroupPage({ name }: { readonly name: string }) {
  const path = `/groups/${encodeURIComponent(name)}`
  const group = useResource<GroupView>(path, { isMoving: isRolling, isOpen })
  return (
    <>
      <Heading title={name} kind="group" aside={<a href={addressHref(`group/${name}`)}>its actor</a>}>
        {group.data !== undefined && <Status is={group.data.state} />}
      </Heading>
      <Loaded of={group}>
        {found => (
          <>
            {found.reason !== undefined && <p class="note warn">{found.reason}</p>}
            {found.rollout === undefined && found.frozen !== undefined && (
              <p class="note warn">{found.frozen}</p>
            )}
            <RolloutCard group={found} />
            <RolloutActions group={found} />
            <Truths group={found} />
            <p>
              Layers{' '}
              {found.sets.map((set, index) => (
                <>
                  {index > 0 && ', then '}
                  <a href={pathHref(set)}>{set}</a>
                </>
              ))}
              ; rolled out by <a href={`/policies/${found.policy}`}>{found.policy}</a>.
            </p>
            <GroupNodes path={path} group={found} />
            <Revisions path={path} group={found} />
            <Effective path={path} />
          </>
        )}
      </Loaded>
    </>
  )
}

function GroupNodes({ path, group }: { readonly path: string; readonly group: GroupView }) {
  const revision = group.rollout?.revision ?? group.committed?.revision
  const nodes = useAll<GroupNodeView>(`${path}/nodes`, {
    // The nodes may know of a rollout before the group does, which is asked for by itself.
    isMoving: ({ items }) =>
      isRolling(group) || (group.state === 'steady' && items.some(({ offered }) => offered === false)),
    isOpen: ({ items }) => items.some(one => !QUIET.has(phaseOf(one, revision))),
  })
  return (
    <Panel
      title="Nodes"
      aside={
        <a class="step-link" href={`/begin/machine?group=${group.name}`} data-now>
          Add a machine
        </a>
      }
    >
      <Loaded of={nodes}>
        {({ items, next }) => (
          <>
            <NodeCells
              nodes={items.map(one => ({
                name: one.node,
                is: phaseOf(one, revision),
                detail: one.progress?.reason,
              }))}
            />
            <LongTable
              caption="Nodes in trouble or on their way"
              empty={next === null ? 'Every node that counts runs what is committed.' : 'None of these.'}
              keyOf={({ node }) => node}
              rows={items
                .filter(one => !QUIET.has(phaseOf(one, revision)))
                .toSorted((a, b) => urgencyOf(phaseOf(a, revision)) - urgencyOf(phaseOf(b, revision)))}
              wordsOf={one => `${one.node} ${phaseOf(one, revision)} ${whyOf(one)}`}
              isAll={next === null}
              prefix="node-"
              columns={[
                {
                  title: 'Node',
                  cell: ({ node }) => <a href={`/nodes/${encodeURIComponent(node)}`}>{node}</a>,
                },
                { title: 'Is', cell: one => <Status is={phaseOf(one, revision)} /> },
                { title: 'Runs', cell: ({ active }) => active ?? 'nothing', isNumber: true },
                { title: 'Programs', cell: ({ processes }) => programNames(processes) },
                { title: 'Why', cell: whyOf },
                { title: 'Since', cell: ({ since }) => <Time at={since} /> },
              ]}
            />
          </>
        )}
      </Loaded>
    </Panel>
  )
}

function programNames(processes: GroupNodeView['processes']): string {
  return [...new Set(processes.map(({ process }) => process))].join(', ') || 'none'
}

/** What holds up the others stands first. */
function urgencyOf(phase: string): number {
  return ['bad', 'warn', 'busy', 'quiet'].indexOf(toneOf(phase))
}

function whyOf({ progress, fallback, processes }: GroupNodeView): string {
  return progress?.reason ?? troubleOf(processes) ?? fallback?.reason ?? ''
}

/** Nobody waits for these: a map of all nodes has them, and counts them. */
const QUIET = new Set(['applied', 'has it', 'absent', 'draining'])

function phaseOf(
  { liveness, progress, active, offered, absent, draining, processes, programs }: GroupNodeView,
  revision: number | undefined,
): string {
  if (absent === true) return 'absent'
  if (draining === true) return 'draining'
  if (liveness === 'offline' || liveness === 'left') return liveness
  const phase = progress?.revision === revision ? (progress?.phase ?? 'waiting') : undefined
  if (phase === undefined && offered === false) return 'later'
  if (phase !== undefined && phase !== 'applied') return phase
  if (phase === undefined && active !== revision) return 'waiting'
  // Its agent has it. What its programs do is theirs to say.
  if (programs === 'none') return 'has it'
  return processes.find(({ state }) => state !== 'running')?.state ?? 'applied'
}

function Effective({ path }: { readonly path: string }) {
  const effective = useResource<EffectiveView>(`${path}/effective`)
  return (
    <Panel
      title="Values that processes read"
      aside={
        <a href={`/audit/ran?group=${path.slice('/groups/'.length)}`} data-now>
          What ran when?
        </a>
      }
    >
      <Loaded of={effective}>
        {({ entries, from }) => (
          <LongTable
            caption="Effective values"
            empty="None."
            keyOf={([key]) => key}
            rows={Object.entries(entries).toSorted(([a], [b]) => byName(a, b))}
            wordsOf={([key, value]) =>
              `${key} ${looksSecret(key, value) ? '' : valueText(value)} ${from[key]}`
            }
            isAll
            prefix="value-"
            columns={[
              { title: 'Key', cell: ([key]) => <code>{key}</code> },
              { title: 'Value', cell: ([key, value]) => <Value name={key} value={value} /> },
              { title: 'From', cell: ([key]) => <a href={pathHref(from[key] ?? '/')}>{from[key]}</a> },
              {
                title: 'History',
                cell: ([key]) => (
                  <a href={keyHref(from[key] ?? '/', key)} aria-label={`who changed ${key}`}>
                    who changed
                  </a>
                ),
              },
            ]}
          />
        )}
      </Loaded>
    </Panel>
  )
}
