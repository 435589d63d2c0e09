// Records the result of each run of the full suite, so that a later command can continue it.
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { parseArgs } from 'node:util'

/**
 * `--resume` selects the runs without a result, and `--failed` those that failed. Other arguments are prefixes of
 * names. Only a command without arguments discards the earlier results.
 *
 * @param {string} file One line per result. The last line of a run counts.
 * @param {string[]} args
 */
export function openRunRecord(file, args) {
  const options = { resume: { type: 'boolean' }, failed: { type: 'boolean' } }
  const { values, positionals: prefixes } = parseArgs({ args, options, allowPositionals: true })
  if (args.length === 0 || !existsSync(file)) writeFileSync(file, '')
  const lines = readFileSync(file, 'utf8').matchAll(/^(passed|failed) (.+)\n/gm)
  const results = new Map([...lines].map(([, result, name]) => [name, result]))
  const wanted = [...(values.resume ? [undefined] : []), ...(values.failed ? ['failed'] : [])]
  const names = []
  return {
    /** @type {<Run extends { name: string }>(runs: readonly Run[]) => Run[]} */
    select: runs => {
      const named = runs.filter(
        ({ name }) => prefixes.length === 0 || prefixes.some(one => name.startsWith(one)),
      )
      names.push(...named.map(({ name }) => name))
      return named.filter(({ name }) => wanted.length === 0 || wanted.includes(results.get(name)))
    },
    /** @type {(name: string, hasPassed: boolean) => void} */
    add: (name, hasPassed) => {
      results.set(name, hasPassed ? 'passed' : 'failed')
      appendFileSync(file, `${results.get(name)} ${name}\n`)
    },
    /** Includes the earlier results. A run without a result has not passed. */
    summary: () => {
      if (names.length === 0) return { text: 'No run has such a name.', hasPassed: false }
      const open = names.filter(name => results.get(name) !== 'passed')
      const problems = open.map(name => `${results.has(name) ? 'FAILED' : 'NOT RUN'}: ${name}\n`)
      const text = `${problems.join('')}${names.length - open.length} of ${names.length} runs passed.`
      return { text, hasPassed: open.length === 0 }
    },
  }
}
