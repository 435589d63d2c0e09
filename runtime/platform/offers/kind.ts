import { type EngineChoice, engineOf, type OfferSpec } from '../../../actors/deployment/offer.ts'
import { DURATION_PATTERN, parseDuration } from '../../../actors/domain/duration.ts'
import { CLUSTER_ENGINES, ENGINES, TERRAFORM_BINARIES } from '../../../actors/domain/engine-plan.ts'
import { RESERVED_POLICY_NAMES } from '../../../policies/built-in.ts'
import { pointerOf, type Step } from '../../core/manifest/json-pointer.ts'
import { array, closed, mapOf, oneOf, text } from '../../core/manifest/json-schema.ts'
import type { Problem } from '../../core/manifest/problems.ts'
import { nameSchema } from '../../core/manifest/schemas.ts'
import { plainKind } from '../../core/kinds/plain-kind.ts'
import { deliverProblems, deliverSchema } from './deliver.ts'
import { referencesIn } from '../../core/manifest/output-references.ts'
import { fileModeSchema } from '../../core/manifest/schema-parts.ts'

const ENGINES_MAX = 16
const TEAMS_MAX = 100
export const OUTPUTS_MAX = 64
const OUTPUT_NAME_LENGTH_MAX = 256
const READY_MAX = 32
const INCLUDED_MAX = 64
/** The `stack` actor stores up to six operations in the state, each with these values. */
const FIXED_LENGTH_MAX = 32 * 1024
const DRIFT_CHECK_INTERVAL_MIN_S = 10
/** Limits across all modules of one offer. */
export const OFFER_FILES_MAX = 2_000
export const OFFER_BYTES_MAX = 8 * 1024 * 1024

const folder = {
  ...text('a directory relative to this manifest, or an absolute path on the runner'),
  minLength: 1,
  maxLength: 1_024,
}

/** As in `Service/{name}-db`. A name may include the deployment's name, but no user input. */
const OBJECT_NAME = '([a-zA-Z0-9.:-]|\\{name\\})+'
const patternString = (pattern: string, description: string) => ({
  ...text(description),
  pattern,
  maxLength: 512,
})

const clusterOptions = {
  namespace: patternString(
    '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$',
    'a Kubernetes namespace, such as shop-staging',
  ),
  outputs: {
    ...mapOf(
      patternString(
        `^[A-Z][A-Za-z0-9]*(\\.[a-z0-9.-]+)?/${OBJECT_NAME}#.+$`,
        'KIND/NAME#/POINTER or KIND/NAME#KEY',
      ),
    ),
    maxProperties: OUTPUTS_MAX,
  },
  ready: {
    ...array(
      patternString(
        `^([A-Z][A-Za-z0-9]*(/${OBJECT_NAME})?#)?[A-Za-z0-9./_-]+$`,
        'CONDITION, KIND#CONDITION or KIND/NAME#CONDITION',
      ),
    ),
    maxItems: READY_MAX,
  },
  timeout: patternString(DURATION_PATTERN, 'a timeout for one apply, such as 10m'),
  deliver: deliverSchema,
}

const choice = closed(
  {},
  {
    where: {
      ...mapOf(text()),
      description:
        'the labels that the deployment or its Namespaces must have for this engine to be selected',
    },
    runners: { ...nameSchema, description: 'the group whose agents may run the engine' },
    ...Object.fromEntries(ENGINES.map(name => [name, folder])),
    values: {
      type: 'object',
      description: 'fixed input values for the engine that are not part of the form',
    },
    include: {
      ...array(patternString('^[^/]', 'a directory or file, relative to this manifest')),
      maxItems: INCLUDED_MAX,
      description: 'additional directories or files to package with the module',
    },
    binary: {
      ...oneOf(...TERRAFORM_BINARIES),
      description: 'the binary to run (default: tofu if it is installed)',
    },
    ...clusterOptions,
  },
)

