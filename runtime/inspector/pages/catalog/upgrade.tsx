import type { UpgradeView } from '../../../core/contract/upgrade-views.ts'
import { send } from '../../data/api.ts'
import { useResource } from '../../data/resource.ts'
import { usePermissionBlocker } from '../../data/session.ts'
import { Action } from '../../parts/action.tsx'
import { displayName } from '../../../core/contract/display-name.ts'
import {
  OPEN_UPGRADE_STATES,
  type UpgradeAction,
  upgradeActionPath,
} from '../../../core/contract/upgrade-states.ts'
import { Loaded, Panel } from '../../parts/panel.tsx'
import { Reason, Status } from '../../parts/status.tsx'
import { Table } from '../../parts/table.tsx'
import { Time } from '../../parts/time.tsx'
import { deploymentHref, offerHref } from '../../parts/format-text.ts'

interface UpgradeProps {
  readonly of: UpgradeView
}

const APPROVAL_NOTE = 'The usual approval rules apply to each deployment’s plan.'
const EFFECTS: Readonly<Record<UpgradeAction, (of: UpgradeView) => string>> = {
  start: ({ latest, policy }) =>
    `Version ${latest} rolls out to the deployments in waves, with policy ${policy}. ${APPROVAL_NOTE}`,
  retry: ({ version }) =>
    `Version ${version} rolls out in waves to the deployments that are still behind. ${APPROVAL_NOTE}`,
  pause: () => 'No more deployments start to upgrade. Operations in progress continue.',
  resume: () => 'The upgrade continues with the remaining deployments.',
  promote: ({ wave }) =>
    `The upgrade stops waiting for wave ${wave}. Plans that need approval still wait for their teams’ publishers.`,
  abort: () => `The upgrade stops, and the upgraded deployments roll back. ${APPROVAL_NOTE}`,
  undo: ({ version }) =>
    `All deployments that were upgraded to version ${version} roll back. ${APPROVAL_NOTE}`,
}

/**
 * Shows the upgrade of an offer's deployments. Renders nothing if no upgrade has started and no deployment is behind.
 */
export function Upgrade({ offer }: { readonly offer: string }) {
  const upgrade = useResource<UpgradeView>(`${offerHref(offer)}/rollout`, {
    changesContinuously: ({ state, needsPerson }) => OPEN_UPGRADE_STATES.includes(state) && !needsPerson,
  })
  const { data, problem } = upgrade
  if (
    problem === undefined &&
    (data === undefined || (data.state === 'none' && data.deployments.length === 0))
  )
    return null
  const all = `/deployments?uses=${encodeURIComponent(offer)}`
  return (
    <Panel title="Upgrade" aside={<a href={all}>All deployments of this offer</a>}>
      <Loaded of={upgrade}>
        {found => (
          <>
            <Summary of={found} />
            <UpgradeActions of={found} />
            {found.waves.length > 0 && <Waves of={found} />}
            {found.deployments.length > 0 && <OutdatedDeployments of={found} />}
          </>
        )}
      </Loaded>
    </Panel>
  )
}

function Summary({ of: { state, version, reason, until, counts } }: UpgradeProps) {
  const some = Object.entries(counts).filter(([, count]) => count > 0)
  return (
    <div role="status">
      <p>
        Version {version} {state !== 'none' && <Status is={state} />} <Reason text={reason} />{' '}
        {until !== undefined && <Time at={until} />}
      </p>
      <p class="quiet">{some.map(([is, count]) => `${count} ${displayName(is)}`).join(', ')}</p>
    </div>
  )
}

/** Each action names the displayed upgrade and wave. Central rejects it if they have changed since. */
function UpgradeActions({ of }: UpgradeProps) {
  const { offer, actions, number, wave, policy } = of
  const blocker = usePermissionBlocker(`upgrade/${offer}`)
  const unnamed =
    policy === undefined
      ? `the offer has no upgrade policy. Run konor rollout start offer/${offer} --policy NAME`
      : undefined
  return (
    <div class="actions">
      {actions.map(verb => (
        <Action
          key={verb}
          verb={verb === 'undo' ? 'roll back' : verb}
          object={`offer/${offer}`}
          isDestructive={verb === 'abort' || verb === 'undo'}
          disabledReason={blocker ?? unnamed}
          command={`konor rollout ${verb} offer/${offer}`}
          effect={EFFECTS[verb](of)}
          act={() =>
            send('POST', `${offerHref(offer)}/${upgradeActionPath(verb)}`, {
              body: { number, ...(verb === 'promote' && { wave }) },
            })
          }
        />
      ))}
    </div>
  )
}

function Waves({ of: { waves, wave, policy } }: UpgradeProps) {
  return (
    <Table
      caption={`Waves of policy ${policy}`}
      empty="This upgrade has no waves."
      rows={waves.map((one, index) => ({ ...one, index: index + 1 }))}
      keyOf={({ index }) => String(index)}
      columns={[
        { title: 'Wave', cell: ({ index }) => (index === wave ? <strong>{index} (current)</strong> : index) },
        { title: 'Target', cell: ({ reach }) => reach },
        { title: 'Planned', cell: ({ planned }) => planned },
        { title: 'Started', cell: ({ ordered }) => ordered },
        { title: 'Upgraded', cell: ({ upgraded }) => upgraded },
        { title: 'Failed', cell: ({ failed }) => failed },
      ]}
    />
  )
}

function OutdatedDeployments({ of: { deployments } }: UpgradeProps) {
  return (
    <Table
      caption="Not upgraded"
      empty="None."
      rows={deployments}
      keyOf={({ path }) => path}
      columns={[
        { title: 'Not upgraded', cell: ({ path }) => <a href={deploymentHref(path)}>{path}</a> },
        { title: 'State', cell: ({ is }) => <Status is={is} /> },
        { title: 'Reason', cell: ({ reason }) => <Reason text={reason} /> },
      ]}
    />
  )
}
