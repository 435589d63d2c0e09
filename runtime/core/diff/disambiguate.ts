/** Characters that are invisible or misleading on screen. */
const INVISIBLE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]|(?! )\p{Zs}/gu
const BLANKS = /[\t-\r\p{Zs}]+/gu
const NOT_ASCII = /[^\x20-\x7e]/gu

/** Pairs of a commonly pasted homoglyph and the ASCII character that it resembles. */
const HOMOGLYPH_PAIRS =
  'аaеeоoрpсcуyхxіiјjѕsАAВBЕEКKМMНHОOРPСCТTХXΑAΒBΕEΖZΗHΙIΚKΜMΝNΟOΡPΤTΥYΧXοo‐-‑-‒-–-—-−-‘\'’\'“"”"'
const HOMOGLYPHS: ReadonlyMap<string, string> = new Map(
  Array.from({ length: HOMOGLYPH_PAIRS.length / 2 }, (_, at) => [
    HOMOGLYPH_PAIRS[2 * at] ?? '',
    HOMOGLYPH_PAIRS[2 * at + 1] ?? '',
  ]),
)

/** Longer texts are not compared by eye, so they are not normalized. */
const NORMALIZED_LENGTH_MAX = 10_000

/**
 * Names the kind of difference between two texts that look the same. Returns `undefined` if they are equal or visibly
 * different.
 */
export function invisibleDifference(old: string, updated: string): string | undefined {
  if (old === updated || normalizeAppearance(old) !== normalizeAppearance(updated)) return undefined
  if (old.trimEnd() === updated.trimEnd()) return 'trailing whitespace characters'
  if (old.replaceAll(BLANKS, '') === updated.replaceAll(BLANKS, '')) return 'whitespace characters'
  return withoutInvisible(old) === withoutInvisible(updated)
    ? 'invisible characters'
    : 'look-alike characters'
}

/**
 * Escapes the characters that distinguish two look-alike texts, for example as `\u00a0`.
 * @param hasDots whether to show each space as a middle dot, so that readers can count them
 */
export function disambiguate(old: string, updated: string, hasDots: boolean): readonly [string, string] {
  const which = withoutInvisible(old) === withoutInvisible(updated) ? INVISIBLE : NOT_ASCII
  const escapeInvisible = (text: string): string =>
    hasDots ? escapeAll(text.replaceAll('·', '\\u00b7'), which).replaceAll(' ', '·') : escapeAll(text, which)
  return [escapeInvisible(old), escapeInvisible(updated)]
}

function withoutInvisible(text: string): string {
  return text.replaceAll(BLANKS, '').replaceAll(INVISIBLE, '')
}

/** Normalizes a text to its visual appearance. Runs of whitespace collapse to one space. */
export function normalizeAppearance(text: string): string {
  if (text.length > NORMALIZED_LENGTH_MAX) return text
  const seen = text.replaceAll(BLANKS, ' ').replaceAll(INVISIBLE, '').normalize('NFC')
  return seen.replaceAll(NOT_ASCII, character => HOMOGLYPHS.get(character) ?? character).trim()
}

const SHORT: Readonly<Record<string, string>> = { '\t': '\\t', '\r': '\\r', '\n': '\\n' }

function escapeAll(text: string, which: RegExp): string {
  return text.replaceAll(which, character => SHORT[character] ?? escapeOf(character))
}

function escapeOf(character: string): string {
  const units = Array.from({ length: character.length }, (_, at) => character.charCodeAt(at))
  return units.map(unit => `\\u${unit.toString(16).padStart(4, '0')}`).join('')
}
