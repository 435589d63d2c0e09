import { coverLine, isSecretName, looksSecret } from '../manifest/looks-secret.ts'
import type { HunkLine } from './hunks-of.ts'
import type { MemberChange } from './member-changes.ts'
import type { DiffPart } from './value-diff.ts'

/**
 * How a change is told where somebody may look over a shoulder, and the value that it is in looks like a secret
 * somewhere: without the secrets, with what stands beside them. `hide` tells it without any value.
 */
export function coverSecrets(
  { path, before, after }: MemberChange,
  parts: readonly DiffPart[],
  hide: (first: DiffPart) => DiffPart,
): readonly DiffPart[] {
  const [first] = parts
  const sides = [before, after].filter(side => side !== undefined)
  if (first === undefined || !sides.some(side => looksSecret(path, side)))
    // The name of `{ name: DB_PASSWORD, value: … }` is another member.
    return first !== undefined && path.endsWith('.value') ? [hide(first)] : parts
  const isFile = sides.every(side => typeof side === 'string' && !side.includes('PRIVATE KEY'))
  if (first.text === undefined || !isFile || isSecretName(path)) return [hide(first)]
  const hunks = first.text.hunks.map(hunk => ({ ...hunk, lines: hunk.lines.map(covered) }))
  return [{ ...first, text: { ...first.text, hunks } }]
}

function covered(line: HunkLine): HunkLine {
  const text = coverLine(line.text)
  if (text === line.text) return line
  const { differs: _, ...rest } = line
  return { ...rest, text }
}
