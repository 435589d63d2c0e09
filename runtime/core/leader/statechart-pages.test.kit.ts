import { optionNamed } from '../../../actors/domain/policy-options.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import type { AnyStatechart } from '../../../actors/domain/statechart.ts'
import { builtInPolicies } from '../../../policies/built-in.ts'
import {
  ACTION_DESCRIPTIONS,
  GUARD_DESCRIPTIONS,
  type Description,
} from '../../../policies/vocabulary/descriptions.ts'
import type { PolicyDefinition } from '../../../policies/vocabulary/policy-definition.ts'
import { drawStatechart, tabulateStatechart } from '../drawing/draw-statechart.ts'
import { REGISTRY } from '../../modules.ts'

export const BEGIN =
  '<!-- generated from the statecharts: KONOR_ACCEPT=1 npx ava build/runtime/core/leader/statechart-pages.test.js -->'
export const END = '<!-- end of what is generated -->'

/** The folders that are named differently from their actor kind. */
const FOLDERS: Readonly<Record<string, string>> = {
  sub: 'subscription',
  proposal: 'request',
  request: 'receipt',
  stack: 'deployment',
  turn: 'upgrade-step',
  notice: 'request-notification',
  person: 'user',
}

/** Returns the generated section of each page: a diagram and a table per statechart. */
export function statechartPages(): ReadonlyMap<string, string> {
  const actors = REGISTRY.statecharts
    .filter(({ kind }) => kind !== 'policy-run')
    .map(chart => [`actors/${FOLDERS[chart.kind] ?? chart.kind}/README.md`, actorPage(chart)] as const)
  return new Map([...actors, ['docs/reference/policies.md', policyPage()]])
}

/** Replaces the text between a page's markers. */
export function withGenerated(page: string, generated: string): string {
  const begin = page.indexOf(BEGIN)
  const end = page.indexOf(END)
  if (begin < 0 || end < begin) throw new RangeError('the page lacks the marks of its generated part')
  return `${page.slice(0, begin + BEGIN.length)}\n\n${generated}\n${page.slice(end)}`
}

function actorPage({ config }: AnyStatechart): string {
  return `${drawStatechart(config)}\n${tabulateStatechart(config)}`
}

function policyPage(): string {
  return [
    '## Vocabulary',
    '',
    ...meaningsOf('guard', GUARD_DESCRIPTIONS),
    ...meaningsOf('action', ACTION_DESCRIPTIONS),
    ...[...builtInPolicies.values()].flatMap(onePolicy),
  ].join('\n')
}

function meaningsOf(what: string, meanings: Readonly<Record<string, Description>>): string[] {
  const rows = Object.entries(meanings).map(([name, { means, params = {} }]) => {
    const needs = Object.entries(params).map(([param, text]) => `\`${param}\`: ${text}`)
    return `| \`${name}\` | ${means} | ${needs.join('<br>')} |`
  })
  return [`| ${what} | meaning | parameters |`, '| --- | --- | --- |', ...rows, '']
}

function onePolicy(policy: PolicyDefinition): string[] {
  const { name, version, summary, options, defaults, machine } = policy
  const base = builtInPolicies.get(policy.statechartOf ?? '')
  const properties = options['properties'] as Readonly<Record<string, { readonly description?: string }>>
  return [
    `## \`${name}\`, version ${version}`,
    '',
    `This policy ${summary}.`,
    '',
    '| option | default | meaning |',
    '| --- | --- | --- |',
    ...Object.entries(properties)
      .filter(
        ([option]) =>
          base === undefined || optionNamed(base.defaults, option) !== optionNamed(defaults, option),
      )
      .map(
        ([option, { description = '' }]) =>
          `| \`${option}\` | ${defaultText(optionNamed(defaults, option))} | ${description} |`,
      ),
    '',
    ...(base
      ? [`It has the statechart and the other options of \`${base.name}\`.`, '']
      : [drawStatechart(machine), tabulateStatechart(machine)]),
  ]
}

function defaultText(value: CborValue | undefined): string {
  if (value === undefined) return ''
  return `\`${typeof value === 'string' ? value : JSON.stringify(value)}\``
}