/** An infrastructure template: an input form and the engines that provision it. */
export const offer = plainKind<OfferSpec>({
  kind: 'Offer',
  plural: 'offers',
  namedBy: 'name',
  blobMember: 'files',
  spec: closed(
    {
      engines: {
        ...array(choice),
        minItems: 1,
        maxItems: ENGINES_MAX,
        description: 'the engine options, in order. A deployment uses the first one that matches',
      },
    },
    {
      about: { ...text('a description of the offer, including where to get help'), maxLength: 4_096 },
      owner: { ...nameSchema, description: 'the team that may change the offer' },
      for: {
        ...array(nameSchema),
        maxItems: TEAMS_MAX,
        description: 'the teams that see the offer in their catalog (default: everyone)',
      },
      form: { type: 'object', description: 'a JSON Schema 2020-12 for the input values of a deployment' },
      urgentOutputs: {
        ...array({
          ...text('an output name, without a prefix'),
          minLength: 1,
          maxLength: OUTPUT_NAME_LENGTH_MAX,
        }),
        maxItems: OUTPUTS_MAX,
        description:
          'the outputs whose old value stops working at the apply. If one changes, the outputs of that apply are an urgent change',
      },
      driftCheckInterval: text('the interval between drift checks, such as 6h, or never (default: 1d)'),
      upgrade: closed({
        policy: {
          ...nameSchema,
          description: 'the gradual Policy that rolls out each new version to the deployments',
        },
      }),
      files: {
        ...mapOf(text()),
        description: 'file contents by path, used instead of the files next to this manifest',
      },
      modes: {
        ...mapOf(fileModeSchema),
        maxProperties: OFFER_FILES_MAX,
        description: 'file modes by path',
      },
    },
  ),
  storedAs: { driftCheckInterval: 'lookEvery' },
  check: ({ engines, form = {}, lookEvery: interval }, checks) => [
    ...intervalProblems(interval),
    ...engines.flatMap((one, index): Problem[] =>
      ENGINES.filter(name => name in one).length === 1
        ? []
        : [{ pointer: `/spec/engines/${index}`, message: `expected exactly one of ${ENGINES.join(', ')}` }],
    ),
    ...engines.flatMap((one, index) => optionProblems(one, `/spec/engines/${index}`)),
    ...engines.flatMap((one, index) => deliverProblems(one, `/spec/engines/${index}`)),
    ...checks.schema(form, ['spec', 'form']),
    ...secretFields(form, ['spec', 'form']),
  ],
  isOwnable: true,
  references: [
    { at: 'engines.*.runners', kind: 'group', needs: 'control' },
    { at: 'engines.*.deliver.git', kind: 'source', needs: 'control' },
    { at: 'upgrade.policy', kind: 'policy', needs: 'viewer', builtIn: RESERVED_POLICY_NAMES },
  ],
  columns: [
    { title: 'ENGINES', cell: ({ engines }) => engines.map(one => engineOf(one).engine).join(',') },
    { title: 'OWNER', cell: ({ owner }) => owner },
    { title: 'TEAMS', cell: ({ for: teams = ['everyone'] }) => teams.join(',') },
  ],
})

function optionProblems(one: EngineChoice, at: string): readonly Problem[] {
  const isForCluster = CLUSTER_ENGINES.some(name => name in one)
  const problems = Object.keys(isForCluster ? {} : clusterOptions)
    .filter(name => name in one)
    .map(name => ({
      pointer: `${at}/${name}`,
      message: `is supported only for ${CLUSTER_ENGINES.join(', ')}`,
    }))
  if (one.binary !== undefined && one.terraform === undefined)
    problems.push({ pointer: `${at}/binary`, message: 'is supported only for terraform' })
  if (JSON.stringify(one.values ?? {}).length > FIXED_LENGTH_MAX)
    problems.push({
      pointer: `${at}/values`,
      message: `expected at most ${FIXED_LENGTH_MAX} characters as JSON`,
    })
  if (referencesIn(one.values ?? {}).needs.length > 0)
    problems.push({
      pointer: `${at}/values`,
      message: 'cannot reference an output. Use a default in the form',
    })
  return problems
}

function intervalProblems(interval: string | undefined): readonly Problem[] {
  if (
    interval === undefined ||
    interval === 'never' ||
    (parseDuration(interval) ?? 0) >= DRIFT_CHECK_INTERVAL_MIN_S * 1_000
  )
    return []
  return [
    {
      pointer: '/spec/driftCheckInterval',
      message: `expected never, or a duration of at least ${DRIFT_CHECK_INTERVAL_MIN_S}s, such as 6h`,
    },
  ]
}

/** Inputs are stored in plaintext, so a form must not request a secret. */
function secretFields(schema: unknown, at: readonly Step[]): readonly Problem[] {
  if (typeof schema !== 'object' || schema === null) return []
  const { writeOnly, format } = schema as { writeOnly?: unknown; format?: unknown }
  if (writeOnly === true || format === 'password') {
    const message =
      'is a secret input, but inputs are stored unencrypted: generate the secret in the module, or read it on the runner'
    return [{ pointer: pointerOf(at), message }]
  }
  return Object.entries(schema).flatMap(([name, inner]) => secretFields(inner, [...at, name]))
}
