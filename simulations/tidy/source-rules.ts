import { lineAt } from './imports.ts'
import type { SourceFile } from './project-files.ts'

export const FILE_LINES_MAX = 600
const LINE_COLUMNS_MAX = 110
/** A ratchet. Only lower it, until it reaches `LINE_COLUMNS_MAX`. */
const COMMENT_COLUMNS_MAX = 120

/** Markers of unfinished work, split so that this file does not match them. */
const UNFINISHED = new RegExp(
  `\\b(${['TO', 'FIX', 'XX', 'HA'].map((s, i) => s + ['DO', 'ME', 'X', 'CK'][i]).join('|')})\\b`,
  'g',
)

interface SourceRule {
  readonly pattern: RegExp
  /** Where to search: code without strings and comments, or the whole text. */
  readonly within: 'code' | 'text'
  readonly appliesTo: (path: string) => boolean
  readonly advice: string
}

const everywhere = () => true
const inTests = (path: string) => path.endsWith('.test.ts')
const outsideTestKit = (path: string) => !path.startsWith('simulations/kit/')

/** The parser, the trace export that cuts a reason after its code, and the errors of the NATS client. */
const MAY_MATCH_REASONS = /\/(?:parse-cause|rollout-spans|connect-nats|nats-transport)\.ts$/

const RULES: readonly SourceRule[] = [
  {
    pattern: UNFINISHED,
    within: 'text',
    appliesTo: everywhere,
    advice: 'finish the work, or remove it and document the limitation',
  },
  {
    pattern: /\b(?:test|t)(?:\.serial)?\.(?:skip|only|failing|todo)\b/g,
    within: 'code',
    appliesTo: outsideTestKit,
    advice:
      'do not skip or focus tests: use `testWith` from the test kit for a test that needs a system program',
  },
  {
    pattern: /\bt\.pass\(/g,
    within: 'code',
    appliesTo: outsideTestKit,
    advice: 'assert the expected behavior, or use `t.notThrows`',
  },
  {
    pattern: /new Promise(?:<[^>]*>)?\(\s*\(?\w+\)?\s*=>\s*\{?\s*(?:void )?setTimeout\b|timers\/promises/g,
    within: 'code',
    appliesTo: inTests,
    advice: 'do not sleep in tests: await an event, or use `pollUntil` from the test kit',
  },
  {
    pattern: /\b(?:interface|class|type) (?:I[A-Z]\w*[a-z]\w*|\w+Impl)\b/g,
    within: 'code',
    appliesTo: path => !/\bimports\.ts$/.test(path),
    advice: 'use a descriptive name without `I…` or `…Impl`',
  },
  {
    pattern:
      /\b(?:reason|waitsFor|said)\??\.(?:includes|startsWith|endsWith|match)\(['`/]|\.(?:test|exec)\([\w.?]*\b(?:reason|waitsFor|said)\b/g,
    within: 'text',
    appliesTo: path =>
      path.startsWith('runtime/') && !path.includes('.test.') && !MAY_MATCH_REASONS.test(path),
    advice: 'decide on the `cause`, not on the sentence: see docs/reference/causes.md',
  },
]

/** Returns every violation of the source rules, as `FILE:LINE MATCH: ADVICE`. */
export function checkSources(files: readonly SourceFile[]): string[] {
  return files.flatMap(file => [...sizes(file), ...RULES.flatMap(rule => violationsOf(file, rule))])
}

function violationsOf(file: SourceFile, rule: SourceRule): string[] {
  if (!rule.appliesTo(file.path)) return []
  return [...file[rule.within].matchAll(rule.pattern)].map(
    match => `${file.path}:${lineAt(file.text, match.index)} ${match[0].trim()}: ${rule.advice}`,
  )
}

function sizes(file: SourceFile): string[] {
  if (file.path.endsWith('.generated.ts')) return []
  const lines = file.text.trimEnd().split('\n')
  const code = file.code.split('\n')
  const uncommented = file.uncommented.split('\n')
  const problems = lines.flatMap((line, index) => {
    const columnsMax = columnsAllowed(line, code[index] ?? '', uncommented[index] ?? '')
    if (line.length <= columnsMax) return []
    return [`${file.path}:${index + 1} is ${line.length} columns wide: the limit is ${columnsMax}`]
  })
  if (lines.length > FILE_LINES_MAX) {
    problems.push(`${file.path} has ${lines.length} lines: split it, the limit is ${FILE_LINES_MAX}`)
  }
  return problems
}

/** Returns a line's column limit. A line with a URL or one long string cannot be broken and has none. */
function columnsAllowed(line: string, code: string, uncommented: string): number {
  if (/https?:\/\/\S+/.test(line)) return Infinity
  if (uncommented.trim() === '') return COMMENT_COLUMNS_MAX
  return code.replaceAll(/ +/g, ' ').length <= LINE_COLUMNS_MAX ? Infinity : LINE_COLUMNS_MAX
}
