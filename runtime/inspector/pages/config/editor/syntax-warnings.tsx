import { useMemo } from 'preact/hooks'
import { editableText } from './line-ends.ts'
import { type Syntax, syntaxOf } from './syntax.ts'
import { useEditorBundle } from './use-editor-bundle.ts'

/** Warns about invalid files. They can still be submitted, because a template need not parse. */
export function SyntaxWarnings({ values }: { readonly values: Readonly<Record<string, unknown>> }) {
  return (
    <>
      {Object.entries(values).map(([name, text]) => {
        const syntax = syntaxOf(name)
        return syntax && typeof text === 'string' && <Warning key={name} {...{ name, syntax, text }} />
      })}
    </>
  )
}

function Warning({
  name,
  syntax,
  text,
}: {
  readonly name: string
  readonly syntax: Syntax
  readonly text: string
}) {
  const bundle = useEditorBundle(true)
  const summary = useMemo(
    () =>
      typeof bundle === 'object'
        ? bundle.syntaxProblem(syntax, editableText(text))?.summary
        : `${syntax} not checked`,
    [bundle, syntax, text],
  )
  if (summary === undefined) return null
  return (
    <p class="note warn">
      <code>{name}</code>: {summary}.
    </p>
  )
}
