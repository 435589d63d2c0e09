/** The escape sequences that `paint` writes. They set color and weight, and cannot hide text or move the cursor. */
// eslint-disable-next-line no-control-regex
const COLOR_CODE = /(\u001b\[(?:0|1|2|31|32|33|36)m)/
/** Control characters except tab and newline, and bidirectional text controls. */
// eslint-disable-next-line no-control-regex
const CONTROL_CHARACTERS = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u2028-\u202e\u2066-\u2069]/g

/** Escapes every control character except tab and newline, for example as `\u001b`. */
export function visibleText(text: string): string {
  return text.search(CONTROL_CHARACTERS) < 0 ? text : text.replaceAll(CONTROL_CHARACTERS, escaped)
}

/**
 * Sanitizes untrusted text from processes and users for a terminal, and preserves the CLI's own colors. The escapes
 * are valid in JSON strings, so JSON output keeps its meaning.
 */
export function printableText(text: string): string {
  return text
    .split(COLOR_CODE)
    .map((part, index) => (index % 2 === 1 ? part : visibleText(part)))
    .join('')
}

function escaped(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
}
