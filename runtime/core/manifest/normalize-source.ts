import type { ManifestSource } from './manifest-document.ts'

/** Matches a line that opens or closes a Markdown code fence. */
const FENCE = /^(`{3,}|~{3,})[ \t]*[\w-]*[ \t]*$/

/** Normalizes legacy line endings and removes a pasted Markdown fence. Preserves line numbers. */
export function normalizeSource(source: ManifestSource): ManifestSource {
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
 * Reports a Markdown fence that `normalizeSource` did not remove because other text surrounds it. Ignores an indented
 * fence, which may be part of a block scalar.
 */
export function fenceProblem(text: string): { readonly line: number; readonly message: string } | undefined {
  const found = /^(`{3,}|~{3,})/m.exec(text)
  if (found === null) return undefined
  return {
    line: text.slice(0, found.index).split('\n').length,
    message: `this line is a Markdown code fence (${found[0].slice(0, 3)}): remove the fences and the text outside them`,
  }
}

/** Returns a hint if a line is indented with a tab, which YAML does not allow. */
export function whitespaceHint(text: string): string {
  const found = /^ *\t+ *[^\s#]/m.exec(text)
  if (found === null) return ''
  return ` (line ${text.slice(0, found.index).split('\n').length} starts with a tab: indent with spaces)`
}
