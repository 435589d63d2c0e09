import { CHANGE_ACTIONS, NOTE_KINDS } from '../../../actors/domain/engine-plan.ts'
import type { RuleSpec } from '../../core/manifest/document-kind.ts'
import { array, boolean, closed, integer, mapOf, oneOf, text } from '../../core/manifest/json-schema.ts'
import { plainKind } from '../../core/kinds/plain-kind.ts'

const EXPRESSION_LENGTH_MAX = 4_096
const MESSAGE_LENGTH_MAX = 500
const EXAMPLES_MAX = 100

const texts = array(text())
const labels = mapOf(text())
const change = closed({ address: text(), action: oneOf(...CHANGE_ACTIONS) }, { why: text() })
const note = closed({ kind: oneOf(...NOTE_KINDS) }, { text: text(), address: text() })

const example = closed(
  { name: { ...text(), minLength: 1, maxLength: MESSAGE_LENGTH_MAX }, expect: oneOf('allow', 'deny') },
  {
    deployment: closed(
      {},
      {
        path: text(),
        uses: text(),
        with: { type: 'object' },
        labels,
        for: texts,
        share: texts,
        prefix: text(),
      },
    ),
    offer: closed({}, { name: text(), version: integer, engine: text(), owner: text(), labels }),
    plan: closed({}, { changes: array(change), notes: array(note), deletion: boolean }),
    by: closed({}, { name: text(), teams: texts }),
  },
)

/** A CEL expression that deployments must satisfy in the Namespaces that reference it. */
export const rule = plainKind<RuleSpec>({
  kind: 'Rule',
  plural: 'rules',
  namedBy: 'path',
  spec: closed(
    {
      expression: {
        ...text(
          'a CEL expression over deployment, offer, plan and by. The rule allows the deployment if the result is true',
        ),
        minLength: 1,
        maxLength: EXPRESSION_LENGTH_MAX,
      },
      message: {
        ...text('the message that users see when the rule denies a deployment'),
        minLength: 1,
        maxLength: MESSAGE_LENGTH_MAX,
      },
    },
    {
      examples: {
        ...array(example),
        maxItems: EXAMPLES_MAX,
        description: 'test cases that the rule must pass',
      },
    },
  ),
  check: (spec, checks) => checks.rule(spec),
  columns: [{ title: 'MESSAGE', cell: ({ message }) => message }],
})
