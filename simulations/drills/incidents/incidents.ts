import type { PolicyPlan } from '../../cluster/topology.ts'
import {
  abortedChange,
  addNodes,
  armAgentCrashes,
  armSlowProbe,
  duringOutage,
  excusedChange,
  expectNoRejection,
  harmfulUrgentValue,
  killSwitchesWithoutStaging,
  missedChange,
  MITIGATIONS,
  rejectedChange,
  restartAgents,
  type Script,
} from './incident-scripts.ts'
import { AGENT_TIMEOUTS_S } from './incident-stage.ts'
import type { Outage } from './outages.ts'

export interface Incident {
  /** Starts with the policy and the kind of drill, as in `guarded/undo/hung/half`. */
  readonly name: string
  readonly policy: PolicyPlan
  readonly script: Script
  /** Adds an upstream group that shares production's ConfigSet. */
  readonly hasStaging?: true
  /** Defaults to `PRODUCTION_NODES`. */
  readonly nodes?: number
}

type Row = Omit<Incident, 'policy'> & {
  readonly under?: readonly PolicyPlan['uses'][]
  readonly options?: PolicyPlan['with']
}

export const PRODUCTION_NODES = 4
const EXTENTS = { one: 1, half: PRODUCTION_NODES / 2, all: PRODUCTION_NODES }
const SYMPTOMS = ['unhealthy', 'crashing-fast', 'crashing-slowly', 'hung', 'stopped'] as const
const SINGLE_STEPS = ['undo', 'kill-switch'] as const

/** The timeouts keep their defaults. */
const POLICIES: readonly PolicyPlan[] = [
  { uses: 'guarded', with: { waves: [1, '100%'], bake: '10s', failureBudget: '5%' } },
  { uses: 'strong', with: {} },
  { uses: 'eventual', with: {} },
]

const MITIGATED_OUTAGES: readonly Row[] = [
  ...cross([...SINGLE_STEPS, 'two-step-fix'], SYMPTOMS, ['one', 'half', 'all']),
  ...cross(SINGLE_STEPS, ['failing-to-start', 'restarted-by-probe'], ['one', 'all']),
  ...cross(['rollout-undo'], ['unhealthy', 'crashing-fast'], ['all']),
  ...cross(['corrected-typo'], ['unhealthy'], ['one', 'all']),
]

const COMPLICATIONS: readonly Row[] = [
  ...SINGLE_STEPS.flatMap(name => [
    ...(['unhealthy', 'crashing-fast'] as const).flatMap(outage =>
      Object.entries({
        before: [restartAgents(0), MITIGATIONS[name]],
        'just-before': [restartAgents(0, 2), MITIGATIONS[name]],
        during: [armAgentCrashes, MITIGATIONS[name]],
        soon: [MITIGATIONS[name], restartAgents(0)],
        late: [MITIGATIONS[name], restartAgents(AGENT_TIMEOUTS_S)],
      }).map(([when, steps]) => ({
        name: `agent-restart/${name}/${outage}/${when}`,
        script: duringOutage(outage, EXTENTS.all, ...steps),
      })),
    ),
    ...(['deploy', 'scale-up'] as const).map(cause => ({
      name: `new-nodes/${name}/${cause}`,
      script: duringOutage(
        'crashing-fast',
        EXTENTS.all,
        addNodes('crashing-fast', 1, cause),
        MITIGATIONS[name],
        addNodes('crashing-fast', 3, cause),
        expectNoRejection,
      ),
    })),
    {
      name: `slow-probe/${name}`,
      script: duringOutage('unhealthy', EXTENTS.half, armSlowProbe, MITIGATIONS[name]),
    },
    {
      name: `slow-probe/${name}/two-nodes`,
      nodes: 2,
      script: duringOutage('unhealthy', EXTENTS.one, armSlowProbe, MITIGATIONS[name]),
    },
  ]),
  { name: 'staging/stopped', hasStaging: true, script: killSwitchesWithoutStaging('stopped') },
  { name: 'staging/offline', hasStaging: true, script: killSwitchesWithoutStaging('offline') },
]

const ORDINARY_CHANGES: readonly Row[] = [
  { name: 'missed-change/crashing-fast', script: missedChange('crashing-fast') },
  // `strong` rolls an ordinary change back if any process fails to apply it.
  { name: 'missed-change/unhealthy', under: ['guarded', 'eventual'], script: missedChange('unhealthy') },
  { name: 'missed-change/hung', under: ['guarded', 'eventual'], script: missedChange('hung') },
  ...(
    ['unhealthy', 'crashing-fast', 'crashing-slowly', 'failing-to-start', 'restarted-by-probe'] as const
  ).flatMap(outage =>
    ['10s', '2m'].map((bake): Row => ({
      name: `excused/${outage}/${bake}`,
      under: ['guarded'],
      options: { bake },
      script: duringOutage(outage, EXTENTS.one, excusedChange),
    })),
  ),
  ...SYMPTOMS.map((outage): Row => ({
    name: `rollback/aborted/${outage}`,
    under: ['guarded'],
    script: abortedChange(outage),
  })),
  ...(['unhealthy', 'crashing-fast'] as const).map((outage): Row => ({
    name: `rollback/rejected/${outage}`,
    script: duringOutage(outage, EXTENTS.all, rejectedChange),
  })),
]

const HARMFUL_VALUES: readonly Row[] = [
  ...(['reject', 'unhealthy', 'crash-loop', 'hang'] as const).flatMap(harm =>
    (['half', 'all'] as const).map(extent => ({
      name: `harmful/${harm}/${extent}`,
      script: harmfulUrgentValue(harm, EXTENTS[extent]),
    })),
  ),
  { name: 'harmful/crash-later/all', script: harmfulUrgentValue('crash-later', EXTENTS.all) },
  ...(
    [
      ['reject', 'unhealthy', 'all'],
      ['crash-loop', 'unhealthy', 'all'],
      ['hang', 'unhealthy', 'all'],
      ['unhealthy', 'unhealthy', 'one'],
      ['reject', 'crashing-slowly', 'all'],
      ['unhealthy', 'crashing-slowly', 'all'],
      ['crash-loop', 'crashing-fast', 'one'],
    ] as const
  ).map(([harm, outage, extent]) => ({
    name: `harmful/${harm}/already-${outage}/${extent}`,
    script: duringOutage(outage, EXTENTS[extent], harmfulUrgentValue(harm, EXTENTS.all)),
  })),
]

export const INCIDENTS: readonly Incident[] = POLICIES.flatMap(policy =>
  [...MITIGATED_OUTAGES, ...COMPLICATIONS, ...ORDINARY_CHANGES, ...HARMFUL_VALUES]
    .filter(({ under }) => under?.includes(policy.uses) ?? true)
    .map(row => ({
      ...row,
      name: `${policy.uses}/${row.name}`,
      policy: { ...policy, with: { ...policy.with, ...row.options } },
    })),
)

function cross(
  mitigations: readonly (keyof typeof MITIGATIONS)[],
  outages: readonly Outage[],
  extents: readonly (keyof typeof EXTENTS)[],
): Row[] {
  return mitigations.flatMap(mitigation =>
    outages.flatMap(outage =>
      extents.map(extent => ({
        name: `${mitigation}/${outage}/${extent}`,
        script: duringOutage(outage, EXTENTS[extent], MITIGATIONS[mitigation]),
      })),
    ),
  )
}
