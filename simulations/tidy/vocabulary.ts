// Checks user-facing text for retired words. The glossary has the standard terms.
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

/** Files that must quote old words: past decisions, stored sentences, and accepted aliases. */
const EXEMPT =
  /^docs\/adr\/|deprecated-names\.md$|stored-text\.ts$|^runtime\/core\/model-checker\/run-scenario\.ts$|^simulations\/tidy\/|\.test\./

/** Returns every retired word in the docs and in product strings, as `FILE:LINE WORD: ADVICE`. */
export function checkVocabulary(files: readonly ProjectFile[]): string[] {
  return files
    .filter(({ path }) => /\.(md|tsx?)$/.test(path) && !EXEMPT.test(path))
    .flatMap(file => {
      const prose = proseOf(file)
      return Object.entries(RETIRED).flatMap(([term, words]) =>
        // Match only within a sentence, because a single word may be a public name.
        [
          ...prose.matchAll(
            new RegExp(String.raw`(?<=[a-z,.:] )(?:${words})\b|\b(?:${words})(?= [a-z])`, 'gi'),
          ),
        ].map(match => `${file.path}:${lineAt(prose, match.index)} ${match[0]}: write ${term}`),
      )
    })
}

/** Returns a page without its code spans, or only a source file's string literals. Line numbers are preserved. */
function proseOf(file: ProjectFile): string {
  if (file.path.endsWith('.md')) return file.text.replaceAll(/`[^`\n]*`/g, '')
  const { code, uncommented } = asSource(file)
  return uncommented.replaceAll(/\S/g, (letter, at: number) => (code[at] === ' ' ? letter : '#'))
}
