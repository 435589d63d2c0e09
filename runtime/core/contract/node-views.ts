import {
  array,
  boolean,
  digest,
  flag,
  type Infer,
  integer,
  liveness,
  mapOf,
  nullable,
  object,
  oneOf,
  text,
  time,
} from '../manifest/json-schema.ts'
import { joinedVia, nodeLabels } from './group-views.ts'
import { NODE_ROLLOUT_STATUSES } from './node-status.ts'
import { optionalProcessFields, processFields } from './process-view.ts'

export type Liveness = Infer<typeof liveness>

export const nodeSchema = object(
  {
    name: text(),
    id: text(),
    lifecycle: oneOf('joining', 'syncing', 'operating', 'reacting', 'draining', 'left'),
    liveness,
    since: time,
    labels: mapOf(text()),
    platform: mapOf(text()),
    groups: array(
      object(
        {
          group: text(),
          staged: nullable(integer),
          active: nullable(integer),
          digest: nullable(digest),
          stale: boolean,
        },
        {
          via: joinedVia,
          status: {
            ...oneOf(...NODE_ROLLOUT_STATUSES),
            description: "the node's status in this group, as in the node map",
          },
        },
      ),
    ),
    processes: array(object({ group: text(), ...processFields }, optionalProcessFields)),
  },
  {
    linkFault: {
      ...oneOf('lost', 'stalling'),
      description:
        'why a live node has no working link to central. `stalling` links open and then stop delivering, which suggests an MTU black hole',
    },
    ephemeral: flag('true if central removes the node after it stops'),
    /** The agent reports the other labels itself. */
    bound: {
      ...nodeLabels,
      description: 'the token labels among `labels`. Group selectors match only these',
    },
    refusedName: text("the agent's `--name`, if it differs from the name that the node joined with"),
    /** From the agent's last hello. Omitted before the first. */
    version: text('the agent version'),
    /** Compares with the responding central. Omitted in a historical state. */
    versionSkew: {
      ...oneOf('behind', 'ahead', 'differs'),
      description:
        "how the agent version compares to central's, omitted if equal. Two builds of one release are `differs`",
    },
  },
)
export interface NodeView extends Infer<typeof nodeSchema> {}
