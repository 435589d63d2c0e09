import type { StateConfig } from '../../../actors/domain/statechart.ts'
import type { Options } from '../../core/drawing/statechart-arcs.ts'
import type { PolicyDocument } from '../../core/manifest/manifest-document.ts'
import type { PoliciesVerdict, PolicyVerdict } from '../../core/contract/verdict-views.ts'
import { ExitWith } from '../run-program.ts'
import { readManifests } from '../manifest-files.ts'
import type { Session } from '../session.ts'
import { KINDS } from '../../kinds.ts'
import type { CliCommand } from '../cli-command.ts'
import { usageError, invalidValue } from '../arguments.ts'

/** Declares `konor policy`, the offline tools for policy authors. They never contact central. */
export function declarePolicy(program: CliCommand): void {
  const policy = program
    .command('policy')
    .summary('check, draw and test rollout policies')
    .description(
      'Check, draw and test rollout policies in local files. These commands do not contact central.',
    )
    .example('konor policy check careful.yaml', 'Search for a counterexample')
    .next(
      'konor rehearse -f FILE simulates the policy on a model of your cluster. konor apply -f FILE applies it.',
    )
  declareCheck(policy)
  declareGraph(policy)
  declareTest(policy)
  declareSchema(policy)
}

function declareCheck(policy: CliCommand): void {
  policy
    .command('check')
    .summary("prove a policy's guarantees, or show the shortest counterexample")
    .description(
      'Model-check a policy against its guarantees. The check explores every ordering of node events, deadlines and user actions. Exit code 0 means proved, 1 means refuted, and 9 means bounded: the check did not explore every state.',
    )
    .argument('<file>', 'manifest with policies, or a statechart in JSON or YAML')
    .option('--nodes <count>', 'number of nodes in the model, 3 to 5 (default: 4)')
    .example('konor policy check careful.yaml', 'Check every policy in a file')
    .example('konor policy check machine.json -o json', 'Check a statechart and print the result as JSON')
    .next("konor policy test FILE runs the policy's scenarios.")
    .run(async (session, file: string, options: { readonly nodes?: string }) => {
      const { modelCheckDocuments } = await import('../../core/model-checker/check-documents.ts')
      const nodes = options.nodes === undefined ? {} : { nodes: nodesOf(options.nodes) }
      const found = await modelCheckDocuments(await policiesOf(file), () => Promise.resolve(), nodes)
      await session.print({
        data: found,
        names: found.policies.map(one => `policy/${one.policy}`),
        text: () => verdictText(session, found),
      })
      if (found.verdict === 'refuted') throw new ExitWith(1)
      if (found.verdict === 'bounded') throw new ExitWith(9)
    })
}

function declareGraph(policy: CliCommand): void {
  policy
    .command('graph')
    .summary("print a policy's statechart as Mermaid, SVG or XState code")
    .argument('<file>', 'manifest with policies, a statechart, or the name of a built-in policy')
    .example('konor policy graph gradual', 'Draw a built-in policy as Mermaid')
    .example('konor policy graph careful.yaml > careful.mmd', 'Draw a policy from a file')
    .example('konor policy graph gradual -o svg > gradual.svg', 'Draw a policy as SVG')
    .example(
      'konor policy graph gradual -o xstate > mine.js',
      "Export for Stately's editor. konor accepts the edited file as input",
    )
    .next('konor policy check FILE.')
    .run(async (session, file: string) => {
      const { statechartText } = await import('../../core/drawing/draw-statechart.ts')
      const machines = await machinesOf(file)
      await session.print({
        data: machines.map(({ name, machine }) => ({ name, machine })),
        names: machines.map(({ name }) => `policy/${name}`),
        text: () => machines.map(({ machine }) => statechartText(machine)).join('\n'),
        svg: () => drawSvg(requireSingle(machines, file, 'svg')),
        xstate: async () => {
          const { xstateCode } = await import('../../../policies/kit/xstate-code.ts')
          const { own, machine, options } = requireSingle(machines, file, 'xstate')
          return xstateCode(own, machine, options)
        },
      })
    })
}

