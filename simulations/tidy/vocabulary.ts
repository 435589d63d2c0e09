// Keeps retired words out of what users read. The glossary has the standard terms.
import { lineAt } from './imports.ts'
import { asSource, type ProjectFile } from './project-files.ts'

/** The term to use → the retired words, as a pattern. Words with an ordinary use are left to review. */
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
  /^docs\/adr\/|deprecated-names\.md$|stored-text\.ts$|^runtime\/core\/model-checker\/play-scenarios\.ts$|^simulations\/tidy\/|\.test\./

/** Every retired word in a page or in a sentence of the product, as `FILE:LINE WORD: ADVICE`. */
export function checkVocabulary(files: readonly ProjectFile[]): string[] {
  return files
    .filter(({ path }) => /\.(md|tsx?)$/.test(path) && !EXEMPT.test(path))
    .flatMap(file => {
      const prose = proseOf(file)
      return Object.entries(RETIRED).flatMap(([term, words]) =>
        // A word counts only within a sentence, because a lone word may be a public name.
        [
          ...prose.matchAll(
            new RegExp(String.raw`(?<=[a-z,.:] )(?:${words})\b|\b(?:${words})(?= [a-z])`, 'gi'),
          ),
        ].map(match => `${file.path}:${lineAt(prose, match.index)} ${match[0]}: write ${term}`),
      )
    })
}

/** A page without its code, or a source file's string literals. Lines keep their numbers. */
function proseOf(file: ProjectFile): string {
  if (file.path.endsWith('.md')) return file.text.replaceAll(/`[^`\n]*`/g, '')
  const { code, uncommented } = asSource(file)
  return uncommented.replaceAll(/\S/g, (letter, at: number) => (code[at] === ' ' ? letter : '#'))
}
