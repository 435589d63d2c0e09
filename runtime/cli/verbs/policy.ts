import { basename } from 'node:path'
import type { Command } from 'commander'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { KINDS } from '../../kinds/kinds.ts'
import type { ManifestSource } from '../../manifest/manifest-source.ts'
import type { PolicyDocument } from '../../manifest/manifest-document.ts'
import type { PoliciesVerdict, PolicyVerdict } from '../../engine/verdict-views.ts'
import { ExitWith } from '../exit-with.ts'
import { readManifests } from '../manifest-files.ts'
import { openSession, type Session } from '../session.ts'
import { teach } from '../teach.ts'

/** `konor policy`: what an author needs before a central hears of a policy. None of it asks a central. */
export function declarePolicy(program: Command): void {
  const policy = program.command('policy').summary('verify, draw and test policies before they are used')
  policy.description('Reads policies from files; no central is needed.')
  declareCheck(policy)
  declareGraph(policy)
  declareTest(policy)
  declareSchema(policy)
  teach(policy, {
    examples: [['konor policy check careful.yaml', 'find the story in which it goes wrong']],
    next: 'konor rehearse -f FILE plays it on a model of your cluster; konor apply -f FILE declares it.',
  })
}

function declareCheck(policy: Command): void {
  const verb = policy
    .command('check')
    .summary('prove that a policy keeps its promises, or show the shortest story in which it does not')
    .description(
      'Plays every order in which nodes, deadlines and people can follow one another. Exit 0: proved; 1: refuted; 9: bounded, a part of it was not looked at.',
    )
    .argument('<file>', 'a manifest with policies, or a machine as JSON or YAML')
    .option('--nodes <count>', 'nodes that take part, 3 to 5 [4]')
    .action(async (file: string, options: { readonly nodes?: string }, command: Command) => {
      const session = await openSession(command)
      const { verifyDocuments } = await import('../../verify/verify-documents.ts')
      const nodes = options.nodes === undefined ? {} : { nodes: nodesOf(options.nodes) }
      const found = await verifyDocuments(await policiesOf(file), () => Promise.resolve(), nodes)
      await session.print({
        data: found,
        names: found.policies.map(one => `policy/${one.policy}`),
        text: () => verdictText(session, found),
      })
      if (found.verdict === 'refuted') throw new ExitWith(1)
      if (found.verdict === 'bounded') throw new ExitWith(9)
    })
  teach(verb, {
    examples: [
      ['konor policy check careful.yaml', 'every policy in the file'],
      ['konor policy check machine.json -o json', 'as data'],
    ],
    next: 'konor policy test FILE plays the scenarios that you wrote beside it.',
  })
}

function declareGraph(policy: Command): void {
  const verb = policy
    .command('graph')
    .summary('draw a policy as a statechart, for Mermaid or as SVG')
    .argument('<file>', 'a manifest with policies, a machine, or the name of a built-in policy')
    .action(async (file: string, _options: object, command: Command) => {
      const session = await openSession(command)
      const { chartText } = await import('../../kernel/draw-chart.ts')
      const machines = await machinesOf(file)
      await session.print({
        data: machines,
        names: machines.map(({ name }) => `policy/${name}`),
        text: () => machines.map(({ machine }) => chartText(machine)).join('\n'),
        svg: () => drawn(file, machines),
      })
    })
  teach(verb, {
    examples: [
      ['konor policy graph gradual', 'a built-in one'],
      ['konor policy graph careful.yaml > careful.mmd', 'for a page'],
      ['konor policy graph gradual -o svg > gradual.svg', 'as a picture'],
    ],
    next: 'konor policy check FILE.',
  })
}

function declareTest(policy: Command): void {
  const verb = policy
    .command('test')
    .summary('play the scenarios that stand beside a policy')
    .description('Exit 0: each came true; 1: one did not.')
    .argument('<file>', 'a manifest with policies that have `scenarios`')
    .action(async (file: string, _options: object, command: Command) => {
      const session = await openSession(command)
      const { playScenarios } = await import('../../verify/verify-documents.ts')
      const played = (await policiesOf(file)).map(async document =>
        (await playScenarios(document, async () => {})).map(result => ({ policy: document.name, ...result })),
      )
      const results = (await Promise.all(played)).flat()
      if (results.length === 0)
        throw new KonorError('KONOR_CLI_USAGE', `${file} has no scenarios: write them in \`spec.scenarios\``)
      const mark = (passed: boolean): string => session.io.paint(passed ? 'green' : 'red', passed ? '✔' : '✘')
      await session.print({
        data: results,
        names: results.map(one => `scenario/${one.name}`),
        text: () =>
          results
            .map(({ name, passed, problem }) =>
              [`${mark(passed)} ${name}`, ...(problem === undefined ? [] : [`    ${problem}`]), ''].join(
                '\n',
              ),
            )
            .join(''),
      })
      if (results.some(({ passed }) => !passed)) throw new ExitWith(1)
    })
  teach(verb, {
    examples: [['konor policy test careful.yaml', 'every scenario in the file']],
    next: 'konor policy check FILE.',
  })
}

