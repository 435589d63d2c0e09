import type { ManifestSource } from './manifest-document.ts'

/** A line that opens or closes the fence around a sample in a chat or a Markdown page. */
const FENCE = /^(`{3,}|~{3,})[ \t]*[\w-]*[ \t]*$/
const NO_BREAK_SPACE = /^[ \t]*\u00a0|:\u00a0/m

/**
 * A text as its author meant it, with every line where it was: line ends of old editors, and without the Markdown fence
 * that came along when it was copied.
 */
export function asTyped(source: ManifestSource): ManifestSource {
  const plain = source.text.replace(/^\uFEFF/, '')
  const text = plain.includes('\n') ? plain : plain.replaceAll('\r', '\n')
  return { ...source, text: /^\s*(```|~~~)/.test(text) ? withoutFence(text) : text }
}

/** The text is returned unchanged if it has prose outside the fences: that prose could be misread as keys. */
function withoutFence(text: string): string {
  const lines = text.split('\n')
  let isInside = false
  for (const line of lines) {
    if (FENCE.test(line.trimEnd())) isInside = !isInside
    else if (!isInside && !/^\s*(#.*|---)?\s*$/.test(line)) return text
  }
  return lines.map(line => (FENCE.test(line.trimEnd()) ? '' : line)).join('\n')
}

/**
 * A Markdown fence that `asTyped` did not remove, because other text surrounds it.
 * An indented fence is not reported: it may be part of a block scalar.
 */
export function fenceProblem(text: string): { readonly line: number; readonly message: string } | undefined {
  const found = /^(`{3,}|~{3,})/m.exec(text)
  if (found === null) return undefined
  return {
    line: text.slice(0, found.index).split('\n').length,
    message: `this line is a Markdown code fence (${found[0].slice(0, 3)}): remove the fences and the text outside them`,
  }
}

/**
 * What to add to problems with a text whose blanks are not what they look like: YAML takes no-break spaces for letters,
 * and is not indented with tabs.
 */
export function hintAtSpaces(text: string): string {
  const hint = (found: RegExpExecArray | null, what: string): string =>
    found === null ? '' : ` (line ${text.slice(0, found.index).split('\n').length} ${what})`
  return (
    hint(NO_BREAK_SPACE.exec(text), 'has a no-break space, U+00A0: use ordinary spaces') ||
    hint(/^ *\t+ *[^\s#]/m.exec(text), 'starts with a tab: indent with spaces')
  )
}
