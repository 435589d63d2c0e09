import { writeFile } from 'node:fs/promises'
import { parseArgs } from 'node:util'
import { allBenches } from './all-benches.ts'
import { type Figure, meetsGoals, ratioOf } from './figure.ts'
import { describeMachine, machineLine } from './machine.ts'
import { renderMarkdown, renderTable } from './render-table.ts'
import { withinScope } from './bench.ts'

// npm run bench -- [NAME…] [--seed N]… [--json FILE] [--markdown FILE]
//
// Runs benchmarks, prints tables to standard output, and writes the results as JSON and Markdown.

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: 'string', multiple: true },
    json: { type: 'string' },
    markdown: { type: 'string' },
    help: { type: 'boolean', short: 'h' },
  },
})
const known = new Map(allBenches.map(bench => [bench.name, bench]))
const mistakes = [
  ...positionals.filter(name => !known.has(name)).map(name => `Unknown benchmark ${name}.\n`),
  ...(values.seed ?? [])
    .filter(seed => !/^\d{1,9}$/.test(seed))
    .map(seed => `The seed ${seed} is not a whole number of up to nine digits.\n`),
]

if (values.help === true || mistakes.length > 0) {
  const lines = allBenches.map(({ name, about }) => `  ${name.padEnd(10)} ${about}`)
  const usage = 'npm run bench -- [NAME…] [--seed N]… [--json FILE] [--markdown FILE]'
  console.error(`${mistakes.join('')}${usage}\n${lines.join('\n')}`)
  process.exitCode = values.help === true ? 0 : 2
} else {
  await measure()
}

async function measure(): Promise<void> {
  const machine = describeMachine()
  console.log(machineLine(machine))
  const sections = [machineLine(machine)]
  const results: { bench: string; figures: readonly Figure[] }[] = []
  for (const bench of allBenches) {
    if (positionals.length > 0 ? !positionals.includes(bench.name) : bench.isOnlyByName === true) continue
    console.error(`${bench.name}: ${bench.about}`)
    const figures = await withinScope(
      line => console.error(`  ${line}`),
      context => bench.run({ ...context, seeds: values.seed?.map(Number) }),
    )
    console.log(`\n${renderTable(bench.name, figures)}`)
    results.push({ bench: bench.name, figures: figures.map(complete) })
    sections.push(renderMarkdown(bench.name, figures))
    // Write after each benchmark, so that a later failure does not lose earlier results.
    if (values.json !== undefined)
      await writeFile(values.json, `${JSON.stringify({ machine, results }, null, 2)}\n`)
    if (values.markdown !== undefined) await writeFile(values.markdown, `${sections.join('\n\n')}\n`)
  }
}

function complete(figure: Figure): Figure & { readonly ratio?: number; readonly met?: boolean } {
  const ratio = ratioOf(figure)
  const met = meetsGoals(figure)
  return { ...figure, ...(ratio === undefined ? {} : { ratio }), ...(met === undefined ? {} : { met }) }
}
