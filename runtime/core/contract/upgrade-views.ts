import {
  array,
  boolean,
  countsBy,
  type Infer,
  integer,
  object,
  oneOf,
  text,
  time,
} from '../manifest/json-schema.ts'
import { UPGRADE_ACTIONS, UPGRADE_STATES, UPGRADE_STATUSES } from './upgrade-states.ts'

const statusFields = { is: oneOf(...UPGRADE_STATUSES), reason: text() }

export const upgradeStatusSchema = object(statusFields)
/** A deployment's upgrade status and its reason. */
export interface UpgradeStatusView extends Infer<typeof upgradeStatusSchema> {}

const wave = object(
  {
    /** As written in the policy, such as `10%`. */
    reach: text(),
    ordered: integer,
    upgraded: integer,
    failed: integer,
  },
  {
    /** Counted when the upgrade started. */
    planned: {
      ...integer,
      description: "the planned number of deployments in this wave, visible only to the offer's owner",
    },
  },
)
export interface UpgradeWaveView extends Infer<typeof wave> {}

export const upgradeSchema = object(
  {
    offer: text(),
    state: oneOf(...UPGRADE_STATES),
    version: { ...integer, description: 'the target version of the upgrade' },
    latest: { ...integer, description: 'the latest version of the offer' },
    number: { ...integer, description: 'the sequence number of this upgrade within the offer' },
    /** 0 before the first wave. */
    wave: { ...integer, description: 'the most recently started wave, counted from 1' },
    waves: array(wave),
    reason: text('what the upgrade is waiting for, or why it ended'),
    needsPerson: boolean,
    counts: {
      ...countsBy(UPGRADE_STATUSES),
      description:
        "deployment counts: the offer's owner sees all deployments, and other callers see those that they can view",
    },
    /** In the order of `UPGRADE_STATUSES`. */
    deployments: {
      ...array(object({ path: text(), ...statusFields }, { wave: integer })),
      description: 'a sample of the outdated deployments that the caller can view',
    },
    /** The actions that its state allows, regardless of the caller's permissions. */
    actions: array(oneOf(...UPGRADE_ACTIONS)),
  },
  {
    policy: text(),
    until: { ...time, description: 'when the current bake ends' },
    by: text(),
    startedAt: time,
  },
)
export interface UpgradeView extends Infer<typeof upgradeSchema> {}
