import {
  OPEN_UPGRADE_STATES,
  type UpgradeAction,
  upgradeTail,
  type UpgradeView,
} from '../../../control/upgrade-views.ts'
import { send } from '../../data/api.ts'
import { useResource } from '../../data/resource.ts'
import { useHindranceAt } from '../../data/session.ts'
import { Action } from '../../parts/action.tsx'
import { Loaded, Panel } from '../../parts/panel.tsx'
import { Reason, Status } from '../../parts/status.tsx'
import { Table } from '../../parts/table.tsx'
import { Time } from '../../parts/time.tsx'
import { deploymentHref, offerHref } from '../../parts/words.ts'

interface Of {
  readonly of: UpgradeView
}

const GATE = 'Each plan passes the gate of its deployment.'
const EFFECTS: Readonly<Record<UpgradeAction, (of: UpgradeView) => string>> = {
  start: ({ latest, policy }) =>
    `Version ${latest} goes to the deployments in the waves of ${policy}. ${GATE}`,
  retry: ({ version }) => `Version ${version} goes to those that are still behind, in waves. ${GATE}`,
  pause: () => 'No further order is placed. Those that are placed go on.',
  resume: () => 'Further deployments are ordered.',
  promote: ({ wave }) =>
    `It waits no longer for wave ${wave}. Plans that wait at a gate stay there, for the publishers of their teams.`,
  abort: () => `The upgrade is given up, and what it has moved is ordered back. ${GATE}`,
  undo: ({ version }) => `All that upgrades have brought to version ${version} is ordered back. ${GATE}`,
}

/** The upgrade of an offer's deployments; nothing where none has begun and none is behind. */
export function Upgrade({ offer }: { readonly offer: string }) {
  const upgrade = useResource<UpgradeView>(`${offerHref(offer)}/rollout`, {
    isMoving: ({ state, needsPerson }) => OPEN_UPGRADE_STATES.includes(state) && !needsPerson,
  })
  const { data, problem } = upgrade
  if (
    problem === undefined &&
    (data === undefined || (data.state === 'none' && data.deployments.length === 0))
  )
    return null
  const all = `/deployments?uses=${encodeURIComponent(offer)}`
  return (
    <Panel title="Upgrade" aside={<a href={all}>all its deployments</a>}>
      <Loaded of={upgrade}>
        {found => (
          <>
            <Summary of={found} />
            <Steering of={found} />
            {found.waves.length > 0 && <Waves of={found} />}
            {found.deployments.length > 0 && <Behind of={found} />}
          </>
        )}
      </Loaded>
    </Panel>
  )
}

function Summary({ of: { state, version, reason, until, counts } }: Of) {
  const some = Object.entries(counts).filter(([, count]) => count > 0)
  return (
    <div role="status">
      <p>
        Version {version} {state !== 'none' && <Status is={state} />} <Reason text={reason} />{' '}
        {until !== undefined && <Time at={until} />}
      </p>
      <p class="quiet">{some.map(([is, count]) => `${count} ${is}`).join(', ')}</p>
    </div>
  )
}

/** Each answer names the upgrade and the wave that were shown: central refuses it when they are others by then. */
function Steering({ of }: Of) {
  const { offer, actions, number, wave, policy } = of
  const hindrance = useHindranceAt(`upgrade/${offer}`)
  const unnamed =
    policy === undefined ? `it names no policy: konor rollout start offer/${offer} --policy NAME` : undefined
  return (
    <div class="actions">
      {actions.map(verb => (
        <Action
          key={verb}
          verb={verb}
          object={`offer/${offer}`}
          isGrave={verb === 'abort' || verb === 'undo'}
          unless={hindrance ?? unnamed}
          command={`konor rollout ${verb} offer/${offer}`}
          effect={EFFECTS[verb](of)}
          act={() =>
            send('POST', `${offerHref(offer)}/${upgradeTail(verb)}`, {
              body: { number, ...(verb === 'promote' && { wave }) },
            })
          }
        />
      ))}
    </div>
  )
}

function Waves({ of: { waves, wave, policy } }: Of) {
  return (
    <Table
      caption={`Waves, by the policy ${policy}`}
      empty="It has no waves."
      rows={waves.map((one, index) => ({ ...one, index: index + 1 }))}
      keyOf={({ index }) => String(index)}
      columns={[
        { title: 'Wave', cell: ({ index }) => (index === wave ? <strong>{index} (reached)</strong> : index) },
        { title: 'Reaches', cell: ({ reach }) => reach },
        { title: 'Planned', cell: ({ planned }) => planned },
        { title: 'Ordered', cell: ({ ordered }) => ordered },
        { title: 'Upgraded', cell: ({ upgraded }) => upgraded },
        { title: 'Failed', cell: ({ failed }) => failed },
      ]}
    />
  )
}

function Behind({ of: { deployments } }: Of) {
  return (
    <Table
      caption="Not upgraded"
      empty="None."
      rows={deployments}
      keyOf={({ path }) => path}
      columns={[
        { title: 'Not upgraded', cell: ({ path }) => <a href={deploymentHref(path)}>{path}</a> },
        { title: 'Is', cell: ({ is }) => <Status is={is} /> },
        { title: 'Why', cell: ({ reason }) => <Reason text={reason} /> },
      ]}
    />
  )
}