function declareSchema(policy: Command): void {
  const verb = policy
    .command('schema')
    .summary('the JSON Schema of manifests, from which editors complete policies')
    .action(async (_options: object, command: Command) => {
      const session = await openSession(command)
      const { manifestSchema } = await import('../../manifest/manifest-schema.ts')
      session.io.out(`${JSON.stringify(manifestSchema(KINDS), null, 2)}\n`)
    })
  teach(verb, {
    examples: [['konor policy schema > konor.schema.json', 'then name it in the first line of a manifest']],
    next: 'in the manifest: # yaml-language-server: $schema=konor.schema.json',
  })
}

async function policiesOf(file: string): Promise<readonly PolicyDocument[]> {
  const [{ parseManifests }, { parse }] = await Promise.all([
    import('../../manifest/parse-manifests.ts'),
    import('yaml'),
  ])
  const sources = (await readManifests([file])).map(source => asManifest(source, parse))
  const found = parseManifests(sources, KINDS).filter(document => document.kind === 'Policy')
  if (found.length > 0) return found
  throw new KonorError('KONOR_CLI_USAGE', `${file} has no document of kind Policy, and is no machine`)
}

/** A machine alone is what editors of statecharts export. */
function asManifest(source: ManifestSource, parse: (text: string) => unknown): ManifestSource {
  const value = parsed(source.text, parse)
  if (typeof value !== 'object' || value === null || !('states' in value) || 'kind' in value) return source
  const name = basename(source.file)
    .replace(/\..*$/, '')
    .toLowerCase()
    .replaceAll(/[^a-z0-9-]+/g, '-')
  const spec = { machine: value }
  const text = JSON.stringify({
    apiVersion: 'konorkestra/v1',
    kind: 'Policy',
    metadata: { name: name === '' ? 'machine' : name },
    spec,
  })
  return { ...source, text }
}

/** What cannot be read is refused by the reader of manifests, which says why and where. */
function parsed(text: string, parse: (text: string) => unknown): unknown {
  try {
    return parse(text)
  } catch {
    return undefined
  }
}

async function machinesOf(file: string) {
  const { builtInPolicies } = await import('../../../policies/built-in.ts')
  const builtIn = builtInPolicies.get(file)
  if (builtIn !== undefined) return [{ name: file, machine: builtIn.machine }]
  return (await policiesOf(file)).flatMap(({ name, uses, machine }) => {
    const found = machine ?? builtInPolicies.get(uses)?.machine
    return found === undefined ? [] : [{ name, machine: found }]
  })
}

/** A file of SVG holds one drawing. */
async function drawn(file: string, machines: Awaited<ReturnType<typeof machinesOf>>): Promise<string> {
  const [first, second] = machines
  if (first === undefined || second !== undefined)
    throw new KonorError(
      'KONOR_CLI_USAGE',
      `${file} holds ${machines.length} policies, and -o svg draws one: give each its file`,
    )
  const [{ chartSvg }, { drawingOf }, { layOutHere }] = await Promise.all([
    import('../../drawing/chart-svg.ts'),
    import('../../drawing/chart-drawing.ts'),
    import('../../drawing/lay-out-here.ts'),
  ])
  return chartSvg(drawingOf(layOutHere(first.machine)))
}

function verdictText({ io }: Session, { policies }: PoliciesVerdict): string {
  const colours = { proved: 'green', refuted: 'red', bounded: 'yellow' } as const
  return policies
    .map(one => `${one.policy} ${io.paint(colours[one.verdict], one.verdict)}${storiesOf(one)}\n`)
    .join('')
}

function storiesOf({ promises, verdict, moments, bounded, warnings = [] }: PolicyVerdict): string {
  const told = (title: string, story: readonly string[] = []) => [
    '',
    `  ${title}${story.length === 0 ? '' : ':'}`,
    ...story.map((line, index) => `  ${index + 1}. ${line}`),
  ]
  const heads = {
    proved: `, in all ${moments} moments that it can come to`,
    bounded: `: ${bounded}`,
    refuted: '',
  }
  return [
    heads[verdict],
    ...promises.flatMap(({ name, counterExample }) =>
      counterExample ? told(`${name} is broken`, counterExample) : [],
    ),
    ...warnings.flatMap(({ message, story }) => told(`warning: ${message}`, story)),
  ].join('\n')
}

function nodesOf(text: string): number {
  const nodes = Number(text)
  if (Number.isInteger(nodes) && nodes >= 3 && nodes <= 5) return nodes
  throw new KonorError('KONOR_CLI_USAGE', `--nodes: expected 3, 4 or 5, got ${JSON.stringify(text)}`)
}
