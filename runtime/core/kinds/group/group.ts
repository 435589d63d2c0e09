import { RECOMMENDED_POLICY } from '../../../../actors/domain/policy-presets.ts'
import { ABSENT_AFTER_DEFAULT, type SettingName } from '../../../../actors/group/settings.ts'
import { duration } from '../../../../policies/kit/option-schemas.ts'
import type { GroupView } from '../../contract/views.ts'
import { groupNodeSchema, groupSchema, revisionSchema, rolloutSchema } from '../../contract/group-views.ts'
import { laggingText, namedNodesSchema } from '../../contract/node-delivery.ts'
import type { DocumentText } from '../../manifest/document-kind.ts'
import { closed, oneOf } from '../../manifest/json-schema.ts'
import { pointerOf } from '../../manifest/json-pointer.ts'
import {
  GROUP_PROCESSES_MAX,
  GROUP_SETS_MAX,
  PROCESS_NAME_LENGTH_MAX,
} from '../../manifest/manifest-bounds.ts'
import type { GroupDocument } from '../../manifest/manifest-document.ts'
import type { Problem } from '../../manifest/problems.ts'
import { nameSchema, nodeLabelsSchema, pathSchema } from '../../manifest/schemas.ts'
import { defineKind } from '../kind.ts'
import { listSection, tableSection } from '../describe-section.ts'
import { namespaceColumn } from '../plain-kind.ts'
import { groupColumns, heldColumns, revisionColumns } from './columns.ts'
import {
  type Override,
  OVERRIDES_MAX,
  layeringField,
  variantsOf,
  VARIANTS_MAX,
} from '../../../../actors/domain/layering.ts'
import { nodesSection } from './node-sections.ts'
import { AFTER_GROUPS_MAX } from './order.ts'
import { labelsText } from '../../../../actors/domain/node-labels.ts'
import { GROUP_CODES, PROCESS_CODES } from '../../contract/protection-codes.ts'
import { findingSchema } from '../../contract/protection-views.ts'
import { evidenceText } from '../../contract/service-evidence.ts'
import { COVERAGE_TEXTS } from '../../contract/request-coverage.ts'

type GroupSpec = Pick<GroupDocument, 'sets' | 'nodes' | 'nodesOf' | SettingName> & {
  readonly policy?: string
  readonly merge?: 'replace' | 'deep'
  readonly overrides?: readonly Override[]
}

const RISKS_MAX = 128

const ABSENT_AFTER = `how long a node can be offline before rollouts stop waiting for it, such as \`90m\` (default: ${ABSENT_AFTER_DEFAULT})`

