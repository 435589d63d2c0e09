import type { Checks, DocumentKind, RuleSpec } from '../../core/manifest/document-kind.ts'
import { readManifests } from '../manifest-files.ts'
import { ExitWith } from '../run-program.ts'
import { KINDS } from '../../kinds.ts'
import type { CliCommand } from '../cli-command.ts'
import { usageError } from '../arguments.ts'

interface ExampleResult {
  readonly rule: string
  readonly name: string
  readonly passed: boolean
  readonly problem?: string
}

/** Declares `konor rule`, the offline tools for rule authors. */
export function declareRule(program: CliCommand): void {
  const rule = program
    .command('rule')
    .summary('test deployment rules')
    .description('Test deployment rules in local files. This command does not contact central.')
  const subcommand = rule
    .command('test')
    .summary("run a rule's examples")
    .description("Run a rule's examples. Exit code 0 means that all passed, and 1 means that one failed.")
    .argument('<file>', 'manifest file or directory with rules that have `examples`')
    .run(async (session, file: string) => {
      const results = await runExamples(file)
      const lineOf = ({ rule: path, name, passed, problem }: ExampleResult): string =>
        passed
          ? `${session.io.paint('green', '✔')} ${path}: ${name}\n`
          : `${session.io.paint('red', '✘')} ${path}: ${name}\n    ${problem}\n`
      await session.print({
        data: results,
        names: [...new Set(results.map(one => `rule${one.rule}`))],
        text: () => results.map(lineOf).join(''),
      })
      if (results.some(({ passed }) => !passed)) throw new ExitWith(1)
    })
  for (const one of [rule, subcommand])
    one
      .example('konor rule test rules.yaml', 'Run every example in a file')
      .next('konor apply -f FILE, then list the rule in the `rules` of a Namespace to enforce it.')
}

async function runExamples(file: string): Promise<readonly ExampleResult[]> {
  const [{ parseManifests }, { exampleProblem }] = await Promise.all([
    import('../../core/manifest/parse-manifests.ts'),
    import('../../core/manifest/rule-examples.ts'),
  ])
  const documents = parseManifests(await readManifests([file]), KINDS.map(withoutExamples))
  const results = documents.flatMap(document => {
    if (document.kind !== 'Plain' || document.of !== 'rule') return []
    const { expression, examples = [] } = document.spec as unknown as RuleSpec
    return examples.map((example): ExampleResult => {
      const problem = exampleProblem(expression, example)
      const tried = { rule: document.name, name: example.name }
      return problem === undefined ? { ...tried, passed: true } : { ...tried, passed: false, problem }
    })
  })
  if (results.length > 0) return results
  throw usageError(`${file} has no rule with examples: add them in \`spec.examples\``)
}

/** An apply stops at the first failing example. Skip that check, so that every example gets its own result. */
function withoutExamples(kind: DocumentKind): DocumentKind {
  const lenient = (checks: Checks): Checks => ({
    ...checks,
    rule: spec => checks.rule({ ...spec, examples: [] }),
  })
  return { ...kind, check: (document, checks, text) => kind.check?.(document, lenient(checks), text) ?? [] }
}
