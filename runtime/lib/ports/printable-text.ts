/** What `paint` writes: colours and weights, which cannot hide or move anything. */
// eslint-disable-next-line no-control-regex
const PAINT = /(\u001b\[(?:0|1|2|31|32|33|36)m)/
/** Controls but tab and line break, and the marks that turn the direction of writing. */
// eslint-disable-next-line no-control-regex
const UNSEEN = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u2028-\u202e\u2066-\u2069]/g

/** Text in which every control character but tab and line break stands as its escape, `\u001b`. */
export function visibleText(text: string): string {
  return text.search(UNSEEN) < 0 ? text : text.replaceAll(UNSEEN, escaped)
}

/**
 * Text for a terminal, in which what processes and users wrote can do nothing to it; our own colours stay. Inside JSON
 * an escape is the same text, so an answer stays what it was.
 */
export function printableText(text: string): string {
  return text
    .split(PAINT)
    .map((part, index) => (index % 2 === 1 ? part : visibleText(part)))
    .join('')
}

function escaped(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
}
