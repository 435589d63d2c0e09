import { type Infer, integer, narrow, object, oneOf, text } from '../manifest/json-schema.ts'
import { EVIDENCE_BASES, type EvidenceBasis } from './evidence-basis.ts'

const requestCount = object({ total: integer, failed: integer })

export const rolloutEvidence = object(
  {
    result: {
      ...oneOf('harmed', 'tested', 'untested'),
      description: '`harmed` includes a suspicion that may clear. `untested` is neither safe nor harmed',
    },
    basis: narrow<EvidenceBasis>(text(`why: ${Object.keys(EVIDENCE_BASES).join(', ')}`)),
    nodes: object({
      reached: { ...integer, description: 'the nodes that were offered the change' },
      total: integer,
    }),
  },
  {
    requests: {
      ...object(
        {
          changed: { ...requestCount, description: 'on the nodes that the wave added' },
          unchanged: { ...requestCount, description: 'on the nodes without the change' },
        },
        {
          worst: {
            ...object({ process: text() }, { route: text() }),
            description: 'where the requests fail most clearly. The counts include every process and route',
          },
        },
      ),
      description:
        'the sampled requests of the newest wave that has any, or its last six samples if it is harmed. Omitted if the caller may not read reasons',
    },
  },
)
/** What a rollout shows about its change in one group. */
export interface RolloutEvidence extends Infer<typeof rolloutEvidence> {}

export function withoutRequests({ requests: _requests, ...rest }: RolloutEvidence): RolloutEvidence {
  return rest
}
