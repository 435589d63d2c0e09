// Central parses a manifest before it knows whether the caller may declare it. The checks that run CEL or compile a
// schema stay attached to their document, and run after authorization.

import type { Checks } from './document-kind.ts'
import type { Evaluate, Task } from './evaluation.ts'
import { pointerOf } from './json-pointer.ts'
import type { DeferredCheck, ManifestDocument } from './manifest-document.ts'
import { Problems, refusalOf } from './problems.ts'
import type { ReadDocument } from './read-document.ts'

/** Finding a line in YAML is slow. A problem in a later field gets the line of the schema. */
const FIELD_LINES_MAX = 200

/** Returns checks that report no problems and append their work to `deferred`. */
export function createDeferredChecks(
  read: ReadDocument,
  deferred: DeferredCheck[],
): Pick<Checks, 'rule' | 'schema'> {
  const linesOf = (pointers: readonly string[]) => pointers.map(one => [one, read.lineOf(one)] as const)
  return {
    rule(spec) {
      const examples = (spec.examples ?? []).map((_, index) => `/spec/examples/${index}`)
      deferred.push({ kind: 'rule', input: spec, lines: linesOf(['/spec/expression', ...examples]) })
      return []
    },
    schema(schema, at) {
      const fields = Object.keys(schema['properties'] ?? {})
        .slice(0, FIELD_LINES_MAX)
        .map(name => pointerOf([...at, 'properties', name]))
      deferred.push({ kind: 'schema', input: { schema, at }, lines: linesOf([pointerOf(at), ...fields]) })
      return []
    },
  }
}

/** Runs the deferred checks of the documents. Throws `KONOR_MANIFEST_INVALID`, as `parseManifests` does. */
export function refuseFailedChecks(evaluate: Evaluate, documents: readonly ManifestDocument[]): void {
  const problems = new Problems()
  for (const document of documents) {
    if (document.kind !== 'Plain') continue
    const { origin, deferred = [] } = document
    for (const { lines, ...task } of deferred) {
      for (const problem of evaluate(task as Task<'rule' | 'schema'>)) {
        const nearest = () => lines.findLast(([at]) => `${problem.pointer}/`.startsWith(`${at}/`))
        problems.add(origin.file, () => nearest()?.[1] ?? origin.line, problem)
      }
    }
  }
  if (problems.count > 0) throw refusalOf(problems)
}

/**
 * Like `refuseFailedChecks`, but returns the documents without their deferred checks, so that these do not run again.
 */
export function checkedDocuments(
  evaluate: Evaluate,
  documents: readonly ManifestDocument[],
): readonly ManifestDocument[] {
  refuseFailedChecks(evaluate, documents)
  return documents.map(document => (document.kind === 'Plain' ? { ...document, deferred: [] } : document))
}