/** Nodes that run the same ConfigSets under the same policy. */
export const group = defineKind<GroupView>({
  kind: 'Group',
  singular: 'group',
  plural: 'groups',
  namedBy: 'name',
  isOwnable: true,
  spec: closed(
    {
      sets: { type: 'array', minItems: 1, maxItems: GROUP_SETS_MAX, items: pathSchema },
    },
    {
      policy: {
        ...nameSchema,
        description: `the name of a built-in policy or a Policy (default: ${RECOMMENDED_POLICY})`,
        examples: [RECOMMENDED_POLICY],
      },
      merge: {
        ...oneOf('replace', 'deep'),
        description: 'whether a later ConfigSet replaces a map (default) or merges into it key by key',
      },
      overrides: {
        type: 'array',
        maxItems: OVERRIDES_MAX,
        items: closed({ where: nodeLabelsSchema, set: pathSchema }),
        description:
          'ConfigSets that are layered over `sets`, in order, on nodes with all of the token labels in `where`',
      },
      absentAfter: { ...duration, description: ABSENT_AFTER },
      nodes: {
        ...nodeLabelsSchema,
        description:
          'selects the nodes that have all of these token labels, in addition to nodes that joined with a token for the group',
      },
      nodesOf: {
        ...pathSchema,
        description: 'the Namespace whose nodes `nodes` selects (default: nodes that belong to no Namespace)',
      },
      after: {
        ...closed(
          {
            groups: {
              type: 'array',
              minItems: 1,
              maxItems: AFTER_GROUPS_MAX,
              uniqueItems: true,
              items: nameSchema,
            },
          },
          {
            soak: {
              ...duration,
              description: 'how long those groups must run the change, such as `30m` (default: 0s)',
            },
            untested: {
              ...oneOf('warn', 'pause'),
              description:
                'whether a change that no upstream process can run waits for `skip-wait` (default: warn)',
            },
          },
        ),
        description: 'the groups that must commit and run a change before this group receives it',
      },
      processes: {
        type: 'array',
        maxItems: GROUP_PROCESSES_MAX,
        uniqueItems: true,
        items: { type: 'string', minLength: 1, maxLength: PROCESS_NAME_LENGTH_MAX },
        description:
          'the names of the processes that every node must run. A node that is missing one does not count as applied',
      },
      acceptRisks: {
        type: 'array',
        uniqueItems: true,
        maxItems: RISKS_MAX,
        items: {
          type: 'string',
          maxLength: PROCESS_NAME_LENGTH_MAX + 32,
          examples: Object.keys(GROUP_CODES),
        },
        description:
          'the codes of the findings of `konor doctor` that are only notes. `uncounted:mailer` covers one process',
      },
    },
  ),
  read: ({
    name,
    namespace,
    labels,
    spec: { policy = RECOMMENDED_POLICY, merge, overrides = [], ...spec },
    origin,
  }: DocumentText<GroupSpec>) => ({
    kind: 'Group',
    name,
    labels,
    policy,
    ...spec,
    sets: [...spec.sets, ...new Set(overrides.map(({ set }) => set))],
    ...layeringField({ merge, overrides, labelsOf: spec.nodesOf ?? namespace }),
    origin,
  }),
  check: (document: GroupDocument) => [
    ...repeatedSets(document),
    ...tooManyVariants(document),
    ...nodesOfWithoutNodes(document),
    ...unknownRisks(document),
  ],
  components: {
    Group: groupSchema,
    Finding: findingSchema,
    GroupNode: groupNodeSchema,
    Revision: revisionSchema,
    NamedNodes: namedNodesSchema,
    Rollout: rolloutSchema,
  },
  routes: {
    list: (control, page) => control.groups(page),
    one(control, name) {
      const [view, protection] = [control.group(name), control.protection(name)]
      const evidence = control.evidence(name)
      return { ...view, ...(protection && { protection }), ...(evidence?.length && { evidence }) }
    },
    summaries: {
      list: 'List groups',
      one: 'Get a group with its committed revision, rollout, held paths and findings',
      remove: 'Delete a group',
    },
  },
  nameOf: view => view.name,
  columns: [...groupColumns, namespaceColumn],
  parts: [
    tableSection('Reasons', reasonsOf, [{ title: 'REASON', cell: row => row.reason }]),
    tableSection('Lagging nodes', ({ lagging }: GroupView) => (lagging ? [lagging] : []), [
      { title: 'STATUS', cell: laggingText },
    ]),
    tableSection('Overrides', (view: GroupView) => view.overrides ?? [], [
      { title: 'WHERE', cell: ({ where }) => labelsText({ labels: where }) },
      { title: 'SET', cell: ({ set }) => set },
    ]),
    tableSection('Held paths', (view: GroupView) => view.held, heldColumns),
    tableSection('Evidence', (view: GroupView) => view.evidence ?? [], [
      { title: 'SERVICE', cell: ({ process }) => process },
      { title: 'EVIDENCE', cell: evidenceText },
    ]),
    tableSection('Protection', (view: GroupView) => view.protection ?? [], [
      { title: 'LEVEL', cell: ({ level }) => level },
      { title: 'CODE', cell: ({ code }) => code },
      { title: 'FINDING', cell: ({ text, fix }) => `${text}. Fix: ${fix}` },
    ]),
    tableSection('Watched requests', (view: GroupView) => view.requests ?? [], [
      { title: 'PROCESS', cell: ({ process }) => process },
      { title: 'STATE', cell: ({ state }) => state },
      { title: 'NODES', cell: ({ nodes }) => nodes },
      { title: 'REASON', cell: ({ state }) => COVERAGE_TEXTS[state] },
    ]),
    nodesSection,
    listSection('Revisions', 'revisions', revisionColumns, { newest: true }),
  ],
})

function repeatedSets({ sets, layering }: GroupDocument): readonly Problem[] {
  const overrides = layering?.overrides?.map(({ set }) => set) ?? []
  const listed = sets.length - new Set(overrides).size
  return sets.flatMap((path, index) => {
    if (sets.indexOf(path) === index) return []
    return index < listed
      ? { pointer: pointerOf(['spec', 'sets', index]), message: 'duplicate path: list each path only once' }
      : {
          pointer: pointerOf(['spec', 'overrides', overrides.indexOf(path), 'set']),
          message: 'this path is also in spec.sets, which applies to every node: list it in only one of them',
        }
  })
}

function tooManyVariants({ layering }: GroupDocument): readonly Problem[] {
  if (variantsOf(layering).size <= VARIANTS_MAX) return []
  const message = `these labels can combine into more than ${VARIANTS_MAX} variants: use fewer label names, or split the group`
  return [{ pointer: '/spec/overrides', message }]
}

function nodesOfWithoutNodes({ nodes, nodesOf }: GroupDocument): readonly Problem[] {
  if (nodesOf === undefined || nodes !== undefined) return []
  return [{ pointer: '/spec/nodesOf', message: 'requires spec.nodes with the labels to select' }]
}

function unknownRisks({ acceptRisks = [] }: GroupDocument): readonly Problem[] {
  return acceptRisks.flatMap((risk, index) => {
    const [, code = ''] = /^([^:]*):./.exec(risk) ?? []
    if (Object.hasOwn(GROUP_CODES, risk) || PROCESS_CODES.includes(code)) return []
    const message = Object.hasOwn(GROUP_CODES, code)
      ? `${code} covers the whole group. Only ${PROCESS_CODES.join(', ')} can name a process`
      : `expected the code of a finding of a group: ${Object.keys(GROUP_CODES).join(', ')}`
    return { pointer: pointerOf(['spec', 'acceptRisks', index]), message }
  })
}

function reasonsOf({ reason, rollout, waiting, frozen }: GroupView): readonly { readonly reason: string }[] {
  const reasons = new Set([
    reason,
    rollout?.reason,
    rollout?.waitsFor,
    rollout?.requestFinding,
    waiting?.reason,
    frozen,
  ])
  return [...reasons].flatMap(one => (one === undefined || one === '' ? [] : [{ reason: one }]))
}
