/** Marks that a screen does not show, or not as what they are. */
const UNSEEN = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]|(?! )\p{Zs}/gu
const BLANKS = /[\t-\r\p{Zs}]+/gu
const NOT_ASCII = /[^\x20-\x7e]/gu

/** What people paste from documents and other keyboards, each before what it looks like. */
const ALIKE = 'аaеeоoрpсcуyхxіiјjѕsАAВBЕEКKМMНHОOРPСCТTХXΑAΒBΕEΖZΗHΙIΚKΜMΝNΟOΡPΤTΥYΧXοo‐-‑-‒-–-—-−-‘\'’\'“"”"'
const LIKENESS: ReadonlyMap<string, string> = new Map(
  Array.from({ length: ALIKE.length / 2 }, (_, at) => [ALIKE[2 * at] ?? '', ALIKE[2 * at + 1] ?? '']),
)

/** Nobody compares longer texts by eye. */
const LOOKED_AT_MAX = 10_000

/** What two texts differ in that look the same; undefined where everybody sees that they differ, or they do not. */
export function unseenDifference(old: string, young: string): string | undefined {
  if (old === young || lookOf(old) !== lookOf(young)) return undefined
  if (old.trimEnd() === young.trimEnd()) return 'trailing whitespace characters'
  if (old.replaceAll(BLANKS, '') === young.replaceAll(BLANKS, '')) return 'whitespace characters'
  return seenOf(old) === seenOf(young) ? 'invisible characters' : 'look-alike characters'
}

/**
 * Two such texts with what makes them differ spelled out, as `\u00a0`.
 *
 * @param hasDots whether each space stands as a dot in the middle, so that one can count them
 */
export function tellApart(old: string, young: string, hasDots: boolean): readonly [string, string] {
  const which = seenOf(old) === seenOf(young) ? UNSEEN : NOT_ASCII
  const spelled = (text: string): string =>
    hasDots ? escapeAll(text.replaceAll('·', '\\u00b7'), which).replaceAll(' ', '·') : escapeAll(text, which)
  return [spelled(old), spelled(young)]
}

function seenOf(text: string): string {
  return text.replaceAll(BLANKS, '').replaceAll(UNSEEN, '')
}

/** A text as it looks: readers do not count blanks. */
export function lookOf(text: string): string {
  if (text.length > LOOKED_AT_MAX) return text
  const seen = text.replaceAll(BLANKS, ' ').replaceAll(UNSEEN, '').normalize('NFC')
  return seen.replaceAll(NOT_ASCII, character => LIKENESS.get(character) ?? character).trim()
}

const SHORT: Readonly<Record<string, string>> = { '\t': '\\t', '\r': '\\r', '\n': '\\n' }

function escapeAll(text: string, which: RegExp): string {
  return text.replaceAll(which, character => SHORT[character] ?? escapeOf(character))
}

function escapeOf(character: string): string {
  const units = Array.from({ length: character.length }, (_, at) => character.charCodeAt(at))
  return units.map(unit => `\\u${unit.toString(16).padStart(4, '0')}`).join('')
}
