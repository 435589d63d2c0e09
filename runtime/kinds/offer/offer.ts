import { engineOf, type OfferSpec, optionsOf } from '../../../actors/stack/offer.ts'
import { DURATION_PATTERN, parseDuration } from '../../../actors/vocabulary/duration.ts'
import { CLUSTER_ENGINES, ENGINES } from '../../../actors/vocabulary/engine-plan.ts'
import { builtInPolicies } from '../../../policies/built-in.ts'
import { pointerOf, type Step } from '../../manifest/json-pointer.ts'
import { array, closed, mapOf, text } from '../../manifest/json-schema.ts'
import type { Problem } from '../../manifest/problems.ts'
import { nameSchema } from '../../manifest/schemas.ts'
import { plainKind } from '../plain-kind.ts'
import { deliverProblems, deliverSchema } from './deliver.ts'

const ENGINES_MAX = 16
const TEAMS_MAX = 100
const OUTPUTS_MAX = 64
const READY_MAX = 32
const LOOK_EVERY_MIN_S = 10
/** Of all modules of one offer. */
export const OFFER_FILES_MAX = 2_000
export const OFFER_BYTES_MAX = 8 * 1024 * 1024

const folder = {
  ...text('a folder beside this file, or an absolute one on the runner'),
  minLength: 1,
  maxLength: 1_024,
}

/** `Service/{name}-db`: a name may hold the deployment's, and nothing that people choose. */
const OBJECT_NAME = '([a-zA-Z0-9.:-]|\\{name\\})+'
const shaped = (pattern: string, description: string) => ({ ...text(description), pattern, maxLength: 512 })

const clusterOptions = {
  namespace: shaped(
    '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$',
    'a namespace of Kubernetes, such as shop-staging',
  ),
  outputs: {
    ...mapOf(
      shaped(`^[A-Z][A-Za-z0-9]*(\\.[a-z0-9.-]+)?/${OBJECT_NAME}#.+$`, 'KIND/NAME#/POINTER or KIND/NAME#KEY'),
    ),
    maxProperties: OUTPUTS_MAX,
  },
  ready: {
    ...array(
      shaped(
        `^([A-Z][A-Za-z0-9]*(/${OBJECT_NAME})?#)?[A-Za-z0-9./_-]+$`,
        'CONDITION, KIND#CONDITION or KIND/NAME#CONDITION',
      ),
    ),
    maxItems: READY_MAX,
  },
  timeout: shaped(DURATION_PATTERN, 'a time that an apply may wait, such as 10m'),
  deliver: deliverSchema,
}

const choice = closed(
  {},
  {
    where: { ...mapOf(text()), description: 'labels that the deployment or its namespaces must have' },
    runners: { ...nameSchema, description: 'the group whose agents may run it' },
    ...Object.fromEntries(ENGINES.map(name => [name, folder])),
    ...clusterOptions,
  },
)

/** What the platform team offers: a form of what people may choose, and the engines that make it. */
export const offer = plainKind<OfferSpec>({
  kind: 'Offer',
  plural: 'offers',
  namedBy: 'name',
  blobMember: 'files',
  spec: closed(
    { engines: { ...array(choice), minItems: 1, maxItems: ENGINES_MAX, description: 'the first that fits' } },
    {
      about: { ...text('what it is, and where questions go'), maxLength: 4_096 },
      owner: { ...nameSchema, description: 'the team that may change it' },
      for: {
        ...array(nameSchema),
        maxItems: TEAMS_MAX,
        description: 'teams whose catalog has it; default: everyone',
      },
      form: { type: 'object', description: 'a JSON Schema 2020-12 of what people may choose' },
      lookEvery: text('how often its deployments are looked at for drift, such as 6h, or never; default: 1d'),
      upgrade: closed({
        policy: {
          ...nameSchema,
          description: 'a gradual Policy by which each new version reaches the deployments',
        },
      }),
      files: { ...mapOf(text()), description: 'files by their paths, in place of those beside this file' },
    },
  ),
  check: ({ engines, form = {}, lookEvery }, checks) => [
    ...unfitPeriod(lookEvery),
    ...engines.flatMap((one, index): Problem[] =>
      ENGINES.filter(name => name in one).length === 1
        ? []
        : [{ pointer: `/spec/engines/${index}`, message: `expected exactly one of ${ENGINES.join(', ')}` }],
    ),
    ...engines.flatMap((one, index): Problem[] =>
      Object.keys(CLUSTER_ENGINES.some(name => name in one) ? {} : (optionsOf(one) ?? {})).map(name => ({
        pointer: `/spec/engines/${index}/${name}`,
        message: `is only for ${CLUSTER_ENGINES.join(', ')}`,
      })),
    ),
    ...engines.flatMap((one, index) => deliverProblems(one, `/spec/engines/${index}`)),
    ...checks.schema(form, ['spec', 'form']),
    ...secretFields(form, ['spec', 'form']),
  ],
  isOwnable: true,
  references: [
    { at: 'engines.*.runners', kind: 'group', needs: 'control' },
    { at: 'engines.*.deliver.git', kind: 'source', needs: 'control' },
    { at: 'upgrade.policy', kind: 'policy', needs: 'viewer', builtIn: [...builtInPolicies.keys()] },
  ],
  columns: [
    { title: 'ENGINES', cell: ({ engines }) => engines.map(one => engineOf(one).engine).join(',') },
    { title: 'OWNER', cell: ({ owner }) => owner },
    { title: 'FOR', cell: ({ for: teams = ['everyone'] }) => teams.join(',') },
  ],
})

function unfitPeriod(every: string | undefined): readonly Problem[] {
  if (every === undefined || every === 'never' || (parseDuration(every) ?? 0) >= LOOK_EVERY_MIN_S * 1_000)
    return []
  return [
    {
      pointer: '/spec/lookEvery',
      message: `expected never, or a time of at least ${LOOK_EVERY_MIN_S}s, such as 6h`,
    },
  ]
}

/** What people choose is written down in plain, so a form must not ask for a secret. */
function secretFields(schema: unknown, at: readonly Step[]): readonly Problem[] {
  if (typeof schema !== 'object' || schema === null) return []
  const { writeOnly, format } = schema as { writeOnly?: unknown; format?: unknown }
  if (writeOnly === true || format === 'password') {
    const message =
      'asks for a secret, which would be kept in plain: let the module make it, or read it on the runner'
    return [{ pointer: pointerOf(at), message }]
  }
  return Object.entries(schema).flatMap(([name, inner]) => secretFields(inner, [...at, name]))
}
