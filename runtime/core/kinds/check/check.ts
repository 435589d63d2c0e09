import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { CHECK_FORMS, CHECKS_MAX } from '../../../../policies/kit/check-options.ts'
import { array, closed } from '../../manifest/json-schema.ts'
import { plainKind } from '../plain-kind.ts'

/** A named set of health checks that several policies can list in their `checks`. */
export const check = plainKind<{ readonly all: readonly CborValue[] }>({
  kind: 'Check',
  plural: 'checks',
  namedBy: 'name',
  isOwnable: true,
  spec: closed({
    all: {
      ...array({ anyOf: CHECK_FORMS }),
      minItems: 1,
      maxItems: CHECKS_MAX,
      description: 'the health checks that must all pass, in the same format as the `checks` of a policy',
    },
  }),
  columns: [{ title: 'ALL', cell: ({ all }) => JSON.stringify(all) }],
})
