// The command line for histories. See README.md.
import { readFileSync } from 'node:fs'
import { checkSeeds, shrink, traceOf, violationsOf } from './check-histories.test.kit.ts'
import { drawGitHistory } from './draw-git-history.test.kit.ts'
import { drawHistory } from './draw-history.test.kit.ts'
import { runHistory } from './run-history.test.kit.ts'
import { formatSteps, parseSteps } from './steps.test.kit.ts'

const [verb, first = '', second] = process.argv.slice(2).filter(word => word !== '--git')
const draw = process.argv.includes('--git') ? drawGitHistory : drawHistory
const print = (text: string) => process.stdout.write(`${text}\n`)

if (verb === 'check' && Number(first) <= Number(second)) {
  const failures = Object.entries(await checkSeeds(Number(first), Number(second), draw))
  for (const [name, all] of failures) {
    print(`${name}: ${all.length} (seeds ${all.map(({ seed }) => seed).join(' ')})`)
    for (const { seed, violation } of all.slice(0, 4)) print(`    ${seed}: ${violation.slice(0, 200)}`)
  }
  print(`${new Set(failures.flatMap(([, all]) => all.map(({ seed }) => seed))).size} histories failed`)
  process.exitCode = Number(failures.length > 0)
} else if ((verb === 'shrink' || verb === 'trace') && first !== '') {
  const history = /^\d+$/.test(first) ? draw(Number(first)) : parseSteps(readFileSync(first, 'utf8'))
  const evidence = await runHistory(history)
  const property = [...violationsOf(evidence).keys()].find(name => name === (second ?? name))
  const shown = verb === 'shrink' && property !== undefined ? await shrink(evidence, property) : evidence
  print(traceOf(shown))
  if (verb === 'shrink') print(`\n${formatSteps(shown.history)}`)
} else {
  print('usage: [--git] check FIRST LAST | shrink SEED|FILE [PROPERTY] | trace SEED|FILE')
  process.exitCode = 2
}