function declareTest(policy: CliCommand): void {
  policy
    .command('test')
    .summary("run a policy's test scenarios")
    .description(
      "Run a policy's test scenarios. Exit code 0 means that all passed, and 1 means that one failed.",
    )
    .argument('<file>', 'manifest with policies that have `scenarios`')
    .example('konor policy test careful.yaml', 'Run every scenario in a file')
    .next('konor policy check FILE.')
    .run(async (session, file: string) => {
      const { runScenarios } = await import('../../core/model-checker/check-documents.ts')
      const played = (await policiesOf(file)).map(async document =>
        (await runScenarios(document, async () => {})).map(result => ({ policy: document.name, ...result })),
      )
      const results = (await Promise.all(played)).flat()
      if (results.length === 0) throw usageError(`${file} has no scenarios: add them in \`spec.scenarios\``)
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
}

function declareSchema(policy: CliCommand): void {
  policy
    .command('schema')
    .summary('print the manifest JSON Schema for editor completion')
    .example('konor policy schema > konor.schema.json', 'Save the schema for your editor')
    .next('add this first line to a manifest: # yaml-language-server: $schema=konor.schema.json')
    .run(async session => {
      const { manifestSchema } = await import('../../core/manifest/manifest-schema.ts')
      session.io.out(`${JSON.stringify(manifestSchema(KINDS), null, 2)}\n`)
    })
}

async function policiesOf(file: string): Promise<readonly PolicyDocument[]> {
  const { parseManifests } = await import('../../core/manifest/parse-manifests.ts')
  const sources = await readManifests([file])
  const found = parseManifests(sources, KINDS).filter(document => document.kind === 'Policy')
  if (found.length > 0) return found
  throw usageError(`${file} contains neither a Policy nor a statechart`)
}

/** `own` is a name under which the statechart can be declared. The names of built-in policies are reserved. */
async function machinesOf(file: string) {
  const { builtInPolicies, RESERVED_POLICY_NAMES } = await import('../../../policies/built-in.ts')
  const policies: readonly Pick<PolicyDocument, 'name' | 'uses' | 'with' | 'machine'>[] = builtInPolicies.has(
    file,
  )
    ? [{ name: file, uses: file, with: {} }]
    : await policiesOf(file)
  return policies.flatMap(({ name, uses, with: given, machine: written }) => {
    const builtIn = builtInPolicies.get(uses)
    const machine = written ?? builtIn?.machine
    const own = builtInPolicies.has(file) || RESERVED_POLICY_NAMES.includes(name) ? `my-${name}` : name
    return machine === undefined ? [] : [{ name, own, machine, options: { ...builtIn?.defaults, ...given } }]
  })
}

/** An SVG or code file holds only one statechart. */
function requireSingle<Machine>(machines: readonly Machine[], file: string, format: string): Machine {
  const [first, second] = machines
  if (first !== undefined && second === undefined) return first
  throw usageError(
    `${file} contains ${machines.length} policies, but -o ${format} supports only one: put each policy in its own file`,
  )
}

async function drawSvg({ machine, options }: { machine: StateConfig; options: Options }): Promise<string> {
  const [{ statechartSvg }, { toStatechartDrawing }, { layOutInProcess }] = await Promise.all([
    import('../../core/drawing/statechart-svg.ts'),
    import('../../core/drawing/statechart-drawing.ts'),
    import('../../core/drawing/lay-out-in-process.ts'),
  ])
  return statechartSvg(toStatechartDrawing(layOutInProcess(machine, options)))
}

function verdictText({ io }: Session, { policies }: PoliciesVerdict): string {
  const colours = { proved: 'green', refuted: 'red', bounded: 'yellow' } as const
  return policies
    .map(one => `${one.policy} ${io.paint(colours[one.verdict], one.verdict)}${verdictDetails(one)}\n`)
    .join('')
}

function verdictDetails({
  promises: guarantees,
  verdict,
  moments,
  bounded,
  example,
  warnings = [],
}: PolicyVerdict): string {
  const traceLines = (title: string, trace: readonly string[] = []) => [
    '',
    `  ${title}${trace.length === 0 ? '' : ':'}`,
    ...trace.map((line, index) => `  ${index + 1}. ${line}`),
  ]
  const heads = {
    proved: ` in all ${moments} reachable states`,
    bounded: `: ${bounded}`,
    refuted: '',
  }
  return [
    heads[verdict],
    ...(example
      ? ['', `  in a group of ${example.nodes.join(', ')}:`, ...example.waves.map(line => `    ${line}`)]
      : []),
    ...guarantees.flatMap(({ name, means, counterExample }) =>
      counterExample
        ? traceLines(`${name} is violated. A valid policy ${means}.\n  Counterexample`, counterExample)
        : [],
    ),
    ...warnings.flatMap(({ message, story: trace }) => traceLines(`warning: ${message}`, trace)),
  ].join('\n')
}

function nodesOf(text: string): number {
  const nodes = Number(text)
  if (Number.isInteger(nodes) && nodes >= 3 && nodes <= 5) return nodes
  throw invalidValue('--nodes', '3, 4 or 5', text)
}
