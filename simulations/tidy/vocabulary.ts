// Checks docs, messages, comments and test titles for retired words. The glossary has the standard terms.
import { lineAt } from './imports.ts'
import { asSource, type ProjectFile } from './project-files.ts'

/** Maps each standard term to a pattern of retired words. Words that also have an ordinary use are left to review. */
const RETIRED: Readonly<Record<string, string>> = {
  'roll back': '(?:goes|go|went|going|takes?|taken|took) (?:it )?back|way back',
  'report, return, print or notify': 'says|said|tells|told|hears|heard',
  again: 'anew',
  fix: 'mend(?:s|ed)?',
  'a noun, such as "user" or "node"': 'whoever|somebody|nobody',
  'graceful leave': 'farewell',
  notification: 'bulletins?',
  'root key': 'first key',
  'recovery mode': 'only looks',
  unreachable: '(?:is|was) away',
  automatically: 'by itself',
  control: 'steers?',
}

/** Separating prose from code is costly, so only files with a match are separated. */
const ANY_RETIRED = new RegExp(String.raw`\b(?:${Object.values(RETIRED).join('|')})\b`, 'i')

/** This check must quote old words. */
const EXEMPT = /^simulations\/tidy\//
/** Files whose strings are stored sentences. Their comments are still checked. */
const OLD_STRINGS = /stored-text\.ts$/
/** The first argument of a call whose callback takes `t`. This also covers wrappers around `test`. */
const TITLE = /(?<=\(\s*)(['"`])(?:\\.|(?!\1)[^\\\n])*\1(?=,\s*(?:async )?\(?t\b(?!\.))/g

/** Returns every retired word in docs, comments, product strings and test titles, as `FILE:LINE WORD: ADVICE`. */
export function checkVocabulary(files: readonly ProjectFile[]): string[] {
  return files
    .filter(({ path }) => /\.(md|tsx?)$|\/src\/main\/.*\.java$/.test(path) && !EXEMPT.test(path))
    .filter(({ text }) => ANY_RETIRED.test(text))
    .flatMap(file => {
      const [prose, text] = file.path.endsWith('.md')
        ? ['', withoutCodeSpans(file.text)]
        : splitProseAndStrings(file)
      return Object.entries(RETIRED).flatMap(([term, words]) =>
        [
          ...prose.matchAll(new RegExp(String.raw`\b(?:${words})\b`, 'gi')),
          // Match only within a sentence, because a single word may be a public name.
          ...text.matchAll(
            new RegExp(String.raw`(?<=[a-z,.:] )(?:${words})\b|\b(?:${words})(?= [a-z])`, 'gi'),
          ),
        ].map(match => `${file.path}:${lineAt(match.input, match.index)} ${match[0]}: write ${term}`),
      )
    })
}

/** Returns a source file's comments and test titles, and its product strings. Line numbers are preserved. */
function splitProseAndStrings(file: ProjectFile): [prose: string, strings: string] {
  const { path, text, code, uncommented } = asSource(file)
  const isTest = path.includes('.test.')
  const isInTitle = new Uint8Array(text.length)
  for (const { index, 0: title } of isTest ? uncommented.matchAll(TITLE) : [])
    isInTitle.fill(1, index + 1, index + title.length - 1)
  const isProse = (at: number) => uncommented[at] === ' ' || (isInTitle[at] === 1 && code[at] === ' ')
  const strings = isTest || OLD_STRINGS.test(path) ? '' : maskExcept(uncommented, at => code[at] === ' ')
  return [withoutCodeSpans(maskExcept(text, isProse)), strings]
}

/** Masks every other character, so that words from separate places do not form a phrase. */
function maskExcept(text: string, isKept: (at: number) => boolean): string {
  return text.replaceAll(/\S/g, (letter, at: number) => (isKept(at) ? letter : '#'))
}

function withoutCodeSpans(text: string): string {
  return text.replaceAll(/`[^`\n]*`|\{@(?:code|link) [^}\n]*\}|@param \w+/g, '')
}
