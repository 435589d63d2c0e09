// Records the result of each run of a suite, so that a later command can continue it.
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { parseArgs } from 'node:util'

const OPTIONS = { resume: { type: 'boolean' }, failed: { type: 'boolean' }, shard: { type: 'string' } }

/**
 * Parses a shard such as `2/4`, and returns a function that tests whether a list index belongs to it.
 *
 * @param {string} shard
 * @returns {(index: number) => boolean}
 */
export function shardFilter(shard) {
  const [, number, count] = /^([1-9]\d?)\/([1-9]\d?)$/.exec(shard)?.map(Number) ?? []
  if (number === undefined || number > count)
    throw new Error(`The shard "${shard}" is invalid: use NUMBER/COUNT, such as 2/4, with at most 99 shards`)
  return index => index % count === number - 1
}

/**
 * Parses a suite's arguments. Exits with 2 if they are invalid.
 *
 * @param {string[]} args
 */
function parseSelection(args) {
  try {
    const { values, positionals } = parseArgs({ args, options: OPTIONS, allowPositionals: true })
    return { ...values, prefixes: positionals, isInShard: shardFilter(values.shard ?? '1/1') }
  } catch (error) {
    console.error(`${error.message}\nArguments: [--resume] [--failed] [--shard NUMBER/COUNT] [PREFIX…]`)
    return process.exit(2)
  }
}

/**
 * `--resume` selects the runs that were skipped or have no result, `--failed` those that failed or were flaky, and
 * `--shard 2/4` every fourth run. Other arguments are prefixes of names. Without `--resume` and `--failed`, the
 * selected runs lose their earlier results.
 *
 * @param {string} file One line per result. The last line of a run counts.
 * @param {string[]} args
 */
export function openRunRecord(file, args) {
  const { resume, failed, prefixes, isInShard } = parseSelection(args)
  if (args.length === 0 || !existsSync(file)) writeFileSync(file, '')
  const lines = readFileSync(file, 'utf8').matchAll(/^(passed|flaky|failed|skipped|pending) (.+)\n/gm)
  const results = new Map([...lines].map(([, result, name]) => [name, result]))
  const resultOf = name => results.get(name) ?? 'pending'
  const setResult = (name, result) => {
    results.set(name, result)
    appendFileSync(file, `${result} ${name}\n`)
  }
  const wanted = [...(resume ? ['pending', 'skipped'] : []), ...(failed ? ['failed', 'flaky'] : [])]
  /** The runs that match a prefix, in all shards. */
  const matching = []
  const names = () => matching.filter((_name, index) => isInShard(index))
  const namesWith = (...some) => names().filter(name => some.includes(resultOf(name)))
  return {
    /**
     * Select all runs before the first starts, so that an interruption leaves no outdated result.
     *
     * @type {<Run extends { name: string }>(runs: readonly Run[]) => Run[]}
     */
    select: runs => {
      for (const { name } of runs)
        if (prefixes.length === 0 || prefixes.some(one => name.startsWith(one))) matching.push(name)
      const inShard = new Set(names())
      const named = runs.filter(({ name }) => inShard.has(name))
      if (wanted.length > 0) return named.filter(({ name }) => wanted.includes(resultOf(name)))
      for (const { name } of named) if (results.has(name)) setResult(name, 'pending')
      return named
    },
    /** @type {(name: string, result: 'passed' | 'flaky' | 'failed' | 'skipped') => void} */
    add: setResult,
    /** Records a result of `runQueue`. */
    onResult: ({ name }, { hasPassed }) => setResult(name, hasPassed ? 'passed' : 'failed'),
    /** Returns the names of the runs that have one of these results, including the earlier ones. */
    namesWith,
    /** Includes the earlier results. A run without a result has not passed. A skipped run fails nothing. */
    summary: () => {
      const unknown = prefixes.find(one => !matching.some(name => name.startsWith(one)))
      if (unknown !== undefined) return { text: `No run's name begins with ${unknown}.`, hasPassed: false }
      if (names().length === 0) return { text: 'Found no run.', hasPassed: false }
      const open = namesWith('failed', 'pending')
      const problems = open.map(name => `${resultOf(name) === 'failed' ? 'FAILED' : 'NOT RUN'}: ${name}\n`)
      const skipped = namesWith('skipped').length
      const text = [
        `${problems.join('')}${namesWith('passed', 'flaky').length} of ${names().length} runs passed.`,
        ...(skipped > 0 ? [`The deadline left ${skipped} skipped. Add --resume to start them.`] : []),
      ].join(' ')
      return { text, hasPassed: open.length === 0 }
    },
  }
}
