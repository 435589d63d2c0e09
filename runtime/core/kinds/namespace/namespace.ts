import { type NamespaceSpec, ROLES } from '../../governance/vocabulary.ts'
import { pointerOf } from '../../manifest/json-pointer.ts'
import { array, boolean, closed, mapOf, oneOf, text } from '../../manifest/json-schema.ts'
import { nameSchema, pathSchema } from '../../manifest/schemas.ts'
import { isHostOnly, isSealedAddress } from '../../../lib/sealing/sealed-address.ts'
import { webhookUrl } from '../../../lib/webhook/webhook.ts'
import { plainKind } from '../plain-kind.ts'
import { isPath } from '../../../../actors/domain/names.ts'

/** Maximum number of approvals that a Namespace may require. */
const APPROVALS_MAX = 10
const TEAMS_MAX = 100
/** Maximum number of webhooks per Namespace. */
const NOTIFY_MAX = 8
const RULES_MAX = 64
const ADDRESS_LENGTH_MAX = 2_048
const TOO_LONG = `expected at most ${ADDRESS_LENGTH_MAX} characters`

const teams = { ...array(nameSchema), maxItems: TEAMS_MAX }

const notify = closed(
  // A sealed URL is longer than its plaintext.
  {
    url: { ...text("an https URL, or an http URL on central's own host"), maxLength: 2 * ADDRESS_LENGTH_MAX },
  },
  {
    as: oneOf('json', 'slack', 'teams'),
    events: {
      ...array(oneOf('submitted', 'approved', 'rejected', 'published', 'stale')),
      description: 'the default is every event except `stale`',
      minItems: 1,
      uniqueItems: true,
    },
  },
)

/** Access control for a path and everything below it. */
export const namespace = plainKind<NamespaceSpec>({
  kind: 'Namespace',
  plural: 'namespaces',
  namedBy: 'path',
  spec: closed(
    {},
    {
      owner: { ...text('the contact for access requests and questions'), maxLength: 256 },
      inherit: boolean,
      roles: closed({}, Object.fromEntries(ROLES.map(role => [role, teams]))),
      schema: { anyOf: [pathSchema, { type: 'object', additionalProperties: pathSchema }] },
      rules: { ...array(pathSchema), maxItems: RULES_MAX, uniqueItems: true },
      approvals: { type: 'integer', minimum: 0, maximum: APPROVALS_MAX },
      rollback: oneOf('instant', 'approval'),
      quota: {
        ...mapOf({ type: 'integer', minimum: 0 }),
        propertyNames: nameSchema,
        description:
          'the maximum number of deployments in the Namespace: `deployments` for the total, or an offer name for that offer',
      },
      notify: { ...array(notify), maxItems: NOTIFY_MAX },
    },
  ),
  check: ({ notify: hooks = [], schema }, _, path) => [
    ...(typeof schema === 'object' ? Object.keys(schema) : []).flatMap(place => {
      const message = schemaKeyProblem(path, place)
      return message === undefined ? [] : [{ pointer: pointerOf(['spec', 'schema', place]), message }]
    }),
    ...hooks.flatMap(({ url }, index) => {
      // Central resolves these forms when it stores the Namespace.
      if (isSealedAddress(url) || isHostOnly(url)) return []
      const found = url.length > ADDRESS_LENGTH_MAX ? TOO_LONG : webhookUrl(url)
      return typeof found === 'string' ? [{ pointer: `/spec/notify/${index}/url`, message: found }] : []
    }),
  ],
  references: [
    { at: 'schema', kind: 'schema', needs: 'viewer' },
    { at: 'schema.*', kind: 'schema', needs: 'viewer' },
    { at: 'rules.*', kind: 'rule', needs: 'viewer' },
  ],
  columns: [
    { title: 'OWNER', cell: ({ owner }) => owner },
    { title: 'APPROVALS', cell: ({ approvals }) => approvals },
    { title: 'SCHEMA', cell: ({ schema }) => (typeof schema === 'object' ? JSON.stringify(schema) : schema) },
  ],
})

/**
 * Validates a key of a Namespace's `schema` map. Keys are relative paths such as `stripe` or `stripe/eu`, or empty for
 * the ConfigSet at the Namespace itself. Any other key would match no ConfigSet, so the values that its schema seals
 * would be stored in plaintext.
 */
function schemaKeyProblem(namespace: string, place: string): string | undefined {
  if (place === '' || isPath(`${namespace}/${place}`)) return undefined
  const steps = stepsFrom(namespace, place)
  const meant = steps.join('/')
  if (steps.length === 0) return `expected "" to refer to ${namespace} itself`
  if (isPath(`${namespace}/${meant}`))
    return `expected ${JSON.stringify(meant)}, the path relative to ${namespace}`
  if (steps.includes('..')) return `expected a path below ${namespace}, without ".."`
  if (/[*?{[]/.test(place))
    return `expected one ConfigSet path relative to ${namespace}, without wildcards. To use one schema for all ConfigSets, write "schema: /schemas/…"`
  return `expected a path relative to ${namespace}, such as "stripe", with only lower-case letters, digits, "-", "." and "_" between slashes`
}

/** Returns the path segments, without empty or `.` segments and without a repeated Namespace prefix. */
function stepsFrom(namespace: string, place: string): readonly string[] {
  const trimmed = place.trim().toLowerCase()
  const isWhole = trimmed === namespace || trimmed.startsWith(`${namespace}/`)
  const steps = (isWhole ? trimmed.slice(namespace.length) : trimmed).split('/')
  return steps.filter(step => step !== '' && step !== '.')
}
